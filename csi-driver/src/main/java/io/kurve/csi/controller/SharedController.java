package io.kurve.csi.controller;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.FileSystemAccess.Admitted;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.Provisioning.Access;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.Session;
import io.kurve.csi.call.Calls;
import io.kurve.csi.call.Cluster;
import io.kurve.csi.call.Clusters;
import io.kurve.csi.call.CsiException;
import io.kurve.csi.call.Driver;
import io.kurve.csi.call.InFlight;
import io.kurve.csi.call.Lookups;
import io.kurve.csi.call.SharedAttachment;
import io.kurve.csi.call.SharedParameters;
import io.kurve.csi.call.Use;
import io.kurve.csi.v1.CapacityRange;
import io.kurve.csi.v1.ControllerExpandVolumeRequest;
import io.kurve.csi.v1.ControllerExpandVolumeResponse;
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
import io.kurve.csi.v1.Volume;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The controller's calls for shared file systems. Each handle is a {@link FileSystemHandle}. */
final class SharedController extends ControllerGrpc.ControllerImplBase {

  private static final Logger LOG = LoggerFactory.getLogger(SharedController.class);

  /** Five renewals. A session that has renewed within this time may still commit data. */
  private static final Duration RENEWING = Duration.ofSeconds(15);

  private final Clusters clusters;
  private final InFlight inFlight = new InFlight();

  SharedController(Clusters clusters) {
    this.clusters = clusters;
  }

  private static FileSystemHandle handle(String text) {
    return FileSystemHandle.parse(text).orElseThrow();
  }

  @Override
  public void createVolume(CreateVolumeRequest request, StreamObserver<CreateVolumeResponse> out) {
    Calls.answer(
        out,
        () -> {
          CsiException.require(!request.getName().isEmpty(), "name");
          Volume made =
              inFlight.alone(request.getName(), () -> SharedCreations.create(clusters, request));
          LOG.info("{} is file system {}", request.getName(), made.getHandle());
          return CreateVolumeResponse.newBuilder().setVolume(made).build();
        });
  }

