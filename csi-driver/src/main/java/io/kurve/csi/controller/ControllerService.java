package io.kurve.csi.controller;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.Provisioning.Access;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.Provisioning.Publication;
import io.kurve.core.metadata.RateLimits;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.csi.call.Calls;
import io.kurve.csi.call.Cluster;
import io.kurve.csi.call.Clusters;
import io.kurve.csi.call.CsiException;
import io.kurve.csi.call.Driver;
import io.kurve.csi.call.InFlight;
import io.kurve.csi.call.Lookups;
import io.kurve.csi.call.Parameters;
import io.kurve.csi.call.Use;
import io.kurve.csi.v1.CapacityRange;
import io.kurve.csi.v1.ControllerExpandVolumeRequest;
import io.kurve.csi.v1.ControllerExpandVolumeResponse;
import io.kurve.csi.v1.ControllerGetCapabilitiesRequest;
import io.kurve.csi.v1.ControllerGetCapabilitiesResponse;
import io.kurve.csi.v1.ControllerGetVolumeRequest;
import io.kurve.csi.v1.ControllerGetVolumeResponse;
import io.kurve.csi.v1.ControllerGrpc;
import io.kurve.csi.v1.ControllerModifyVolumeRequest;
import io.kurve.csi.v1.ControllerModifyVolumeResponse;
import io.kurve.csi.v1.ControllerPublishVolumeRequest;
import io.kurve.csi.v1.ControllerPublishVolumeResponse;
import io.kurve.csi.v1.ControllerUnpublishVolumeRequest;
import io.kurve.csi.v1.ControllerUnpublishVolumeResponse;
import io.kurve.csi.v1.CreateVolumeRequest;
import io.kurve.csi.v1.CreateVolumeResponse;
import io.kurve.csi.v1.DeleteVolumeRequest;
import io.kurve.csi.v1.DeleteVolumeResponse;
import io.kurve.csi.v1.GetCapacityRequest;
import io.kurve.csi.v1.GetCapacityResponse;
import io.kurve.csi.v1.ListVolumesResponse;
import io.kurve.csi.v1.ValidateVolumeCapabilitiesRequest;
import io.kurve.csi.v1.ValidateVolumeCapabilitiesResponse;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The controller's calls for block volumes. None has more than one step that changes anything (rule
 * 34), except that a new volume gets its rate limits in a second step, which a retry repeats.
 */
public final class ControllerService extends ControllerGrpc.ControllerImplBase {

  private static final Logger LOG = LoggerFactory.getLogger(ControllerService.class);

  private static final int CREATE_DELETE_VOLUME = 1;
  private static final int PUBLISH_UNPUBLISH_VOLUME = 2;
  private static final int LIST_VOLUMES = 3;
  private static final int GET_CAPACITY = 4;
  private static final int CREATE_DELETE_SNAPSHOT = 5;
  private static final int LIST_SNAPSHOTS = 6;
  private static final int CLONE_VOLUME = 7;
  private static final int PUBLISH_READONLY = 8;
  private static final int EXPAND_VOLUME = 9;
  private static final int LIST_VOLUMES_PUBLISHED_NODES = 10;
  private static final int GET_VOLUME = 12;
  private static final int SINGLE_NODE_MULTI_WRITER = 13;
  private static final int MODIFY_VOLUME = 14;
  private static final int GET_SNAPSHOT = 15;

  private final Clusters clusters;
  private final int volumesPerNode;
  private final InFlight inFlight = new InFlight();

  public ControllerService(Clusters clusters, int volumesPerNode) {
    this.clusters = clusters;
    this.volumesPerNode = volumesPerNode;
  }

  @Override
  public void controllerGetCapabilities(
      ControllerGetCapabilitiesRequest request,
      StreamObserver<ControllerGetCapabilitiesResponse> out) {
    ControllerGetCapabilitiesResponse.Builder all = ControllerGetCapabilitiesResponse.newBuilder();
    for (int number :
        new int[] {
          CREATE_DELETE_VOLUME,
          PUBLISH_UNPUBLISH_VOLUME,
          LIST_VOLUMES,
          GET_CAPACITY,
          CREATE_DELETE_SNAPSHOT,
          LIST_SNAPSHOTS,
          CLONE_VOLUME,
          PUBLISH_READONLY,
          EXPAND_VOLUME,
          LIST_VOLUMES_PUBLISHED_NODES,
          GET_VOLUME,
          SINGLE_NODE_MULTI_WRITER,
          MODIFY_VOLUME,
          GET_SNAPSHOT
        }) {
      all.addFeaturesBuilder().getCallBuilder().setNumber(number);
    }
    Calls.answer(out, all::build);
  }

