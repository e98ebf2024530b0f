package io.kurve.csi.node;

import io.grpc.Status;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.FileSystemAccess.Admitted;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.MountService;
import io.kurve.core.metadata.MountService.MountState;
import io.kurve.core.metadata.MountService.Mounted;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.csi.call.Cluster;
import io.kurve.csi.call.Clusters;
import io.kurve.csi.call.CsiException;
import io.kurve.csi.call.Lookups;
import io.kurve.linux.posix.MountTable;
import io.kurve.linux.posix.MountTable.Mount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has the volume host mount a shared file system at {@code STATE/CLUSTER-ID/mounts/ID}, and unmount
 * it (ADR 091). The kubelet's staging path stays empty, and the plug-in keeps no notes. Nothing
 * here looks into a mount, since that waits while its metaserver is down.
 *
 * <p>Callers make one call at a time for each file system.
 *
 * @param state has the same path in the volume hosts' containers
 * @param kubelet the kubelet's root folder
 */
record SharedStaging(String host, Clusters clusters, Path state, Path kubelet) {

  private static final Logger LOG = LoggerFactory.getLogger(SharedStaging.class);

  /** Each call takes up to 12 s, so all of them fit in the kubelet's deadline of two minutes. */
  private static final int MAX_METASERVER_CALLS = 6;

  /** Returns a mount that works. Replaces one that has failed or is fenced (rule 33). */
  Mount stage(FileSystemHandle handle) throws IOException {
    Cluster.Shared cluster = clusters.of(handle).shared();
    MountService mounts = cluster.host().get();
    SharedFileSystem fileSystem = cluster.ready(handle);
    String name = fileSystem.name();
    // In this order, the session of a mount that was listed is in the metaserver's answer.
    boolean mounted = hosted(handle).filter(one -> one.state() == MountState.READY).isPresent();
    Admitted admitted = awaitMetaserver(cluster, fileSystem.id());
    Boolean readOnly = admitted.readOnlyByHost().get(host);
    if (readOnly == null) {
      throw new CsiException(
          Status.Code.FAILED_PRECONDITION,
          "file system %s is not published to %s".formatted(name, host),
          "if this persists, delete the pod so that its VolumeAttachment is recreated");
    }
    Path place = place(handle);
    // The host learns of a fence only with its next call.
    if (mounted && admitted.sessions().stream().noneMatch(one -> one.host().equals(host))) {
      LOG.warn("the mount of {} is fenced and is replaced", name);
      unmount(mounts, place, true);
    }
    Stages.await(mounts.mount(name, place.toString(), readOnly));
    return staged(handle)
        .orElseThrow(() ->
            new CsiException(
                Status.Code.FAILED_PRECONDITION,
                "the plug-in of node %s does not see the volume host's mount at %s"
                    .formatted(host, place),
                state + " must be in a mount with shared propagation on the node"));
  }

  /**
   * After a reboot, the kubelet's backoff has grown to two minutes, so waiting here is quicker than
   * failing.
   */
  private static Admitted awaitMetaserver(Cluster.Shared cluster, long fileSystem) {
    for (int calls = 1; ; calls++) {
      try {
        return Stages.await(cluster.access().admitted(fileSystem));
      } catch (KurveException e) {
        if (e.code() != ErrorCode.UNAVAILABLE || calls == MAX_METASERVER_CALLS) {
          throw e;
        }
        LOG.info("staging waits: {}", e.text());
      }
    }
  }

  /** Ends when all pending data is committed. Without effect when nothing is staged. */
  void unstage(FileSystemHandle handle) throws IOException {
    List<Mount> pods = podMounts(handle);
    if (!pods.isEmpty()) {
      throw new CsiException(
          Status.Code.FAILED_PRECONDITION,
          "volume %s is still published at %s".formatted(handle, pods.getFirst().point()),
          "unpublish it first");
    }
    MountService mounts = clusters.of(handle).shared().host().get();
    Path place = place(handle);
    try {
      unmount(mounts, place, false);
    } catch (KurveException e) {
      if (e.code() != ErrorCode.IN_USE) {
        throw e;
      }
      LOG.info("volume {} has no pod, but: {}", handle, e.text());
      try {
        takeFromStrangers(handle, mounts);
      } catch (KurveException unfinished) {
        // The sweep finds a file system by its folder, and the kubelet may not call again.
        if (staged(handle).isEmpty()) {
          Files.createDirectories(place);
        }
        throw unfinished;
      }
    }
    Files.deleteIfExists(place);
    LOG.info("volume {} is unstaged", handle);
  }

  /**
   * A container with a hostPath above the mount gets a copy of it, and may never let go. Removing
   * the folder removes the copies. If a program still has a file open, the mount is ended by force,
   * but not before its data is committed.
   */
  private void takeFromStrangers(FileSystemHandle handle, MountService mounts) throws IOException {
    Path place = place(handle);
    if (staged(handle).isEmpty()) {
      Files.deleteIfExists(place);
    }
    try {
      unmount(mounts, place, false);
    } catch (KurveException e) {
      if (e.code() != ErrorCode.IN_USE
          || hosted(handle, place).anyMatch(one -> one.pendingBytes() > 0)) {
        throw e;
      }
      LOG.warn("volume {} is unmounted by force: {}", handle, e.text());
      unmount(mounts, place, true);
    }
  }

  private static void unmount(MountService mounts, Path place, boolean force) {
    Lookups.unlessGone(() -> Stages.await(mounts.unmount(place.toString(), force)));
  }

  /** The kernel's mount, dead or alive. */
  Optional<Mount> staged(FileSystemHandle handle) throws IOException {
    return Mounts.at(MountTable.own(), place(handle));
  }

  /** What the volume host says about the mount that is in the directory tree. */
  Optional<Mounted> hosted(FileSystemHandle handle) throws IOException {
    return hosted(handle, place(handle))
        .filter(one -> one.state() != MountState.DRAINING)
        // A fenced predecessor may be listed beside it while it closes.
        .reduce((one, other) -> one.state() == MountState.READY ? one : other);
  }

  private Stream<Mounted> hosted(FileSystemHandle handle, Path place) throws IOException {
    return Stages.await(clusters.of(handle).shared().host().get().list()).stream()
        .filter(one -> one.path().equals(place.toString()));
  }

  /** Where pods have the present mount, also through a subPath. */
  List<Mount> podMounts(FileSystemHandle handle) throws IOException {
    MountTable table = MountTable.own();
    Optional<Mount> staged = Mounts.at(table, place(handle));
    Path pods = kubelet.toRealPath();
    return table.mounts().stream()
        .filter(one ->
            staged.filter(own -> own.device().equals(one.device()) && !own.equals(one)).isPresent())
        .filter(one -> (one.point() + "/").startsWith(pods + "/"))
        .toList();
  }

  /** Those that have a folder: mounted, being unmounted, or left by a reboot. */
  List<FileSystemHandle> all(Cluster cluster) throws IOException {
    Path folder = folder(cluster.id());
    if (Files.notExists(folder)) {
      return List.of();
    }
    try (Stream<Path> places = Files.list(folder)) {
      return places
          .map(place -> place.getFileName().toString())
          .filter(name -> name.matches("[1-9][0-9]{0,17}"))
          .map(name -> new FileSystemHandle(cluster.id(), Long.parseLong(name)))
          .toList();
    }
  }

  private Path place(FileSystemHandle handle) {
    return folder(handle.cluster()).resolve(Long.toString(handle.id()));
  }

  private Path folder(ClusterId cluster) {
    return state.resolve(cluster.toString(), "mounts");
  }
}
