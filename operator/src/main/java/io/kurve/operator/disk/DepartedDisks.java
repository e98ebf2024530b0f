package io.kurve.operator.disk;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.Pod;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.ClusterInspection.DiskInfo;
import io.kurve.core.metadata.ClusterInspection.DiskState;
import io.kurve.operator.api.Reason;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.Pods;
import io.kurve.operator.reconcile.Reconciliation;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Remembers in a ConfigMap which disks the operator has removed. Only those are taken back when
 * they return: an administrator's drain stays.
 */
record DepartedDisks(Reconciliation reconciliation) {
  private static final int MAX_STORES = 1000;
  private static final String KEY = "stores";

  /** Starts the rebuild. Returns whether the MDS has answered. */
  boolean remove(DiskInfo disk) {
    if (!disk.draining()) {
      write(Stream.concat(Stream.of(disk.replica().store().toString()), stores().stream()));
      reconciliation
          .context()
          .statuses()
          .tell(
              reconciliation.cluster(),
              Reason.DiskMissing,
              "disk %s has gone with its node, and is being rebuilt on other disks"
                  .formatted(disk.diskName()));
    }
    return Answer.failureOf(
            reconciliation.engine().maintenance().removeDisk(disk.replica().chunkserver()))
        .isEmpty();
  }

  void takeBackReturned(List<DiskInfo> registered) {
    List<String> removed = stores();
    for (DiskInfo disk : registered) {
      String store = disk.replica().store().toString();
      if (disk.state() == DiskState.ONLINE
          && removed.contains(store)
          && hasReadyPod(disk)
          && Answer.failureOf(
                  reconciliation.engine().volumes().drain(disk.replica().chunkserver(), false))
              .isEmpty()) {
        write(stores().stream().filter(other -> !other.equals(store)));
      }
    }
  }

  /** A new leader of the MDS takes a disk for online until its heartbeats are overdue. */
  private boolean hasReadyPod(DiskInfo disk) {
    return reconciliation.owned().of(Pod.class, PodRole.CHUNKSERVER).stream()
        .filter(Pods::isReady)
        .flatMap(pod -> Pods.option(pod, "--store-id").stream())
        .anyMatch(store -> disk.replica().store().isOrSucceeds(StoreId.parse(store)));
  }

  /** The newest first. */
  private List<String> stores() {
    return reconciliation
        .owned()
        .named(ConfigMap.class, name())
        .map(map -> map.getData().getOrDefault(KEY, "").lines().toList())
        .orElse(List.of());
  }

  private void write(Stream<String> stores) {
    ObjectNode map =
        JsonNodeFactory.instance.objectNode().put("apiVersion", "v1").put("kind", "ConfigMap");
    map.putObject("metadata").put("name", name());
    map.putObject("data")
        .put(KEY, stores.distinct().limit(MAX_STORES).collect(Collectors.joining("\n")));
    reconciliation.owned().apply(ConfigMap.class, map);
  }

  private String name() {
    return reconciliation.name() + "-departed-disks";
  }
}
