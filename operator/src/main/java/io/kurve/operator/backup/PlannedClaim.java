package io.kurve.operator.backup;

import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kurve.operator.api.KurveRestore.ClaimEntry;
import io.kurve.operator.api.KurveRestore.Phase;
import io.kurve.operator.backup.PlannedState.Applied;
import io.kurve.operator.backup.PlannedState.Bound;
import io.kurve.operator.backup.PlannedState.Copying;
import io.kurve.operator.backup.PlannedState.Current;
import io.kurve.operator.backup.PlannedState.FirstCopy;
import io.kurve.operator.backup.PlannedState.LeftOut;
import io.kurve.operator.backup.PlannedState.NoBackup;
import io.kurve.operator.backup.PlannedState.Promoted;
import io.kurve.operator.backup.PlannedState.Promoting;
import io.kurve.operator.backup.PlannedState.Queued;
import io.kurve.operator.backup.PlannedState.Reserving;
import io.kurve.operator.backup.PlannedState.Skipped;
import io.kurve.operator.backup.PlannedState.Updating;
import java.time.Instant;
import java.util.Optional;

/**
 * One entry of a restore's {@code status.claims}. Only this class maps the stored fields to states.
 *
 * @param found when a search first listed the claim
 */
record PlannedClaim(ClaimName name, String found, PlannedState state) {

  static PlannedClaim of(ClaimEntry entry, RestoreMode mode, KubernetesSerialization json) {
    Optional<Applied> applied =
        Optional.ofNullable(entry.applied())
            .map(text -> new Applied(json.unmarshal(text, FoundBackup.class), entry.replaced()));
    return new PlannedClaim(
        new ClaimName(entry.namespace(), entry.name()),
        entry.found(),
        entry.wanted() == null
            ? withoutBackup(entry, applied)
            : withBackup(entry, mode, json.unmarshal(entry.wanted(), FoundBackup.class), applied));
  }

  private static PlannedState withoutBackup(ClaimEntry entry, Optional<Applied> applied) {
    return switch (entry.phase()) {
      case Skipped -> new Skipped(applied, entry.bindable());
      case Failed -> new NoBackup(entry.bindable());
      case Waiting, Restoring, Standby, Completed -> new Queued();
    };
  }

  private static PlannedState withBackup(
      ClaimEntry entry, RestoreMode mode, FoundBackup wanted, Optional<Applied> applied) {
    Optional<String> volume = Optional.ofNullable(entry.volume());
    if (entry.phase() == Phase.Completed) {
      return new Bound(wanted, volume);
    }
    if (!mode.isStandby()) {
      return entry.bindable() ? new Copying(wanted) : new Reserving(wanted);
    }
    PlannedState following = following(wanted, applied);
    if (mode instanceof RestoreMode.Promoting && following instanceof Current(FoundBackup backup)) {
      return entry.bindable() ? new Promoted(backup, volume) : new Promoting(backup, volume);
    }
    return following;
  }

  /** The state of a standby's claim that wants this backup. */
  static PlannedState following(FoundBackup wanted, Optional<Applied> applied) {
    return applied
        .<PlannedState>map(data ->
            data.backup().id().equals(wanted.id())
                ? new Current(data.backup())
                : new Updating(wanted, data))
        .orElse(new FirstCopy(wanted));
  }

  /**
   * @param childPhase is shown while the child works on a backup
   */
  ClaimEntry entry(RestoreMode mode, Phase childPhase, KubernetesSerialization json) {
    Optional<Applied> applied = state.applied().filter(_ -> mode.isStandby());
    return new ClaimEntry(
        name.namespace(),
        name.name(),
        switch (state) {
          case Queued _ -> Phase.Restoring;
          case Skipped _ -> Phase.Skipped;
          case NoBackup _ -> Phase.Failed;
          case Bound _ -> Phase.Completed;
          case Reserving _,
              Copying _,
              FirstCopy _,
              Updating _,
              Current _,
              Promoting _,
              Promoted _ ->
              childPhase;
        },
        (mode.isStandby() ? applied.map(Applied::backup) : state.wanted())
            .map(FoundBackup::taken)
            .orElse(null),
        found,
        state.wanted().map(json::asJson).orElse(null),
        applied.map(Applied::backup).map(json::asJson).orElse(null),
        applied.filter(Applied::isReplaced).isPresent(),
        state.volume().orElse(null),
        switch (state) {
          case Copying _, Promoted _, Bound _ -> true;
          case LeftOut left -> left.isGuarded();
          case Reserving _, Queued _, FirstCopy _, Updating _, Current _, Promoting _ -> false;
        });
  }

  PlannedClaim in(PlannedState next) {
    return new PlannedClaim(name, found, next);
  }

  Optional<FoundBackup> wanted() {
    return state.wanted();
  }

  Optional<FoundBackup> applied() {
    return state.applied().map(Applied::backup);
  }

  /** Whether the claim's data stays in the object store until the promotion. */
  boolean isShared() {
    return wanted().or(this::applied).filter(backup -> backup.kind().isShared()).isPresent();
  }

  /**
   * A standby keeps its newest point as the next base, and the point that a promotion needs (rule
   * R7).
   */
  boolean needsPoint(Instant point, Instant newest) {
    return point.equals(newest) || applied().map(FoundBackup::time).equals(Optional.of(point));
  }

  /**
   * @param target the claim's name in this cluster
   */
  RestoreTask task(ClaimName target) {
    return switch (state) {
      case Reserving one -> new RestoreTask.CreateClaim(one.backup());
      case Copying one -> new RestoreTask.Copy(one.backup());
      case FirstCopy one -> new RestoreTask.Follow(one.backup(), true);
      case Updating _, Current _ -> new RestoreTask.Follow(wanted().orElseThrow(), false);
      case Promoting _ -> new RestoreTask.AwaitPromotion(wanted().orElseThrow());
      case Promoted _ ->
          isShared()
              ? new RestoreTask.Copy(wanted().orElseThrow())
              : new RestoreTask.Bind(wanted().orElseThrow());
      case Bound _ -> new RestoreTask.Hold("claim " + target + " was restored");
      case LeftOut left when left.isGuarded() ->
          new RestoreTask.Hold(
              "claim %s is not restored — to let its application start empty, run %s"
                  .formatted(target, UserSteps.deleteClaim(target)));
      case Queued _, LeftOut _ ->
          new RestoreTask.Hold("claim " + target + " is in no complete group, and stays Pending");
    };
  }
}
