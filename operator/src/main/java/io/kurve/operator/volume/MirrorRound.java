package io.kurve.operator.volume;

import io.kurve.core.security.MasterKeyName;
import io.kurve.operator.api.KurveVolume;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Quantities;
import io.kurve.operator.pool.PoolName;
import io.kurve.operator.reconcile.Reconciliation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * One round over the mirrors of one cluster. A change of one volume is written at once. The pool's
 * health and the used space change on all volumes together, and share a limited number of writes.
 */
final class MirrorRound {
  private static final int MAX_BULK_WRITES = 100;
  private static final Pattern NAME =
      Pattern.compile("[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*");

  private final Reconciliation reconciliation;
  private final VolumeSurvey survey;
  private final MirrorWrites writes;
  private final Map<String, KurveVolume> byName = new HashMap<>();

  /** The names that this round has given out. Block volumes come first. */
  private final Set<String> taken = new HashSet<>();

  /**
   * @param objects all KurveVolumes, from a cache. They must be read before the volumes, or a
   *     volume that is created in between would be taken for one that is gone.
   */
  MirrorRound(
      Reconciliation reconciliation,
      VolumeSurvey survey,
      MirrorWrites writes,
      List<KurveVolume> objects) {
    this.reconciliation = reconciliation;
    this.survey = survey;
    this.writes = writes;
    objects.forEach(object -> byName.put(Owned.name(object), object));
  }

  /**
   * @param cursor the name after which the bulk writes go on, so that busy volumes take turns
   * @return the cursor for the next round
   */
  String run(List<VolumeView> volumes, String cursor) {
    List<VolumeStatus> health = new ArrayList<>();
    List<VolumeStatus> used = new ArrayList<>();
    for (VolumeView volume : volumes) {
      String name = name(volume);
      taken.add(name);
      KurveVolume object = byName.get(name);
      // One that a user has made is kept by its own reconciler.
      if (object == null || isMirror(object)) {
        writes.attempt(
            name,
            () -> {
              VolumeStatus status =
                  status(object == null ? create(name, volume) : copy(object), volume);
              switch (status.change()) {
                case OWN -> status.write(reconciliation.context());
                case POOL_HEALTH -> health.add(status);
                case USED -> used.add(status);
                case NONE -> {}
              }
            });
      }
    }
    byName.forEach((name, object) -> {
      if (isMirror(object) && !taken.contains(name)) {
        writes.delete(object);
      }
    });
    String last = cursor;
    for (VolumeStatus status :
        Stream.concat(after(cursor, health), after(cursor, used)).limit(MAX_BULK_WRITES).toList()) {
      last = Owned.name(status.object());
      writes.attempt(last, () -> status.write(reconciliation.context()));
    }
    return last;
  }

  private static Stream<VolumeStatus> after(String cursor, List<VolumeStatus> statuses) {
    return statuses.stream()
        .sorted(
            Comparator.comparing(
                    (VolumeStatus status) -> Owned.name(status.object()).compareTo(cursor) <= 0)
                .thenComparing(status -> Owned.name(status.object())));
  }

  /** A write replaces the parts of its object, which must not happen to an object in the cache. */
  private static KurveVolume copy(KurveVolume cached) {
    KurveVolume copy = new KurveVolume();
    copy.setMetadata(cached.getMetadata());
    copy.setSpec(cached.getSpec());
    copy.setStatus(cached.getStatus());
    return copy;
  }

  private VolumeStatus status(KurveVolume mirror, VolumeView volume) {
    Optional<Finding> growth = Growth.follow(reconciliation.context(), mirror, volume.sizeBytes());
    return VolumeStatus.of(mirror, volume, survey)
        .withNotice(growth.or(() -> wishes(mirror, volume)));
  }

  /** Empty unless somebody has changed a mirror, and expects something of that. */
  private static Optional<Finding> wishes(KurveVolume mirror, VolumeView volume) {
    KurveVolume.Spec spec = mirror.getSpec();
    return spec.deletionPolicy() == KurveVolume.DeletionPolicy.Retain
            && Quantities.bytes(spec.size()) <= volume.sizeBytes()
        ? Optional.empty()
        : Optional.of(
            new Finding(
                true,
                Reason.OnlyShown,
                "this object only mirrors its volume, so changes to its spec have no effect — change the claim; if there is no claim, take the object over: kubectl label kurvevolume %s %s-"
                    .formatted(Owned.name(mirror), KurveVolume.MIRROR)));
  }

  private boolean isMirror(KurveVolume object) {
    return Owned.label(object, KurveVolume.MIRROR).equals(reconciliation.name());
  }

  /** Its own, unless Kubernetes takes no such name, or another pool or the other kind has it. */
  private String name(VolumeView volume) {
    KurveVolume other = byName.get(volume.name());
    boolean free =
        other == null
            || (PoolName.parse(other.getSpec().pool())
                    .equals(new PoolName(reconciliation.name(), volume.pool()))
                && canShow(other, volume.kind()));
    return free && !taken.contains(volume.name()) && NAME.matcher(volume.name()).matches()
        ? volume.name()
        : reconciliation.name() + "-volume-" + volume.id();
  }

  /** A user's new object asks for a block volume. */
  private boolean canShow(KurveVolume object, KurveVolume.Kind kind) {
    return Optional.ofNullable(object.getStatus())
        .map(KurveVolume.Status::kind)
        .map(kind::equals)
        .orElse(kind == KurveVolume.Kind.BlockVolume || isMirror(object));
  }

  private KurveVolume create(String name, VolumeView volume) {
    KurveVolume object = new KurveVolume();
    object.getMetadata().setName(name);
    object.getMetadata().setLabels(Map.of(KurveVolume.MIRROR, reconciliation.name()));
    object.setSpec(
        new KurveVolume.Spec(
            new PoolName(reconciliation.name(), volume.pool()).toString(),
            Quantities.of(Growth.arrivedBytes(reconciliation.client(), volume)),
            volume.shared(),
            KurveVolume.DeletionPolicy.Retain,
            volume.masterKey().map(MasterKeyName::value).orElse(null)));
    return reconciliation.client().resource(object).create();
  }
}
