package io.kurve.csi.node;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.MountService.MountState;
import io.kurve.core.metadata.MountService.MountUsage;
import io.kurve.core.metadata.MountService.Mounted;
import io.kurve.csi.call.Calls;
import io.kurve.csi.call.Cluster;
import io.kurve.csi.call.Clusters;
import io.kurve.csi.call.CsiException;
import io.kurve.csi.call.InFlight;
import io.kurve.csi.call.SharedAttachment;
import io.kurve.csi.call.Use;
import io.kurve.csi.tool.MountOptions;
import io.kurve.csi.tool.Programs;
import io.kurve.csi.v1.NodeExpandVolumeRequest;
import io.kurve.csi.v1.NodeExpandVolumeResponse;
import io.kurve.csi.v1.NodeGetVolumeStatsRequest;
import io.kurve.csi.v1.NodeGetVolumeStatsResponse;
import io.kurve.csi.v1.NodeGrpc;
import io.kurve.csi.v1.NodePublishVolumeRequest;
import io.kurve.csi.v1.NodePublishVolumeResponse;
import io.kurve.csi.v1.NodeStageVolumeRequest;
import io.kurve.csi.v1.NodeStageVolumeResponse;
import io.kurve.csi.v1.NodeUnpublishVolumeRequest;
import io.kurve.csi.v1.NodeUnpublishVolumeResponse;
import io.kurve.csi.v1.NodeUnstageVolumeRequest;
import io.kurve.csi.v1.NodeUnstageVolumeResponse;
import io.kurve.csi.v1.VolumeUsage;
import io.kurve.linux.posix.MountTable.Mount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The node's calls for shared file systems. Each handle is a {@link FileSystemHandle}. A pod gets a
 * bind mount of the volume host's mount.
 */
public final class SharedNode extends NodeGrpc.NodeImplBase {

  private static final Logger LOG = LoggerFactory.getLogger(SharedNode.class);

  /** What an empty file takes of the quota. */
  private static final long INODE_BYTES = 4096;

  private final String host;
  private final Clusters clusters;
  private final KubeletFolder kubelet;
  private final SharedStaging staging;
  private final Mounts mounts = new Mounts(Programs::onThisMachine);
  private final InFlight inFlight = new InFlight();

  /** Those that had no pod at the last sweep, and have not been staged since. */
  private final Set<FileSystemHandle> idle = ConcurrentHashMap.newKeySet();

  /**
   * @param host the node's name
   * @param state has a folder for each cluster, in which its volume host mounts
   * @param kubelet the kubelet's root folder
   */
  public SharedNode(String host, Clusters clusters, Path state, Path kubelet) {
    this.host = host;
    this.clusters = clusters;
    this.kubelet = new KubeletFolder(host, kubelet);
    this.staging = new SharedStaging(host, clusters, state, kubelet);
  }

  private static FileSystemHandle handle(String text) {
    return FileSystemHandle.parse(text).orElseThrow();
  }

  /**
   * Unstages what had no pod at two sweeps in a row. The kubelet does not always unstage, and the
   * controller does not unpublish a file system that is mounted.
   */
  public void sweep() throws InterruptedException {
    try {
      for (Cluster cluster : clusters.all()) {
        for (FileSystemHandle handle : staging.all(cluster)) {
          sweep(handle);
        }
      }
    } catch (KurveException | IOException e) {
      // The kubelet may be replacing the clusters' files.
      LOG.warn("the shared file systems will be checked again later: {}", e.toString());
    }
  }

  private void sweep(FileSystemHandle handle) throws InterruptedException {
    try {
      if (!staging.podMounts(handle).isEmpty()) {
        idle.remove(handle);
      } else if (!idle.add(handle)) {
        unstage(handle);
      }
    } catch (CsiException | KurveException | IOException e) {
      LOG.info("volume {} will be checked again later: {}", handle, e.getMessage());
    }
  }

