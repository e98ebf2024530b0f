package io.kurve.operator.cluster;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Geometry;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveVolume;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Owned;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** KurveVolumes that users make: created once, grown, and deleted as their policy says. */
public final class UserVolumes {

  private final OperatorContext context;
  private final Clusters clusters;

  public UserVolumes(OperatorContext context, Clusters clusters) {
    this.context = context;
    this.clusters = clusters;
  }

  public void reconcile(String name) {
    KurveVolume object = context.client().resources(KurveVolume.class).withName(name).get();
    if (object == null || object.isMarkedForDeletion()) {
      return;
    }
    Optional<Reconciliation> reconciliation = clusters.open(object.getSpec().pool());
    if (reconciliation.isEmpty()) {
      report(
          object,
          Finding.not(
              Reason.NoSuchCluster,
              "there is no pool " + object.getSpec().pool() + " — see `kubectl get kurvepools`"));
      return;
    }
    try (Engine engine = reconciliation.get().engine()) {
      VolumeId id =
          handle(object)
              .map(known -> inCluster(reconciliation.get(), known))
              .orElseGet(() -> provision(engine, object).id());
      Provisioned volume = Stages.await(engine.provisioning().provisioned(id));
      if (volume.volume().sizeBytes() < sizeBytes(object) && handle(object).isPresent()) {
        Stages.await(engine.volumes().resize(volume.volume().name(), sizeBytes(object)));
        volume = Stages.await(engine.provisioning().provisioned(id));
      }
      Mirrors.show(
          context,
          object,
          reconciliation.get().id(),
          volume,
          Mirrors.health(volume, Stages.await(engine.inspection().status())));
    } catch (KurveException e) {
      report(object, finding(e));
    }
  }

  /** Returns whether the object may go. */
  public boolean release(String name) {
    KurveVolume object = context.client().resources(KurveVolume.class).withName(name).get();
    if (object == null || object.getSpec().deletionPolicy() == KurveVolume.DeletionPolicy.Retain) {
      return true;
    }
    Optional<Reconciliation> reconciliation = clusters.open(object.getSpec().pool());
    if (reconciliation.isEmpty()) {
      return true;
    }
    try (Engine engine = reconciliation.get().engine()) {
      // It may have been made by a pass that died before it could say so: the request's id finds
      // it.
      VolumeId id =
          handle(object)
              .map(known -> inCluster(reconciliation.get(), known))
              .orElseGet(() -> provision(engine, object).id());
      List<String> bound =
          Teardown.boundVolumes(
              context.client(), new VolumeHandle(reconciliation.get().id(), id).toString()::equals);
      if (!bound.isEmpty()) {
        report(
            object,
            Finding.not(
                Reason.VolumesBound,
                "the volume is not deleted while it is bound as "
                    + bound.getFirst()
                    + " — delete that claim"));
        return false;
      }
      Stages.await(engine.volumes().delete(id, Optional.empty()));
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

  private static Volume provision(Engine engine, KurveVolume object) {
    boolean shared = object.getSpec().shared();
    return Stages.await(
        engine
            .provisioning()
            .provision(
                "kurvevolume/" + object.getMetadata().getUid(),
                new NewVolume(Owned.name(object), sizeBytes(object), shared ? 4096 : 512, shared),
                Optional.empty()));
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

  /** In a new cluster of the same name its number is another volume's. */
  private static VolumeId inCluster(Reconciliation reconciliation, VolumeHandle handle) {
    if (!handle.cluster().equals(reconciliation.id())) {
      throw new KurveException(
          ErrorCode.NOT_FOUND, "volume " + handle + " belonged to an earlier cluster", "");
    }
    return handle.volume();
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
            object.getStatus(), new KurveVolume.Status(null, null, null, null, List.of()));
    context
        .statuses()
        .write(
            object,
            KurveVolume.Status::conditions,
            Map.of(Condition.READY, finding),
            conditions ->
                new KurveVolume.Status(
                    last.handle(), last.size(), last.used(), last.attachedTo(), conditions));
  }
}