  @Override
  public void createVolume(CreateVolumeRequest request, StreamObserver<CreateVolumeResponse> out) {
    Calls.answer(
        out,
        () -> {
          CsiException.require(!request.getName().isEmpty(), "name");
          io.kurve.csi.v1.Volume volume =
              inFlight.alone(request.getName(), () -> Creations.create(clusters, request));
          LOG.info("{} is volume {}", request.getName(), volume.getHandle());
          return CreateVolumeResponse.newBuilder().setVolume(volume).build();
        });
  }

  @Override
  public void deleteVolume(DeleteVolumeRequest request, StreamObserver<DeleteVolumeResponse> out) {
    Calls.answer(
        out,
        () -> {
          unlessGone(
              request.getHandle(),
              (cluster, volume) -> {
                Stages.await(cluster.volumes().delete(volume.volume().id(), Optional.empty()));
                LOG.info("volume {} is deleted", volume.volume().name());
              });
          return DeleteVolumeResponse.getDefaultInstance();
        });
  }

  @Override
  public void controllerPublishVolume(
      ControllerPublishVolumeRequest request, StreamObserver<ControllerPublishVolumeResponse> out) {
    Calls.answer(
        out,
        () -> {
          CsiException.require(!request.getNode().isEmpty(), "node id");
          Use use = Use.of(request.getCapability());
          VolumeHandle handle = Driver.handle(request.getHandle());
          Parameters.of(request.getVolumeContextMap()).allow(use);
          String host = Driver.requireHost(request.getNode());
          Access access = new Access(request.getReadOnly() || use.readsOnly(), use.manyNodes());
          // By node: a volume that is shared is published to many at once.
          return inFlight.alone(handle + " on " + host, () -> publish(handle, host, access));
        });
  }

  private ControllerPublishVolumeResponse publish(VolumeHandle handle, String host, Access access)
      throws IOException {
    Provisioning mds = clusters.of(handle).provisioning();
    Provisioned volume = read(mds, handle);
    Publication publication =
        orAborted(
            mds.publish(handle.volume(), volume.epoch(), host, access, volumesPerNode),
            Set.of(ErrorCode.REFUSED, ErrorCode.IN_USE));
    LOG.info("volume {} is published to {}", volume.volume().name(), host);
    return ControllerPublishVolumeResponse.newBuilder()
        .putContext(Driver.PUBLICATION, Long.toString(publication.id()))
        .build();
  }

  @Override
  public void controllerUnpublishVolume(
      ControllerUnpublishVolumeRequest request,
      StreamObserver<ControllerUnpublishVolumeResponse> out) {
    Calls.answer(
        out,
        () -> {
          CsiException.require(!request.getHandle().isEmpty(), "volume id");
          Optional<String> host = Driver.hostOf(request.getNode());
          if (host.isEmpty() && !request.getNode().isEmpty()) {
            return ControllerUnpublishVolumeResponse
                .getDefaultInstance(); // nothing is published to what is no node of ours
          }
          unlessGone(
              request.getHandle(),
              host.map(name -> " on " + name).orElse(""),
              (cluster, volume) -> {
                orAborted(
                    cluster.provisioning().unpublish(volume.volume().id(), volume.epoch(), host),
                    Set.of(ErrorCode.REFUSED, ErrorCode.UNAVAILABLE));
                LOG.info(
                    "volume {} is unpublished from {}",
                    volume.volume().name(),
                    host.orElse("all nodes"));
              });
          return ControllerUnpublishVolumeResponse.getDefaultInstance();
        });
  }

  @Override
  public void validateVolumeCapabilities(
      ValidateVolumeCapabilitiesRequest request,
      StreamObserver<ValidateVolumeCapabilitiesResponse> out) {
    Calls.answer(
        out,
        () -> {
          CsiException.require(request.getCapabilitiesCount() > 0, "volume capability");
          VolumeHandle handle = Driver.handle(request.getHandle());
          Volume volume = read(clusters.of(handle).provisioning(), handle).volume();
          return ControllerReplies.verdict(
              request,
              capability -> objection(volume, Use.of(capability), request.getVolumeContextMap()));
        });
  }

  private static Optional<String> objection(Volume volume, Use use, Map<String, String> context) {
    Parameters.of(context).allow(use);
    if (use.manyNodes() && !volume.shared()) {
      return Optional.of("volume " + volume.name() + " was not created as a shared volume");
    }
    return volume
        .formatted()
        .map(Volume.Formatted::fileSystem)
        .filter(has -> !use.fileSystem().isEmpty() && !use.fileSystem().equals(has))
        .map(has -> "volume " + volume.name() + " has " + has);
  }

  static List<ListVolumesResponse.Entry> entries(Cluster cluster) {
    return Stages.await(cluster.provisioning().allProvisioned()).stream()
        .map(volume -> entry(cluster, volume))
        .toList();
  }