  @Override
  public void nodeStageVolume(
      NodeStageVolumeRequest request, StreamObserver<NodeStageVolumeResponse> out) {
    Calls.answer(
        out,
        () -> {
          CsiException.require(!request.getStagingPath().isEmpty(), "staging path");
          var _ = Use.ofShared(request.getCapability(), Status.Code.FAILED_PRECONDITION);
          FileSystemHandle handle = handle(request.getHandle());
          alone(handle, () -> staging.stage(handle));
          return NodeStageVolumeResponse.getDefaultInstance();
        });
  }

  @Override
  public void nodeUnstageVolume(
      NodeUnstageVolumeRequest request, StreamObserver<NodeUnstageVolumeResponse> out) {
    Calls.answer(
        out,
        () -> {
          CsiException.require(!request.getPath().isEmpty(), "staging path");
          unstage(handle(request.getHandle()));
          return NodeUnstageVolumeResponse.getDefaultInstance();
        });
  }

  private void unstage(FileSystemHandle handle) throws IOException, InterruptedException {
    alone(handle, () -> staging.unstage(handle));
  }

  @Override
  public void nodePublishVolume(
      NodePublishVolumeRequest request, StreamObserver<NodePublishVolumeResponse> out) {
    Calls.answer(
        out,
        () -> {
          Path target = NodeService.path(request.getTargetPath(), "target path");
          Use use = Use.ofShared(request.getCapability(), Status.Code.FAILED_PRECONDITION);
          if (request.getStagingPath().isEmpty()) {
            throw NodeService.unstaged(request.getHandle());
          }
          kubelet.requireSeen(target);
          FileSystemHandle handle = handle(request.getHandle());
          aloneAt(handle, target, () -> alone(handle, () -> publish(handle, target, use, request)));
          return NodePublishVolumeResponse.getDefaultInstance();
        });
  }

  /** Stages too: the mount may have died, or have been swept, since the kubelet staged it. */
  private void publish(
      FileSystemHandle handle, Path target, Use use, NodePublishVolumeRequest request)
      throws IOException, InterruptedException {
    Mount staged = staging.stage(handle);
    Optional<Mount> there = boundAt(target, staged);
    List<Mount> others = staging.podMounts(handle);
    // A repeated call keeps its first result, whichever pods have come or gone since.
    boolean besideWriter = there.map(Mount::readOnly).orElse(otherVolumeWrites(target, others));
    boolean readOnly =
        request.getReadOnly()
            || staged.readOnly()
            || SharedAttachment.read(request.getPublishContextMap())
                .isReadOnlyFor(use, isOriginalVolume(handle, request), besideWriter);
    MountOptions options = MountOptions.ofBind(use.mountOptions(), readOnly);
    if (there.isPresent()) {
      if (there.get().readOnly() != options.readOnly()) {
        throw NodeService.publishedOtherwise(handle.toString(), target, options.readOnly());
      }
      return;
    }
    mounts.unmount(target);
    if (!use.manyPods() && !others.isEmpty()) {
      throw NodeService.limitedToOnePod(handle.toString(), others.getFirst().point());
    }
    mounts.bindFolder(Path.of(staged.point()), target, options);
    // A bind of the bare folder would succeed too, and the pod would write to the node's disk.
    if (boundAt(target, staged).isEmpty()) {
      mounts.unmount(target);
      throw new CsiException(
          Status.Code.ABORTED,
          "volume %s was unmounted from node %s meanwhile".formatted(handle, host),
          "retry the call");
    }
  }

  /** A copy of the provisioned PersistentVolume has its attributes, but not its name. */
  private boolean isOriginalVolume(FileSystemHandle handle, NodePublishVolumeRequest request)
      throws IOException {
    return SharedAttachment.isProvisioned(request.getVolumeContextMap())
        && KubeletFolder.volumeAt(request.getTargetPath())
            .equals(Optional.of(clusters.of(handle).shared().ready(handle).name()));
  }

  private static boolean otherVolumeWrites(Path target, List<Mount> podMounts) {
    Optional<String> own = KubeletFolder.volumeAt(target.toString());
    return podMounts.stream()
        .filter(mount -> !mount.readOnly())
        .map(mount -> KubeletFolder.volumeAt(mount.point()))
        .anyMatch(volume -> volume.isPresent() && !volume.equals(own));
  }

