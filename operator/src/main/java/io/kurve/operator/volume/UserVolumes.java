package io.kurve.operator.volume;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Geometry;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveVolume;
import io.kurve.operator.api.Reason;
import io.kurve.operator.engine.Engine;
import io.kurve.operator.kubernetes.Bindings;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Quantities;
import io.kurve.operator.pool.PoolName;
import io.kurve.operator.pool.PoolSetup;
import io.kurve.operator.reconcile.OperatorContext;
import io.kurve.operator.reconcile.Reconciliation;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/** KurveVolumes that users make: created once, grown, and deleted as their policy says. */
public final class UserVolumes {

  private final OperatorContext context;
  private final Function<String, Optional<Reconciliation>> openCluster;
  private final Mirrors mirrors;

  /**
   * @param mirrors whose rounds survey the pools' health and the used space for all volumes
   */
  public UserVolumes(
      OperatorContext context,
      Function<String, Optional<Reconciliation>> openCluster,
      Mirrors mirrors) {
    this.context = context;
    this.openCluster = openCluster;
    this.mirrors = mirrors;
  }

  public void reconcile(String name) {
    KurveVolume object = context.client().resources(KurveVolume.class).withName(name).get();
    if (object == null || object.isMarkedForDeletion()) {
      return;
    }
    Optional<Reconciliation> reconciliation =
        openCluster.apply(PoolName.parse(object.getSpec().pool()).cluster());
    if (reconciliation.isEmpty()) {
      report(
          object,
          Finding.not(
              Reason.NoSuchCluster,
              "there is no pool " + object.getSpec().pool() + " — see `kubectl get kurvepools`"));
      return;
    }
    try (Engine engine = reconciliation.get().engine()) {
      VolumeSurvey survey = mirrors.surveyOf(reconciliation.get());
      VolumeView volume =
          fileSystemHandle(object)
              .map(handle -> growFileSystem(reconciliation.get(), object, handle))
              .orElseGet(() -> growVolume(reconciliation.get(), object, survey));
      VolumeStatus.of(object, volume, survey).write(context);
    } catch (KurveException e) {
      report(object, finding(e));
    }
  }

  private static VolumeView growVolume(
      Reconciliation reconciliation, KurveVolume object, VolumeSurvey survey) {
    Engine engine = reconciliation.engine();
    VolumeId id = volumeId(reconciliation, object);
    Provisioned volume = Stages.await(engine.provisioning().provisioned(id));
    if (volume.volume().sizeBytes() < sizeBytes(object) && handle(object).isPresent()) {
      Stages.await(engine.volumes().resize(volume.volume().name(), sizeBytes(object)));
      volume = Stages.await(engine.provisioning().provisioned(id));
    }
    return VolumeView.of(reconciliation.id(), volume, survey);
  }

  /** An object stands for a file system only if a user has taken its mirror over. */
  private static VolumeView growFileSystem(
      Reconciliation reconciliation, KurveVolume object, FileSystemHandle handle) {
    requireCluster(reconciliation, handle.cluster(), handle.toString());
    FileSystems mds = reconciliation.engine().fileSystems();
    SharedFileSystem fileSystem = handle.resolve(mds);
    long wanted = Quantities.bytes(object.getSpec().size());
    if (fileSystem.state() == SharedFileSystem.State.READY && fileSystem.quotaBytes() < wanted) {
      fileSystem = Stages.await(mds.resizeFileSystem(fileSystem.id(), wanted));
    }
    return VolumeView.of(
            reconciliation.id(),
            fileSystem,
            Stages.await(reconciliation.engine().inspection().status()))
        .orElseThrow(() ->
            new KurveException(ErrorCode.NOT_FOUND, "file system " + handle + " is deleted", ""));
  }

  /** Returns whether the object may go. */
  public boolean release(String name) {
    KurveVolume object = context.client().resources(KurveVolume.class).withName(name).get();
    if (object == null || object.getSpec().deletionPolicy() == KurveVolume.DeletionPolicy.Retain) {
      return true;
    }
    Optional<Reconciliation> reconciliation =
        openCluster.apply(PoolName.parse(object.getSpec().pool()).cluster());
    if (reconciliation.isEmpty()) {
      return true;
    }
    try (Engine _ = reconciliation.get().engine()) {
      Deletion deletion = deletion(reconciliation.get(), object);
      List<String> bound = Bindings.boundVolumes(context.client(), deletion.handle()::equals);
      if (!bound.isEmpty()) {
        report(
            object,
            Finding.not(
                Reason.VolumesBound,
                "the volume is not deleted while it is bound as "
                    + bound.getFirst()
                    + " — delete that claim, and wait until the volume is detached"));
        return false;
      }
      Stages.await(deletion.call().get());
      return true;
    } catch (KurveException e) {
      boolean none =
          List.of(
                  ErrorCode.NOT_FOUND,
                  ErrorCode.ALREADY_EXISTS,
                  ErrorCode.NO_SPACE,
                  ErrorCode.INVALID_ARGUMENT)
              .contains(e.code());
      if (!none) {
        report(object, finding(e));
      }
      return none;
    }
  }

