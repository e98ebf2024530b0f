package io.kurve.csi.controller;

import io.grpc.Status;
import io.kurve.core.failure.Stages;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ClaimSizes;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.SnapshotHandle;
import io.kurve.core.metadata.SnapshotHandle.Kind;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.core.metadata.VolumeSync;
import io.kurve.csi.call.Calls;
import io.kurve.csi.call.Cluster;
import io.kurve.csi.call.CsiException;
import io.kurve.csi.call.Driver;
import io.kurve.csi.v1.Snapshot;
import io.kurve.csi.v1.Timestamp;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The steps that single snapshots, group snapshots and clones have in common. */
final class SnapshotCalls {

  private static final Logger LOG = LoggerFactory.getLogger(SnapshotCalls.class);
  private static final String SYNC = "sync";

  private SnapshotCalls() {}

  /**
   * The volume that is to be snapshotted or cloned.
   *
   * @throws CsiException INVALID_ARGUMENT for a shared file system
   */
  static VolumeHandle blockVolume(String handle) {
    if (FileSystemHandle.parse(handle).isPresent()) {
      throw new CsiException(
          Status.Code.INVALID_ARGUMENT,
          "volume " + handle + " is a shared file system, which can't be snapshotted or cloned",
          "copy its files instead: see \"Back up and restore\" in docs/use/shared-file-systems.md");
    }
    return Driver.handle(handle);
  }

  /**
   * @throws CsiException INVALID_ARGUMENT for an empty handle, NOT_FOUND for one of another form
   */
  static SnapshotHandle snapshot(String handle) {
    CsiException.require(!handle.isEmpty(), "snapshot id");
    return Kind.SNAPSHOT
        .parse(handle)
        .orElseThrow(() ->
            new CsiException(
                Status.Code.NOT_FOUND,
                "no Kurve snapshot has the handle " + handle,
                "check the handle in the VolumeSnapshotContent"));
  }

  /** Reads a snapshot class. Kubernetes' own parameters have a slash in their names. */
  static boolean wantsSync(Map<String, String> parameters) {
    List<String> unknown =
        parameters.keySet().stream()
            .filter(name -> !name.contains("/") && !name.equals(SYNC))
            .sorted()
            .toList();
    if (!unknown.isEmpty()) {
      throw new CsiException(
          Status.Code.INVALID_ARGUMENT,
          "a snapshot class takes only the parameter sync, but this one has "
              + String.join(", ", unknown),
          "remove them from the class");
    }
    String sync = parameters.getOrDefault(SYNC, "true");
    if (!List.of("true", "false").contains(sync)) {
      throw new CsiException(
          Status.Code.INVALID_ARGUMENT,
          "the snapshot class's parameter sync is '" + sync + "'",
          "use \"true\" or \"false\"");
    }
    return sync.equals("true");
  }

  /** CSI has no way to return a warning, so warnings are logged. */
  static void sync(Cluster cluster, String name, String requestId, List<VolumeId> volumes) {
    VolumeSync.await(cluster.snapshots(), requestId, volumes)
        .forEach(warning -> LOG.warn("before creating {}: {}", name, warning));
  }

  /**
   * The request id depends on the name alone. The MDS therefore answers a retry with the same
   * snapshots, and refuses the name for other volumes.
   */
  static List<Snapshot> take(
      Cluster cluster, String askedName, List<VolumeHandle> volumes, Kind kind, boolean sync) {
    String name = Creations.storedName(askedName);
    boolean group = kind == Kind.GROUP;
    String requestId = (group ? "csi/group/" : "csi/snapshot/") + name;
    List<VolumeId> ids = volumes.stream().map(VolumeHandle::volume).toList();
    if (sync) {
      sync(cluster, name, requestId, ids);
    }
    Calls.requireAwaited(volumes.getFirst().toString());
    List<io.kurve.core.metadata.Snapshot> taken =
        Sizes.awaitSpace(
            cluster,
            () -> Stages.await(cluster.provisioning().provisioned(ids.getFirst())).volume().pool(),
            cluster.snapshots().createSnapshots(requestId, ids, name, group));
    return IntStream.range(0, taken.size())
        .mapToObj(i -> facts(taken.get(i), volumes.get(i)))
        .toList();
  }

  static Snapshot facts(Cluster cluster, io.kurve.core.metadata.Snapshot snapshot) {
    return facts(snapshot, new VolumeHandle(cluster.id(), snapshot.volume()));
  }

  /**
   * @param volume as the caller knows it: a rollback changes a volume's id, but not the handle in
   *     its PersistentVolume
   */
  static Snapshot facts(io.kurve.core.metadata.Snapshot snapshot, VolumeHandle volume) {
    Instant created = snapshot.created();
    return Snapshot.newBuilder()
        .setHandle(Kind.SNAPSHOT.of(volume.cluster(), snapshot.id()).toString())
        .setVolumeHandle(volume.toString())
        .setSizeBytes(ClaimSizes.smallestRequestFor(snapshot.sizeBytes()))
        .setCreated(
            Timestamp.newBuilder().setSeconds(created.getEpochSecond()).setNanos(created.getNano()))
        .setReady(true)
        .setGroupHandle(
            snapshot
                .group()
                .map(group -> Kind.GROUP.of(volume.cluster(), group.id()).toString())
                .orElse(""))
        .build();
  }
}
