package io.kurve.csi.controller;

import io.grpc.Status;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.FileSystems.NewFileSystem;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.State;
import io.kurve.core.object.Bucket;
import io.kurve.core.unit.ByteSize;
import io.kurve.csi.call.Calls;
import io.kurve.csi.call.Cluster;
import io.kurve.csi.call.Clusters;
import io.kurve.csi.call.CsiException;
import io.kurve.csi.call.Driver;
import io.kurve.csi.call.SharedParameters;
import io.kurve.csi.call.Use;
import io.kurve.csi.tool.MountOptions;
import io.kurve.csi.v1.CreateVolumeRequest;
import io.kurve.csi.v1.Volume;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Makes a shared file system once, however often it is asked for. A creation that takes longer than
 * one call goes on in the MDS. The next call has the same request id, so it gets the file system or
 * the reason for the failure.
 */
final class SharedCreations {

  private SharedCreations() {}

  static Volume create(Clusters clusters, CreateVolumeRequest request) throws IOException {
    SharedParameters parameters = SharedParameters.of(request.getParametersMap());
    List<Use> uses =
        request.getCapabilitiesList().stream()
            .map(one -> Use.ofShared(one, Status.Code.INVALID_ARGUMENT))
            .toList();
    CsiException.require(!uses.isEmpty(), "volume capability");
    for (Use use : uses) {
      var _ = MountOptions.ofBind(use.mountOptions(), false);
    }
    if (request.hasSource()) {
      throw new CsiException(
          Status.Code.INVALID_ARGUMENT,
          "shared file system "
              + request.getName()
              + " can't be created from a snapshot or as a clone",
          "omit dataSource and copy the files, or use a StorageClass of block volumes");
    }
    Creations.refuseMixedModes(uses);
    Creations.refuseWhatIsNotServed(request);
    LimitParameters.refuseForFileSystem(request.getName(), request.getModifiableMap());
    Cluster cluster = clusters.named(parameters.cluster());
    cluster.requireUsable(parameters.pool());
    NewFileSystem wanted =
        new NewFileSystem(
            Creations.storedName(request.getName()),
            Sizes.quotaWithin(request.getName(), request.getSize()),
            parameters.bucket(cluster),
            parameters.cacheMode(),
            parameters.retention(),
            parameters.pool());
    List<SharedFileSystem> named =
        Stages.await(cluster.shared().mds().listFileSystems()).stream()
            .filter(one -> one.name().equals(wanted.name()))
            .toList();
    SharedFileSystem made =
        named.stream()
            .filter(one -> one.state() == State.READY)
            .findAny()
            .orElseGet(() -> make(cluster, wanted, named));
    if (!Sizes.fits(made.quotaBytes(), request.getSize())
        || !made.bucket().equals(wanted.bucket())
        || !made.pool().equals(wanted.pool())
        || made.cacheMode() != wanted.cacheMode()) {
      throw new CsiException(
          Status.Code.ALREADY_EXISTS,
          "file system %s already exists (%s) with other parameters or another size"
              .formatted(made.name(), new ByteSize(made.quotaBytes())),
          "use another name");
    }
    return facts(cluster, made);
  }

  /** The MDS refuses such a quota too, but its code would not tell the size from a bad bucket. */
  static void checkNewQuota(String name, long quotaBytes, Optional<Bucket> bucket) {
    if (bucket.isEmpty() && quotaBytes > SharedFileSystem.MAX_QUOTA_WITHOUT_BUCKET_BYTES) {
      throw new CsiException(
          Status.Code.OUT_OF_RANGE,
          "file system %s can't have %s: the limit without an object store is 8 TiB"
              .formatted(name, new ByteSize(quotaBytes).toExact()),
          "request at most 8Ti, or use a StorageClass with the parameter objectStore");
    }
  }

  static Volume facts(Cluster cluster, SharedFileSystem fileSystem) {
    return Volume.newBuilder()
        .setHandle(new FileSystemHandle(cluster.id(), fileSystem.id()).toString())
        .setSizeBytes(fileSystem.quotaBytes())
        .addReachableFrom(Driver.REACH)
        .build();
  }

  /**
   * A deleted file system keeps its request id, so its successor's id names it. The plain id comes
   * first even so: a failed creation looks deleted too, and only its own id gets the reason.
   */
  private static SharedFileSystem make(
      Cluster cluster, NewFileSystem wanted, List<SharedFileSystem> named) {
    // A creation that an earlier release has begun must end, or its volumes would be left behind.
    if (named.stream().noneMatch(one -> one.state() == State.CREATING)) {
      checkNewQuota(wanted.name(), wanted.quotaBytes(), wanted.bucket());
    }
    List<Long> predecessors = new ArrayList<>(List.of(0L));
    named.stream()
        .filter(one -> one.state() != State.CREATING)
        .forEach(one -> predecessors.add(one.id()));
    for (long after : predecessors) {
      Calls.requireAwaited(wanted.name());
      try {
        String requestId = "csi/%s/%d".formatted(wanted.name(), after);
        return Stages.await(cluster.shared().mds().createFileSystem(requestId, wanted));
      } catch (KurveException e) {
        if (e.code() != ErrorCode.NOT_FOUND && e.code() != ErrorCode.ALREADY_EXISTS) {
          throw explained(cluster, wanted.pool(), e);
        }
      }
    }
    throw new CsiException(
        Status.Code.ABORTED,
        "another request is creating or deleting a file system named " + wanted.name(),
        "retry the call");
  }

  private static CsiException explained(Cluster cluster, String pool, KurveException failure) {
    if (failure.code() == ErrorCode.NO_SPACE) {
      return Sizes.noSpace(Status.Code.RESOURCE_EXHAUSTED, cluster, pool, failure);
    }
    // The bucket has refused. After INVALID_ARGUMENT the provisioner would be slow to try again.
    return failure.code() == ErrorCode.INVALID_ARGUMENT
        ? new CsiException(
            Status.Code.FAILED_PRECONDITION,
            failure.text(),
            "correct the entry in spec.objectStores, or its Secret; the claim is then tried again")
        : CsiException.of(failure);
  }
}