  /** The kernel does not reuse a device number while any mount has it, even a dead one. */
  private Optional<Mount> boundAt(Path target, Mount staged) throws IOException {
    return mounts.at(target).filter(mount -> mount.device().equals(staged.device()));
  }

  @Override
  public void nodeUnpublishVolume(
      NodeUnpublishVolumeRequest request, StreamObserver<NodeUnpublishVolumeResponse> out) {
    Calls.answer(
        out,
        () -> {
          Path target = NodeService.path(request.getPath(), "target path");
          // By pod: an unstage or another pod's publish may be waiting for a metaserver.
          aloneAt(
              handle(request.getHandle()),
              target,
              () -> {
                mounts.unmount(target);
                Files.deleteIfExists(target);
              });
          return NodeUnpublishVolumeResponse.getDefaultInstance();
        });
  }

  /** There is nothing to do: a mount learns its quota from the metaserver. */
  @Override
  public void nodeExpandVolume(
      NodeExpandVolumeRequest request, StreamObserver<NodeExpandVolumeResponse> out) {
    Calls.answer(
        out,
        () -> {
          CsiException.require(!request.getPath().isEmpty(), "volume path");
          // The path may be the staging path, where nothing is mounted.
          if (staging.staged(handle(request.getHandle())).isEmpty()) {
            var _ = published(request.getHandle(), request.getPath());
          }
          return NodeExpandVolumeResponse.getDefaultInstance();
        });
  }

  @Override
  public void nodeGetVolumeStats(
      NodeGetVolumeStatsRequest request, StreamObserver<NodeGetVolumeStatsResponse> out) {
    Calls.answer(
        out,
        () ->
            statistics(
                handle(request.getHandle()), published(request.getHandle(), request.getPath())));
  }

  private Mount published(String handle, String volumePath) throws IOException {
    Path path = NodeService.path(volumePath, "volume path");
    return mounts
        .at(path)
        .orElseThrow(() ->
            new CsiException(
                Status.Code.NOT_FOUND,
                "volume %s is not at %s on node %s".formatted(handle, path, host),
                "start a pod that uses it there"));
  }

  /** From the volume host, which never waits for a metaserver. */
  private NodeGetVolumeStatsResponse statistics(FileSystemHandle handle, Mount pod)
      throws IOException {
    boolean current =
        staging.staged(handle).filter(staged -> staged.device().equals(pod.device())).isPresent();
    Optional<Mounted> working =
        staging.hosted(handle).filter(mount -> current && mount.state() == MountState.READY);
    if (working.isEmpty()) {
      return NodeService.abnormal(
          ("the mount of volume %s on node %s has failed or is fenced — restart the pod by deleting"
                  + " it; the next pod gets a new mount")
              .formatted(handle, host));
    }
    String problem = working.get().problem();
    MountUsage usage = working.get().usage();
    long free = Math.max(0, usage.quotaBytes() - usage.usedBytes());
    NodeGetVolumeStatsResponse.Builder statistics = NodeGetVolumeStatsResponse.newBuilder();
    statistics
        .getConditionBuilder()
        .setAbnormal(!problem.isEmpty())
        .setText(problem.isEmpty() ? "mounted" : problem);
    statistics
        .addUsageBuilder()
        .setUnit(VolumeUsage.Unit.BYTES)
        .setTotal(usage.quotaBytes())
        .setUsed(usage.usedBytes())
        .setAvailable(free);
    statistics
        .addUsageBuilder()
        .setUnit(VolumeUsage.Unit.INODES)
        .setTotal(usage.inodes() + free / INODE_BYTES)
        .setUsed(usage.inodes())
        .setAvailable(free / INODE_BYTES);
    return statistics.build();
  }

  /**
   * A publish can outlast its caller. If the pod's unpublish overtook it, its bind mount would stay
   * for ever and keep the file system on this node.
   */
  private void aloneAt(FileSystemHandle handle, Path target, InFlight.Step step)
      throws IOException, InterruptedException {
    inFlight.runAlone(handle + " at " + target, step);
  }

  private void alone(FileSystemHandle handle, InFlight.Step step)
      throws IOException, InterruptedException {
    inFlight.runAlone(
        handle.toString(),
        () -> {
          step.run();
          idle.remove(handle);
        });
  }
}
