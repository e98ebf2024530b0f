package io.kurve.operator.volume;

import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveVolume;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Quantities;
import io.kurve.operator.kubernetes.Statuses;
import io.kurve.operator.reconcile.OperatorContext;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The status that a KurveVolume is to have.
 *
 * @param ready its only condition
 */
record VolumeStatus(KurveVolume object, VolumeView volume, Finding ready) {

  /** How the status differs from the object's, by urgency. */
  enum Change {
    /** Something that concerns this volume alone. */
    OWN,
    POOL_HEALTH,
    USED,
    NONE
  }

  static VolumeStatus of(KurveVolume object, VolumeView volume, VolumeSurvey survey) {
    return new VolumeStatus(
        object, volume, survey.healthOf(volume.pool()).of(volume.trouble(), shown(object)));
  }

  /** A notice gives way to a condition that does not hold. */
  VolumeStatus withNotice(Optional<Finding> notice) {
    return new VolumeStatus(object, volume, notice.filter(_ -> ready.holds()).orElse(ready));
  }

  Change change() {
    KurveVolume.Status before = object.getStatus();
    if (before == null || !before.equals(status(before.used(), before.conditions()))) {
      return Change.OWN;
    }
    if (shown(object).filter(one -> Statuses.shows(object, one, ready)).isEmpty()) {
      return staysWithPool() ? Change.POOL_HEALTH : Change.OWN;
    }
    return Objects.equals(before.used(), used()) ? Change.NONE : Change.USED;
  }

  /** The pool's health gets no event here: the KurveCluster has one for all volumes. */
  void write(OperatorContext context) {
    if (ready.reason() == Reason.FileSystemFailed) {
      Claims.tellOnce(context, object, ready);
    }
    boolean quiet = staysWithPool();
    String used = used();
    List<Condition> news =
        context
            .statuses()
            .store(
                object,
                KurveVolume.Status::conditions,
                Map.of(Condition.READY, ready),
                conditions -> status(used, conditions));
    if (!quiet) {
      news.forEach(one -> context.statuses().tell(object, one.reason(), one.message()));
    }
  }

  /** Whether the volume has no trouble of its own, neither before nor now. */
  private boolean staysWithPool() {
    return PoolHealth.isOfPool(ready.reason(), ready.message())
        && shown(object).map(one -> PoolHealth.isOfPool(one.reason(), one.message())).orElse(true);
  }

  /** The last figure stays while there is no new one. */
  private @Nullable String used() {
    return volume
        .usedBytes()
        .map(Quantities::of)
        .or(() -> Optional.ofNullable(object.getStatus()).map(KurveVolume.Status::used))
        .orElse(null);
  }

  private KurveVolume.Status status(@Nullable String used, List<Condition> conditions) {
    return new KurveVolume.Status(
        volume.handle(),
        volume.kind(),
        Quantities.of(volume.sizeBytes()),
        used,
        volume.nodes().isEmpty() ? null : String.join(",", volume.nodes()),
        conditions);
  }

  private static Optional<Condition> shown(KurveVolume object) {
    return Optional.ofNullable(object.getStatus())
        .flatMap(status ->
            status.conditions().stream()
                .filter(one -> one.type().equals(Condition.READY))
                .findFirst());
  }
}
