package io.kurve.csi.controller;

import io.grpc.Status;
import io.kurve.core.failure.Stages;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.FileSystemSnapshots.NewSnapshots;
import io.kurve.core.metadata.FileSystemSnapshots.Taken;
import io.kurve.core.metadata.SnapshotHandle;
import io.kurve.core.metadata.SnapshotHandle.Kind;
import io.kurve.core.metadata.StorageHandle;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.core.metadata.VolumeSync;
import io.kurve.csi.call.Calls;
import io.kurve.csi.call.Cluster;
import io.kurve.csi.call.CsiException;
import io.kurve.csi.call.Driver;
import io.kurve.csi.call.Lookups;
import io.kurve.csi.v1.Snapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The steps that single snapshots, group snapshots and clones have in common. */
final class SnapshotCalls {

  private static final Logger LOG = LoggerFactory.getLogger(SnapshotCalls.class);
  private static final String SYNC = "sync";

  private SnapshotCalls() {}

  /** The volume or file system that is to be snapshotted or cloned. */
  static StorageHandle source(String handle) {
    return StorageHandle.parse(handle).orElseGet(() -> Driver.handle(handle));
  }

  /**
   * @throws CsiException INVALID_ARGUMENT for an empty handle, NOT_FOUND for one of another form
   */
  static SnapshotHandle snapshot(String handle) {
    CsiException.require(!handle.isEmpty(), "snapshot id");
    return Kind.SNAPSHOT.parse(handle).orElseThrow(() -> noSnapshot(handle));
  }

  static CsiException noSnapshot(String handle) {
    return new CsiException(
        Status.Code.NOT_FOUND,
        "no Kurve snapshot has the handle " + handle,
        "check the handle in the VolumeSnapshotContent");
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
      Cluster cluster, String askedName, List<StorageHandle> sources, Kind kind, boolean sync) {
    String name = Creations.storedName(askedName);
    boolean group = kind == Kind.GROUP;
    String requestId = (group ? "csi/group/" : "csi/snapshot/") + name;
    List<VolumeHandle> volumes = new ArrayList<>();
    List<Long> fileSystems = new ArrayList<>();
    for (StorageHandle source : sources) {
      switch (source) {
        case VolumeHandle volume -> volumes.add(volume);
        case FileSystemHandle fileSystem -> fileSystems.add(Lookups.currentId(cluster, fileSystem));
      }
    }
    List<VolumeId> ids = volumes.stream().map(VolumeHandle::volume).toList();
    if (sync && !ids.isEmpty()) {
      sync(cluster, name, requestId, ids);
    }
    Calls.requireAwaited(sources.getFirst().toString());
    Taken taken =
        Sizes.awaitSpace(
            cluster,
            () -> poolOf(cluster, sources.getFirst()),
            fileSystems.isEmpty()
                ? cluster
                    .snapshots()
                    .createSnapshots(requestId, ids, name, group)
                    .thenApply(snapshots -> new Taken(List.of(), snapshots))
                : cluster
                    .shared()
                    .mds()
                    .createFileSystemSnapshots(
                        requestId,
                        new NewSnapshots(
                            name, fileSystems, ids, group, FileSystemSnapshot.Kind.USER)));
    SnapshotCatalog catalog = new SnapshotCatalog(cluster);
    return Stream.concat(
            IntStream.range(0, volumes.size())
                .mapToObj(i -> catalog.facts(taken.volumes().get(i), volumes.get(i))),
            taken.fileSystems().stream().map(catalog::facts))
        .toList();
  }

  private static String poolOf(Cluster cluster, StorageHandle source) {
    return switch (source) {
      case VolumeHandle volume ->
          Stages.await(cluster.provisioning().provisioned(volume.volume())).volume().pool();
      case FileSystemHandle fileSystem -> fileSystem.resolve(cluster.shared().mds()).pool();
    };
  }
}
