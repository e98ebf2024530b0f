package io.kurve.diagnosis.why;

import io.kurve.core.metadata.ClusterInspection.Reason;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What one cluster's command line has printed as JSON.
 *
 * @param status of {@code cluster status}
 * @param lists of the list commands that have succeeded, by their JSON key
 */
record MdsAnswers(Resource status, Map<String, List<Resource>> lists) {

  MdsAnswers with(Resource document) {
    Map<String, List<Resource>> more = new HashMap<>(lists);
    document.json().forEachEntry((key, _) -> more.put(key, document.list("/" + key).toList()));
    return new MdsAnswers(status, more);
  }

  /** Empty if the command has failed. */
  Optional<List<Resource>> disks() {
    return Optional.ofNullable(lists.get("disks"));
  }

  Optional<Resource> pool(String name) {
    return matching("pools", "/name", name).findFirst();
  }

  /** False if that is not known. */
  boolean lacksPool(String name) {
    return disks().isPresent()
        && pool(name).isEmpty()
        && matching("disks", "/pool", name).findAny().isEmpty();
  }

  Stream<Resource> deletedVolumes(String pool) {
    return matching("volumes", "/pool", pool);
  }

  /** Several if deleted ones have the name too. */
  Stream<Resource> fileSystems(String name) {
    return matching("file_systems", "/name", name);
  }

  private Stream<Resource> matching(String list, String field, String value) {
    return lists.getOrDefault(list, List.of()).stream()
        .filter(one -> one.text(field).equals(value));
  }

  List<Reason> reasons() {
    return status
        .list("/reasons")
        .map(one ->
            new Reason(
                one.text("/code"), one.text("/object"), one.text("/text"), one.text("/cure")))
        .toList();
  }

  Optional<Reason> unreachable() {
    return reasons().stream().filter(one -> one.code().equals("MDS_UNREACHABLE")).findFirst();
  }
}