  private record Deletion(String handle, Supplier<CompletionStage<?>> call) {}

  private static Deletion deletion(Reconciliation reconciliation, KurveVolume object) {
    Engine engine = reconciliation.engine();
    Optional<FileSystemHandle> fileSystem = fileSystemHandle(object);
    if (fileSystem.isPresent()) {
      FileSystemHandle handle = fileSystem.get();
      requireCluster(reconciliation, handle.cluster(), handle.toString());
      return new Deletion(
          handle.toString(),
          () ->
              engine
                  .fileSystems()
                  .deleteFileSystem(
                      handle.resolve(engine.fileSystems()).id(), Optional.empty(), false));
    }
    VolumeId id = volumeId(reconciliation, object);
    return new Deletion(
        new VolumeHandle(reconciliation.id(), id).toString(),
        () -> engine.volumes().delete(id, Optional.empty()));
  }

  private static Volume provision(Engine engine, KurveVolume object) {
    boolean shared = object.getSpec().shared();
    String pool = PoolName.parse(object.getSpec().pool()).pool();
    PoolSetup.requireUsable(engine, pool);
    Optional<MasterKeyName> key =
        Optional.ofNullable(object.getSpec().masterKey()).map(MasterKeyName::parse);
    Volume volume =
        Stages.await(
            engine
                .provisioning()
                .provision(
                    "kurvevolume/" + object.getMetadata().getUid(),
                    new NewVolume(
                            Owned.name(object),
                            sizeBytes(object),
                            shared ? 4096 : 512,
                            shared,
                            pool)
                        .withMasterKey(key),
                    Optional.empty()));
    // An MDS of an earlier release ignores the key.
    if (!volume.masterKey().equals(key)) {
      throw new KurveException(
          ErrorCode.UNSUPPORTED,
          "the MDS has created volume " + volume.name() + " without encryption",
          "upgrade the cluster, delete this object and the volume, and create the object again");
    }
    return volume;
  }

  private static long sizeBytes(KurveVolume object) {
    return new ByteSize(Quantities.bytes(object.getSpec().size()))
        .roundUpTo(Geometry.VOLUME_GRANULE_BYTES)
        .bytes();
  }

  private static Optional<VolumeHandle> handle(KurveVolume object) {
    return Optional.ofNullable(object.getStatus())
        .map(KurveVolume.Status::handle)
        .flatMap(VolumeHandle::parse);
  }

  private static Optional<FileSystemHandle> fileSystemHandle(KurveVolume object) {
    return Optional.ofNullable(object.getStatus())
        .map(KurveVolume.Status::handle)
        .flatMap(FileSystemHandle::parse);
  }

  /**
   * It may have been made by a pass that died before it could say so: the request's id finds it.
   */
  private static VolumeId volumeId(Reconciliation reconciliation, KurveVolume object) {
    Optional<VolumeHandle> known = handle(object);
    known.ifPresent(handle -> requireCluster(reconciliation, handle.cluster(), handle.toString()));
    return known
        .map(VolumeHandle::volume)
        .orElseGet(() -> provision(reconciliation.engine(), object).id());
  }

  /** In a new cluster of the same name its number is another volume's. */
  private static void requireCluster(
      Reconciliation reconciliation, ClusterId cluster, String handle) {
    if (!cluster.equals(reconciliation.id())) {
      throw new KurveException(
          ErrorCode.NOT_FOUND, "volume " + handle + " belonged to an earlier cluster", "");
    }
  }

  private static Finding finding(KurveException failure) {
    if (failure.code() == ErrorCode.NOT_FOUND) {
      return Finding.not(
          Reason.VolumeGone,
          failure.text()
              + "; the volume is not recreated — restore it from the recycle bin, or delete this"
              + " object");
    }
    boolean passing =
        List.of(ErrorCode.UNAVAILABLE, ErrorCode.NOT_LEADER, ErrorCode.UNKNOWN_OUTCOME)
            .contains(failure.code());
    return Finding.not(passing ? Reason.ClusterNotReady : Reason.Refused, failure.oneLine());
  }

  private void report(KurveVolume object, Finding finding) {
    KurveVolume.Status last =
        Objects.requireNonNullElse(
            object.getStatus(), new KurveVolume.Status(null, null, null, null, null, List.of()));
    context
        .statuses()
        .write(
            object,
            KurveVolume.Status::conditions,
            Map.of(Condition.READY, finding),
            conditions ->
                new KurveVolume.Status(
                    last.handle(),
                    last.kind(),
                    last.size(),
                    last.used(),
                    last.attachedTo(),
                    conditions));
  }
}
