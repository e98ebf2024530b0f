package io.kurve.csi.node;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.core.metadata.VolumeHostService.AttachedDevice;
import io.kurve.core.metadata.VolumeHostService.DeviceState;
import io.kurve.csi.call.Calls;
import io.kurve.csi.call.Clusters;
import io.kurve.csi.call.CsiException;
import io.kurve.csi.call.Driver;
import io.kurve.csi.call.InFlight;
import io.kurve.csi.call.Parameters;
import io.kurve.csi.call.Use;
import io.kurve.csi.node.StagedNotes.Note;
import io.kurve.csi.tool.Programs;
import io.kurve.csi.v1.NodeExpandVolumeRequest;
import io.kurve.csi.v1.NodeExpandVolumeResponse;
import io.kurve.csi.v1.NodeGetCapabilitiesRequest;
import io.kurve.csi.v1.NodeGetCapabilitiesResponse;
import io.kurve.csi.v1.NodeGetInfoRequest;
import io.kurve.csi.v1.NodeGetInfoResponse;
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
import io.kurve.linux.loop.HeldDevice;
import io.kurve.linux.posix.MountTable.Mount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The node's calls for block volumes. */
public final class NodeService extends NodeGrpc.NodeImplBase {

  private static final Logger LOG = LoggerFactory.getLogger(NodeService.class);

  private static final int STAGE_UNSTAGE_VOLUME = 1;
  private static final int GET_VOLUME_STATS = 2;
  private static final int EXPAND_VOLUME = 3;
  private static final int VOLUME_CONDITION = 4;
  private static final int SINGLE_NODE_MULTI_WRITER = 5;

  private static final String AFTER_FAILURE =
      "delete the pods that have it mounted; it is then checked and mounted again for the next pod";

  private final String host;
  private final int mostVolumes;
  private final StagedNotes notes;
  private final Programs programs;
  private final Mounts mounts;
  private final Staging staging;
  private final KubeletFolder kubelet;
  private final FailureReports reports;
  private final InFlight inFlight = new InFlight();

  /**
   * @param host the node's name
   * @param notes a folder of the node that outlives a reboot
   * @param kubelet the kubelet's root folder
   */
  public NodeService(String host, int mostVolumes, Clusters clusters, Path notes, Path kubelet) {
    this(host, mostVolumes, clusters, notes, kubelet, Programs::onThisMachine);
  }

  NodeService(
      String host,
      int mostVolumes,
      Clusters clusters,
      Path notes,
      Path kubelet,
      Programs programs) {
    this.host = host;
    this.mostVolumes = mostVolumes;
    this.notes = new StagedNotes(notes);
    this.kubelet = new KubeletFolder(host, kubelet);
    this.programs = programs;
    this.mounts = new Mounts(programs);
    this.staging = new Staging(host, clusters, this.notes, programs);
    this.reports = new FailureReports(clusters, this.notes, staging);
  }