  @Override
  public void controllerGetVolume(
      ControllerGetVolumeRequest request, StreamObserver<ControllerGetVolumeResponse> out) {
    Calls.answer(
        out,
        () -> {
          VolumeHandle handle = Driver.handle(request.getHandle());
          Cluster cluster = clusters.of(handle);
          return ControllerReplies.volume(entry(cluster, read(cluster.provisioning(), handle)));
        });
  }

  private static ListVolumesResponse.Entry entry(Cluster cluster, Provisioned volume) {
    ListVolumesResponse.Entry.Builder entry =
        ListVolumesResponse.Entry.newBuilder().setVolume(Creations.facts(cluster, volume));
    entry
        .getStateBuilder()
        .addAllPublishedNodes(
            volume.publications().stream().map(one -> Driver.nodeId(one.host())).toList());
    return entry.build();
  }

  @Override
  public void getCapacity(GetCapacityRequest request, StreamObserver<GetCapacityResponse> out) {
    Calls.answer(
        out,
        () -> {
          Parameters parameters = Parameters.of(request.getParametersMap());
          Cluster cluster = clusters.named(parameters.cluster());
          boolean reached = !request.hasFrom() || Driver.reaches(request.getFrom());
          long free = reached ? cluster.freeBytes(parameters.pool()) : 0;
          return ControllerReplies.capacity(free, free);
        });
  }

  @Override
  public void controllerModifyVolume(
      ControllerModifyVolumeRequest request, StreamObserver<ControllerModifyVolumeResponse> out) {
    Calls.answer(
        out,
        () -> {
          VolumeHandle handle = Driver.handle(request.getHandle());
          RateLimits.Update limits = LimitParameters.of(Map.of(), request.getModifiableMap());
          Volume volume =
              inFlight.alone(
                  handle.toString(),
                  () -> Stages.await(clusters.of(handle).volumes().limit(handle.volume(), limits)));
          LOG.info("limits of volume {}: {}", volume.name(), volume.limits().toHuman());
          return ControllerModifyVolumeResponse.getDefaultInstance();
        });
  }

  @Override
  public void controllerExpandVolume(
      ControllerExpandVolumeRequest request, StreamObserver<ControllerExpandVolumeResponse> out) {
    Calls.answer(
        out,
        () -> {
          CsiException.require(request.hasSize(), "capacity range");
          VolumeHandle handle = Driver.handle(request.getHandle());
          long sizeBytes =
              inFlight.alone(handle.toString(), () -> expand(handle, request.getSize()));
          // A raw device, too, has to hear of it.
          return ControllerExpandVolumeResponse.newBuilder()
              .setSizeBytes(sizeBytes)
              .setNodeMustFollow(true)
              .build();
        });
  }

  private long expand(VolumeHandle handle, CapacityRange range) throws IOException {
    Cluster cluster = clusters.of(handle);
    Volume volume = read(cluster.provisioning(), handle).volume();
    if (volume.sizeBytes() >= range.getLeastBytes()) {
      return volume.sizeBytes();
    }
    long sizeBytes = Sizes.within(volume.name(), range, List.of());
    try {
      return Stages.await(cluster.volumes().resize(volume.name(), sizeBytes)).sizeBytes();
    } catch (KurveException e) {
      throw Sizes.notGrown(cluster, volume.pool(), e);
    }
  }

  /** What a call compares later. One whose caller has given up meanwhile goes no further. */
  private static Provisioned read(Provisioning mds, VolumeHandle handle) {
    Provisioned volume = Stages.await(mds.provisioned(handle.volume()));
    Calls.requireAwaited(handle.toString());
    return volume;
  }

  private void unlessGone(String handle, BiConsumer<Cluster, Provisioned> step)
      throws IOException, InterruptedException {
    unlessGone(handle, "", step);
  }

  /** For calls whose wish is fulfilled when there is no such volume. */
  private void unlessGone(String text, String where, BiConsumer<Cluster, Provisioned> step)
      throws IOException, InterruptedException {
    CsiException.require(!text.isEmpty(), "volume id");
    Optional<VolumeHandle> handle = VolumeHandle.parse(text);
    if (handle.isEmpty()) {
      return;
    }
    Cluster cluster = clusters.of(handle.get());
    inFlight.runAlone(
        text + where,
        () ->
            Lookups.unlessGone(
                () -> step.accept(cluster, read(cluster.provisioning(), handle.get()))));
  }

  /**
   * @param pending what means that another operation on the volume is under way
   */
  private static <T extends @Nullable Object> T orAborted(
      CompletionStage<T> stage, Set<ErrorCode> pending) {
    try {
      return Stages.await(stage);
    } catch (KurveException e) {
      if (pending.contains(e.code())) {
        throw new CsiException(Status.Code.ABORTED, e);
      }
      throw e;
    }
  }
}
