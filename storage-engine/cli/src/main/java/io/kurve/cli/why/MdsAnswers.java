package io.kurve.cli.why;

import io.kurve.core.metadata.ClusterInspection.Reason;
import java.util.List;
import java.util.Optional;

/**
 * What one cluster's command line has printed as JSON.
 *
 * @param status of {@code cluster status}
 * @param disks of {@code disk list}; empty if that command has failed
 */
record MdsAnswers(Resource status, Optional<List<Resource>> disks) {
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