  /**
   * Before the process ends: a check or growth of a file system must not be cut off. Its pod's
   * grace ends the wait.
   */
  public void finish() {
    try {
      inFlight.close();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns whether all is looked at; a volume host that is not up yet holds that up. */
  public boolean repair() throws IOException, InterruptedException {
    boolean all = true;
    for (VolumeHandle handle : notes.all()) {
      try {
        alone(handle, () -> staging.repair(handle));
      } catch (CsiException | KurveException | IOException e) {
        LOG.info("volume {} can't be checked yet: {}", handle, e.getMessage());
        all = false;
      }
    }
    return all;
  }

  /** Clears volumes that are dead and that no pod has: the kubelet does not always unstage. */
  public void sweep() throws IOException, InterruptedException {
    for (VolumeHandle handle : notes.all()) {
      try {
        if (staging.isAbandoned(handle)) {
          alone(handle, () -> staging.repair(handle));
        }
      } catch (CsiException | KurveException | IOException e) {
        LOG.info("volume {} will be checked again later: {}", handle, e.getMessage());
      }
    }
  }

  /** To be called well within {@link io.kurve.core.metadata.Provisioning#REPORT_HOLDS}. */
  public void reportFailures() throws IOException {
    reports.send();
  }

  @Override
  public void nodeGetCapabilities(
      NodeGetCapabilitiesRequest request, StreamObserver<NodeGetCapabilitiesResponse> out) {
    NodeGetCapabilitiesResponse.Builder all = NodeGetCapabilitiesResponse.newBuilder();
    for (int number :
        new int[] {
          STAGE_UNSTAGE_VOLUME,
          GET_VOLUME_STATS,
          EXPAND_VOLUME,
          VOLUME_CONDITION,
          SINGLE_NODE_MULTI_WRITER
        }) {
      all.addFeaturesBuilder().getCallBuilder().setNumber(number);
    }
    Calls.answer(out, all::build);
  }

  @Override
  public void nodeGetInfo(NodeGetInfoRequest request, StreamObserver<NodeGetInfoResponse> out) {
    Calls.answer(
        out,
        () ->
            NodeGetInfoResponse.newBuilder()
                .setNode(Driver.nodeId(host))
                .setMostVolumes(mostVolumes)
                .setTopology(Driver.REACH)
                .build());
  }

  @Override
  public void nodeStageVolume(
      NodeStageVolumeRequest request, StreamObserver<NodeStageVolumeResponse> out) {
    Calls.answer(
        out,
        () -> {
          Staging.Wanted wanted = wanted(request);
          kubelet.requireSeen(wanted.staging());
          alone(wanted.handle(), () -> staging.stage(wanted).close());
          return NodeStageVolumeResponse.getDefaultInstance();
        });
  }

  private static Staging.Wanted wanted(NodeStageVolumeRequest request) {
    Path path = path(request.getStagingPath(), "staging path");
    Use use = Use.of(request.getCapability(), Status.Code.FAILED_PRECONDITION);
    Parameters parameters = Parameters.of(request.getVolumeContextMap());
    return new Staging.Wanted(
        Driver.handle(request.getHandle()),
        request.getPublishContextOrDefault(Driver.PUBLICATION, ""),
        path,
        parameters.complete(use),
        parameters.mkfsOptions());
  }

  @Override
  public void nodeUnstageVolume(
      NodeUnstageVolumeRequest request, StreamObserver<NodeUnstageVolumeResponse> out) {
    Calls.answer(
        out,
        () -> {
          Path path = path(request.getPath(), "staging path");
          VolumeHandle handle = Driver.handle(request.getHandle());
          alone(handle, () -> staging.unstage(handle, path));
          return NodeUnstageVolumeResponse.getDefaultInstance();
        });
  }

  @Override
  public void nodePublishVolume(
      NodePublishVolumeRequest request, StreamObserver<NodePublishVolumeResponse> out) {
    Calls.answer(
        out,
        () -> {
          Path target = path(request.getTargetPath(), "target path");
          if (request.getStagingPath().isEmpty() && request.hasCapability()) {
            throw unstaged(Driver.handle(request.getHandle()).toString());
          }
          Staging.Wanted wanted =
              wanted(
                  NodeStageVolumeRequest.newBuilder()
                      .setHandle(request.getHandle())
                      .putAllPublishContext(request.getPublishContextMap())
                      .putAllVolumeContext(request.getVolumeContextMap())
                      .setStagingPath(request.getStagingPath())
                      .setCapability(request.getCapability())
                      .build());
          kubelet.requireSeen(wanted.staging());
          kubelet.requireSeen(target);
          boolean readOnly = request.getReadOnly() || wanted.use().readsOnly();
          alone(wanted.handle(), () -> publish(wanted, target, readOnly));
          return NodePublishVolumeResponse.getDefaultInstance();
        });
  }

  static CsiException unstaged(String handle) {
    return new CsiException(
        Status.Code.FAILED_PRECONDITION,
        "volume " + handle + " can't be published without a staging path",
        "stage the volume first, and pass its staging path");
  }

  static CsiException publishedOtherwise(String handle, Path target, boolean readOnlyWanted) {
    return new CsiException(
        Status.Code.ALREADY_EXISTS,
        "volume %s is already published at %s, but %s"
            .formatted(handle, target, readOnlyWanted ? "writable" : "read only"),
        "unpublish it first");
  }

  static CsiException limitedToOnePod(String handle, String other) {
    return new CsiException(
        Status.Code.FAILED_PRECONDITION,
        "volume %s is limited to one pod and is already published at %s".formatted(handle, other),
        "stop that pod first");
  }

  /** Stages too: the kubelet skips that when something is mounted, be it dead (rule 33). */
  private void publish(Staging.Wanted wanted, Path target, boolean readOnly)
      throws IOException, InterruptedException {
    try (HeldDevice device = staging.stage(wanted)) {
      Optional<Mount> there = mounts.at(target);
      if (there.isPresent() && Mounts.isOf(there.get(), device)) {
        boolean staged = mounts.at(wanted.staging()).filter(Mount::readOnly).isPresent();
        if (there.get().readOnly() != (readOnly || staged)) {
          throw publishedOtherwise(wanted.handle().toString(), target, readOnly);
        }
        return;
      }
      if (there.isPresent() && wanted.use().block()) {
        // Only the kubelet's lock keeps a pod's device number from going to another volume, and it
        // would stay on the old one.
        throw new CsiException(
            Status.Code.FAILED_PRECONDITION,
            "the device of volume %s at %s is dead".formatted(wanted.handle(), target),
            "delete the pod");
      }
      mounts.unmount(target);
      List<String> others = mounts.besides(device, wanted.staging());
      if (!wanted.use().manyPods() && !others.isEmpty()) {
        throw limitedToOnePod(wanted.handle().toString(), others.getFirst());
      }
      Optional<String> failure = staging.failure(wanted.staging());
      if (failure.isPresent()) {
        throw new CsiException(
            Status.Code.FAILED_PRECONDITION,
            failed(wanted.handle().toString(), failure.get())
                + others.stream()
                    .findFirst()
                    .map(at -> ", and is still in use at " + at)
                    .orElse(""),
            AFTER_FAILURE);
      }
      mounts.bind(wanted.use().block() ? device.path() : wanted.staging(), target, readOnly);
    }
  }

  @Override
  public void nodeUnpublishVolume(
      NodeUnpublishVolumeRequest request, StreamObserver<NodeUnpublishVolumeResponse> out) {
    Calls.answer(
        out,
        () -> {
          Path target = path(request.getPath(), "target path");
          alone(
              Driver.handle(request.getHandle()),
              () -> {
                writeOut(target);
                mounts.unmount(target);
                Files.deleteIfExists(target);
              });
          return NodeUnpublishVolumeResponse.getDefaultInstance();
        });
  }

  /**
   * A kubelet that restarts now forgets to unstage, and the volume is fenced while it is mounted.
   */
  private void writeOut(Path target) throws IOException, InterruptedException {
    if (mounts.at(target).filter(mount -> !Mounts.isNode(mount) && !mount.readOnly()).isPresent()) {
      Programs.Result result = programs.run("sync", "-f", target.toString());
      if (result.exit() != 0) {
        LOG.warn(
            "syncing before the unpublish failed; the pod's unsynced writes may be lost: {}",
            result);
      }
    }
  }

  @Override
  public void nodeExpandVolume(
      NodeExpandVolumeRequest request, StreamObserver<NodeExpandVolumeResponse> out) {
    Calls.answer(
        out,
        () -> {
          Path path = path(request.getPath(), "volume path");
          VolumeHandle handle = Driver.handle(request.getHandle());
          long sizeBytes = inFlight.alone(handle.toString(), () -> staging.expand(handle, path));
          return NodeExpandVolumeResponse.newBuilder().setValue(sizeBytes).build();
        });
  }

  @Override
  public void nodeGetVolumeStats(
      NodeGetVolumeStatsRequest request, StreamObserver<NodeGetVolumeStatsResponse> out) {
    Calls.answer(
        out,
        () -> {
          Path path = path(request.getPath(), "volume path");
          return statistics(staging.noteOf(Driver.handle(request.getHandle()), path), path);
        });
  }

  /**
   * Uses only figures that the kernel has in memory, so a stalled volume does not block the call.
   */
  private NodeGetVolumeStatsResponse statistics(Note note, Path path)
      throws IOException, InterruptedException {
    NodeGetVolumeStatsResponse.Builder statistics = NodeGetVolumeStatsResponse.newBuilder();
    Optional<AttachedDevice> device =
        staging.device(note).filter(one -> one.state() == DeviceState.READY);
    if (device.isEmpty() || !(note.block() || isOn(path, device.get()))) {
      return abnormal(
          "the device of volume "
              + note.volumeName()
              + " is dead — delete the pod, so that the volume is staged again");
    }
    Optional<String> failure = staging.failure(note.staging());
    if (failure.isPresent()) {
      return abnormal(failed(note.volumeName(), failure.get()) + " — " + AFTER_FAILURE);
    }
    statistics.getConditionBuilder().setText("attached as " + device.get().device());
    if (note.block()) {
      statistics
          .addUsageBuilder()
          .setUnit(VolumeUsage.Unit.BYTES)
          .setTotal(device.get().sizeBytes());
      return statistics.build();
    }
    String said = programs.run("stat", "-f", "-c", "%S %b %f %a %c %d", path.toString()).orThrow();
    long[] figures = Stream.of(said.split(" ")).mapToLong(Long::parseLong).toArray();
    long blockBytes = figures[0];
    statistics
        .addUsageBuilder()
        .setUnit(VolumeUsage.Unit.BYTES)
        .setTotal(figures[1] * blockBytes)
        .setUsed((figures[1] - figures[2]) * blockBytes)
        .setAvailable(figures[3] * blockBytes);
    statistics
        .addUsageBuilder()
        .setUnit(VolumeUsage.Unit.INODES)
        .setTotal(figures[4])
        .setUsed(figures[4] - figures[5])
        .setAvailable(figures[5]);
    return statistics.build();
  }

  static NodeGetVolumeStatsResponse abnormal(String text) {
    NodeGetVolumeStatsResponse.Builder statistics = NodeGetVolumeStatsResponse.newBuilder();
    statistics.getConditionBuilder().setAbnormal(true).setText(text);
    statistics.addUsageBuilder().setUnit(VolumeUsage.Unit.BYTES);
    return statistics.build();
  }

  private String failed(String volume, String failure) {
    return "the file system of volume %s has failed on node %s (%s)"
        .formatted(volume, host, failure);
  }

  private boolean isOn(Path path, AttachedDevice device) throws IOException {
    return mounts.at(path).filter(mount -> mount.source().equals(device.device())).isPresent();
  }

  static Path path(String text, String field) {
    CsiException.require(!text.isEmpty(), field);
    return Path.of(text).toAbsolutePath().normalize();
  }

  private void alone(VolumeHandle handle, InFlight.Step step)
      throws IOException, InterruptedException {
    inFlight.runAlone(handle.toString(), step);
  }
}