  @Override
  public void deleteVolume(DeleteVolumeRequest request, StreamObserver<DeleteVolumeResponse> out) {
    Calls.answer(
        out,
        () -> {
          FileSystemHandle handle = handle(request.getHandle());
          Cluster.Shared cluster = clusters.of(handle).shared();
          Lookups.unlessGone(() -> {
            long id = handle.resolve(cluster.mds()).id();
            Stages.await(cluster.mds().deleteFileSystem(id, Optional.empty(), false));
            LOG.info("file system {} is deleted", handle);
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
          Use use = Use.ofShared(request.getCapability(), Status.Code.INVALID_ARGUMENT);
          FileSystemHandle handle = handle(request.getHandle());
          String host = Driver.requireHost(request.getNode());
          SharedAttachment attachment =
              SharedAttachment.of(use, request.getReadOnly(), request.getVolumeContextMap());
          Cluster.Shared cluster = clusters.of(handle).shared();
          return inFlight.alone(
              handle + " on " + host,
              () -> {
                long id = cluster.ready(handle).id();
                // If several pods may come, a later one may have a writable PersistentVolume.
                boolean readOnly =
                    attachment.access() != SharedAttachment.Access.WRITABLE
                        && (!use.manyPods() || isPublishedReadOnly(cluster, id, host));
                Calls.requireAwaited(handle.toString());
                Stages.await(
                    cluster.access().publish(id, host, new Access(readOnly, use.manyNodes())));
                LOG.info("file system {} is published to {}", handle, host);
                return ControllerPublishVolumeResponse.newBuilder()
                    .putAllContext(attachment.publishContext())
                    .build();
              });
        });
  }

  /** The attacher repeats calls, including those that an earlier release has answered. */
  private static boolean isPublishedReadOnly(Cluster.Shared cluster, long id, String host) {
    return Stages.await(cluster.access().admitted(id)).readOnlyByHost().getOrDefault(host, false);
  }

  @Override
  public void controllerUnpublishVolume(
      ControllerUnpublishVolumeRequest request,
      StreamObserver<ControllerUnpublishVolumeResponse> out) {
    Calls.answer(
        out,
        () -> {
          FileSystemHandle handle = handle(request.getHandle());
          Optional<String> host = Driver.hostOf(request.getNode());
          if (host.isEmpty() && !request.getNode().isEmpty()) {
            return ControllerUnpublishVolumeResponse
                .getDefaultInstance(); // nothing is published to what is no node of ours
          }
          Cluster.Shared cluster = clusters.of(handle).shared();
          inFlight.runAlone(
              handle + " on " + host.orElse("all nodes"),
              () -> Lookups.unlessGone(() -> unpublish(cluster, handle, host)));
          return ControllerUnpublishVolumeResponse.getDefaultInstance();
        });
  }

  /** Kubernetes also detaches from a node that has not unstaged. A live one is given time. */
  private static void unpublish(
      Cluster.Shared cluster, FileSystemHandle handle, Optional<String> host) {
    SharedFileSystem fileSystem = cluster.ready(handle);
    for (Session session : Stages.await(cluster.access().admitted(fileSystem.id())).sessions()) {
      if (host.map(session.host()::equals).orElse(true)
          && session.unresponsive().compareTo(RENEWING) < 0) {
        String name = fileSystem.name();
        throw new CsiException(
            Status.Code.ABORTED,
            "file system %s is still mounted on %s, which may have data to upload"
                .formatted(name, session.host()),
            ("wait until that node has unmounted it, or give up that data with"
                    + " `kurve fs evict %s --host %s`")
                .formatted(name, session.host()));
      }
    }
    Calls.requireAwaited(handle.toString());
    Stages.await(cluster.access().unpublish(fileSystem.id(), host));
    LOG.info("file system {} is unpublished from {}", handle, host.orElse("all nodes"));
  }

  @Override
  public void validateVolumeCapabilities(
      ValidateVolumeCapabilitiesRequest request,
      StreamObserver<ValidateVolumeCapabilitiesResponse> out) {
    Calls.answer(
        out,
        () -> {
          CsiException.require(request.getCapabilitiesCount() > 0, "volume capability");
          FileSystemHandle handle = handle(request.getHandle());
          var _ = read(clusters.of(handle).shared(), handle);
          return ControllerReplies.verdict(
              request,
              capability -> {
                var _ = Use.ofShared(capability, Status.Code.INVALID_ARGUMENT);
                return Optional.empty();
              });
        });
  }

  @Override
  public void controllerGetVolume(
      ControllerGetVolumeRequest request, StreamObserver<ControllerGetVolumeResponse> out) {
    Calls.answer(
        out,
        () -> {
          FileSystemHandle handle = handle(request.getHandle());
          Cluster cluster = clusters.of(handle);
          return ControllerReplies.volume(
              Stages.await(entry(cluster, read(cluster.shared(), handle))));
        });
  }

  static List<ListVolumesResponse.Entry> entries(Cluster cluster) {
    List<SharedFileSystem> all;
    try {
      all = Stages.await(cluster.shared().mds().listFileSystems());
    } catch (KurveException e) {
      if (e.code() != ErrorCode.UNSUPPORTED) {
        throw e;
      }
      return List.of(); // an MDS of a release without file systems
    }
    List<CompletionStage<ListVolumesResponse.Entry>> asked =
        all.stream()
            .filter(one -> one.state() == SharedFileSystem.State.READY)
            .map(one -> entry(cluster, one))
            .toList();
    return asked.stream().map(Stages::await).toList();
  }

  /**
   * Names no node if the metaserver does not answer. The attacher then publishes again, which is
   * harmless; an error would keep it from checking all other volumes.
   */
  private static CompletionStage<ListVolumesResponse.Entry> entry(
      Cluster cluster, SharedFileSystem fileSystem) {
    ListVolumesResponse.Entry.Builder entry =
        ListVolumesResponse.Entry.newBuilder()
            .setVolume(SharedCreations.facts(cluster, fileSystem));
    return cluster
        .shared()
        .access()
        .admitted(fileSystem.id())
        .thenApply(SharedController::nodes)
        .exceptionally(failure -> {
          LOG.info(
              "the nodes of {} are unknown: {}",
              fileSystem.name(),
              Stages.cause(failure).getMessage());
          return List.of();
        })
        .thenApply(nodes ->
            entry
                .setState(ListVolumesResponse.VolumeStatus.newBuilder().addAllPublishedNodes(nodes))
                .build());
  }

  private static List<String> nodes(Admitted admitted) {
    return admitted.readOnlyByHost().keySet().stream().sorted().map(Driver::nodeId).toList();
  }

  @Override
  public void getCapacity(GetCapacityRequest request, StreamObserver<GetCapacityResponse> out) {
    Calls.answer(
        out,
        () -> {
          SharedParameters parameters = SharedParameters.of(request.getParametersMap());
          Cluster cluster = clusters.named(parameters.cluster());
          boolean reached = !request.hasFrom() || Driver.reaches(request.getFrom());
          long pool = reached ? cluster.freeBytes(parameters.pool()) : 0;
          long forData = pool - SharedFileSystem.FIRST_METADATA_BYTES;
          boolean inBucket = parameters.bucket(cluster).isPresent();
          long free =
              inBucket && forData >= 0
                  ? SharedFileSystem.LARGEST_QUOTA_BYTES
                  : SharedFileSystem.quotaFor(forData);
          long largest =
              inBucket ? free : Math.min(free, SharedFileSystem.MAX_QUOTA_WITHOUT_BUCKET_BYTES);
          return ControllerReplies.capacity(free, largest);
        });
  }

  @Override
  public void controllerModifyVolume(
      ControllerModifyVolumeRequest request, StreamObserver<ControllerModifyVolumeResponse> out) {
    Calls.answer(
        out,
        () -> {
          LimitParameters.refuseForFileSystem(request.getHandle(), request.getModifiableMap());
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
          FileSystemHandle handle = handle(request.getHandle());
          Cluster cluster = clusters.of(handle);
          long quota =
              inFlight.alone(handle.toString(), () -> expand(cluster, handle, request.getSize()));
          // Mounts learn the quota from the metaserver.
          return ControllerExpandVolumeResponse.newBuilder()
              .setSizeBytes(quota)
              .setNodeMustFollow(false)
              .build();
        });
  }

  private static long expand(Cluster cluster, FileSystemHandle handle, CapacityRange range) {
    SharedFileSystem present = read(cluster.shared(), handle);
    if (present.quotaBytes() >= range.getLeastBytes()) {
      return present.quotaBytes();
    }
    long quota = Sizes.quotaWithin(present.name(), range);
    SharedCreations.checkNewQuota(present.name(), quota, present.bucket());
    try {
      return Stages.await(cluster.shared().mds().resizeFileSystem(present.id(), quota))
          .quotaBytes();
    } catch (KurveException e) {
      throw Sizes.notGrown(cluster, present.pool(), e);
    }
  }

  private static SharedFileSystem read(Cluster.Shared cluster, FileSystemHandle handle) {
    SharedFileSystem found = cluster.ready(handle);
    Calls.requireAwaited(handle.toString());
    return found;
  }
}
