package io.kurve.operator.volume;

import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.engine.Engine;
import io.kurve.operator.reconcile.Reconciliation;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Looks up Kurve's own names, which a PersistentVolume that a user has written need not share. */
public final class VolumeNames {
  private VolumeNames() {}

  /**
   * The names of a cluster's volumes and shared file systems, by handle. Empty if no MDS answers.
   * Closes the cluster's engine.
   */
  public static Optional<Map<String, String>> of(Reconciliation cluster) {
    try (Engine engine = cluster.engine()) {
      return Answer.of(engine.provisioning().allProvisioned())
          .value()
          .flatMap(volumes ->
              Answer.orNoneIfUnsupported(Answer.of(engine.fileSystems().listFileSystems()))
                  .map(fileSystems -> byHandle(cluster.id(), volumes, fileSystems)));
    }
  }

  static Map<String, String> byHandle(
      ClusterId cluster, List<Provisioned> volumes, List<SharedFileSystem> fileSystems) {
    Map<String, String> names = new HashMap<>();
    volumes.forEach(
        one -> names.put(new VolumeHandle(cluster, one.firstId()).toString(), one.volume().name()));
    fileSystems.forEach(
        one -> names.put(new FileSystemHandle(cluster, one.firstId()).toString(), one.name()));
    return names;
  }
}
