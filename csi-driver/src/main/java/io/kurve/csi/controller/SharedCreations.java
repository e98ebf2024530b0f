package io.kurve.csi.controller;

import io.grpc.Status;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.FileSystemSnapshots.NewClone;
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
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * Makes a shared file system once, however often it is asked for. A creation that takes longer than
 * one call goes on in the MDS. The next call has the same request id, so it gets the file system or
 * the reason for the failure.
 */
final class SharedCreations {
  /** Each attempt waits ten seconds for a metaserver. */
  private static final int MAX_ATTEMPTS = 9;

  private static final Duration ATTEMPT_TIME = Duration.ofSeconds(15);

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
    Creations.refuseMixedModes(uses);
    Creations.refuseWhatIsNotServed(request);
    LimitParameters.refuseForFileSystem(request.getName(), request.getModifiableMap());
    Cluster cluster = clusters.named(parameters.cluster());
    cluster.requireUsable(parameters.pool());
    ReservedClaims.refuseHeld(clusters.holds(), cluster.name(), request);
    ReservedClaims.refuse(cluster.provisioning(), request.getParametersMap());
    NewFileSystem wanted =
        new NewFileSystem(
            Creations.storedName(request.getName()),
            Sizes.quotaWithin(request.getName(), request.getSize()),
            parameters.bucket(cluster),
            parameters.cacheMode(),
            parameters.retention(),
            parameters.pool(),
            parameters.masterKey(),
            parameters.earlyReplies());
    List<SharedFileSystem> named =
        Stages.await(cluster.shared().mds().listFileSystems()).stream()
            .filter(one -> one.name().equals(wanted.name()))
            .toList();
    SharedFileSystem made =
        request.hasSource()
            ? cloned(cluster, wanted, named, request)
            : blank(cluster, wanted, named);
    if (!Sizes.fits(made.quotaBytes(), request.getSize())
        || !isPlacedAsWanted(made, wanted)
        || made.cacheMode() != wanted.cacheMode()
        || made.earlyReplies() != wanted.earlyReplies()
        || !made.masterKey().equals(wanted.masterKey())
        || made.ancestry().cloned() != request.hasSource()) {
      throw alreadyExists(made);
    }
    Volume facts = facts(cluster, made);
    return request.hasSource() ? facts.toBuilder().setSource(request.getSource()).build() : facts;
  }

  /** A store's region or style may have been corrected since the file system was created. */
  static boolean isPlacedAsWanted(SharedFileSystem present, NewFileSystem wanted) {
    return present.pool().equals(wanted.pool())
        && present
            .bucket()
            .map(own ->
                wanted.bucket().filter(own::covers).filter(other -> other.covers(own)).isPresent())
            .orElse(wanted.bucket().isEmpty());
  }

  private static CsiException alreadyExists(SharedFileSystem present) {
    return new CsiException(
        Status.Code.ALREADY_EXISTS,
        "file system %s already exists (%s) with other parameters, another source or another size"
            .formatted(present.name(), new ByteSize(present.quotaBytes())),
        "use another name");
  }

  private static Optional<SharedFileSystem> in(State state, List<SharedFileSystem> named) {
    return named.stream().filter(one -> one.state() == state).findAny();
  }

  private static SharedFileSystem blank(
      Cluster cluster, NewFileSystem wanted, List<SharedFileSystem> named) {
    Optional<SharedFileSystem> ready = in(State.READY, named);
    if (ready.isPresent()) {
      return ready.get();
    }
    // A creation that an earlier release has begun must end, or its volumes would be left behind.
    if (in(State.CREATING, named).isEmpty()) {
      checkNewQuota(wanted.name(), wanted.quotaBytes(), wanted.bucket());
    }
    return make(
        cluster,
        wanted,
        named,
        after ->
            cluster
                .shared()
                .mds()
                .createFileSystem("csi/%s/%d".formatted(wanted.name(), after), wanted));
  }

  /**
   * An existing clone is requested again, because only its request id tells which source it had.
   */
  private static SharedFileSystem cloned(
      Cluster cluster,
      NewFileSystem wanted,
      List<SharedFileSystem> named,
      CreateVolumeRequest request) {
    SharedCloneSource source = SharedCloneSource.named(cluster, request.getSource());
    long quotaBytes =
        in(State.READY, named)
            .or(() -> in(State.CREATING, named))
            .map(SharedFileSystem::quotaBytes)
            .orElseGet(() -> source.checkedQuota(wanted, request.getSize()));
    checkNewQuota(wanted.name(), quotaBytes, wanted.bucket());
    NewClone clone =
        new NewClone(
            wanted.name(),
            source.source(),
            Optional.of(quotaBytes),
            Optional.of(wanted.cacheMode()),
            wanted.retention(),
            wanted.earlyReplies());
    return make(
        cluster,
        wanted,
        named,
        after ->
            cluster
                .shared()
                .mds()
                .cloneFileSystem(
                    "csi/%s/%s/%d".formatted(wanted.name(), source.key(), after), clone));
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
        .setHandle(new FileSystemHandle(cluster.id(), fileSystem.firstId()).toString())
        .setSizeBytes(fileSystem.quotaBytes())
        .addReachableFrom(Driver.REACH)
        .build();
  }

  /**
   * A deleted file system keeps its request id, so its successor's id names it. The plain id comes
   * first even so: a failed creation looks deleted too, and only its own id gets the reason.
   */
  private static SharedFileSystem make(
      Cluster cluster,
      NewFileSystem wanted,
      List<SharedFileSystem> named,
      LongFunction<CompletionStage<SharedFileSystem>> callAfter) {
    List<Long> predecessors = new ArrayList<>(List.of(0L));
    named.stream()
        .filter(one -> one.state() != State.CREATING && one.state() != State.READY)
        .forEach(one -> predecessors.add(one.id()));
    for (long after : predecessors) {
      try {
        return awaitFirstMetaserver(cluster, wanted.name(), () -> callAfter.apply(after));
      } catch (KurveException e) {
        if (e.code() != ErrorCode.NOT_FOUND && e.code() != ErrorCode.ALREADY_EXISTS) {
          throw explained(cluster, wanted.pool(), e);
        }
      }
    }
    throw in(State.READY, named)
        .map(SharedCreations::alreadyExists)
        .orElseGet(() ->
            new CsiException(
                Status.Code.ABORTED,
                "another request is creating or deleting a file system named " + wanted.name(),
                "retry the call"));
  }

  /**
   * The operator starts the metaservers for a cluster's first file system. That is no failure, so
   * the call waits for them. It ends before its deadline, so that the claim's event has the cause.
   */
  private static SharedFileSystem awaitFirstMetaserver(
      Cluster cluster, String name, Supplier<CompletionStage<SharedFileSystem>> call) {
    for (int attempt = 1; ; attempt++) {
      Calls.requireAwaited(name);
      try {
        return Stages.await(call.get());
      } catch (KurveException e) {
        // An attempt that ends while the MDS still holds the call has an unknown outcome.
        if ((e.code() != ErrorCode.UNAVAILABLE && e.code() != ErrorCode.UNKNOWN_OUTCOME)
            || !hasOnlyUnfinished(cluster)) {
          throw e;
        }
        if (attempt == MAX_ATTEMPTS || !Calls.isAwaitedFor(ATTEMPT_TIME)) {
          throw new KurveException(
              e.code(),
              e.text(),
              "wait: the operator starts the metaservers with a cluster's first file system; if this lasts, see the KurveCluster's condition MetaserversReady",
              e);
        }
      }
    }
  }

  private static boolean hasOnlyUnfinished(Cluster cluster) {
    List<SharedFileSystem> all = Stages.await(cluster.shared().mds().listFileSystems());
    return !all.isEmpty() && all.stream().allMatch(one -> one.state() == State.CREATING);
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
