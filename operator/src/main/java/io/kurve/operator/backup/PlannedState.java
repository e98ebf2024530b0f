package io.kurve.operator.backup;

import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * The state of one claim in a restore of namespaces (ADR 221). A group is the set of claims that
 * were snapshotted together, and its members change state together.
 *
 * <pre>
 *   a restore:  Reserving ─► Copying ──────────────────────────────────► Bound
 *
 *   a standby:  Queued ─► FirstCopy ─► Current ─► Promoting ─► Promoted ─► Bound
 *                 ▲                     ▼   ▲        ▲
 *         its child is deleted         Updating ─────┘ returns to the applied backup
 * </pre>
 *
 * A claim that is not Bound can be left out: as Skipped, or as NoBackup, which waits for the user.
 */
sealed interface PlannedState {
  /**
   * The backup of the last group that all its members have applied to the standby.
   *
   * @param isReplaced whether the standby has since applied a newer group without this claim
   */
  record Applied(FoundBackup backup, boolean isReplaced) {
    Applied map(UnaryOperator<FoundBackup> change) {
      return new Applied(change.apply(backup), isReplaced);
    }
  }

  /** The restore creates the claim, and waits until all claims of the group exist. */
  record Reserving(FoundBackup backup) implements PlannedState {}

  record Copying(FoundBackup backup) implements PlannedState {}

  /** The standby knows the claim, and has not chosen a backup for it. */
  record Queued() implements PlannedState {}

  record FirstCopy(FoundBackup backup) implements PlannedState {}

  record Updating(FoundBackup backup, Applied data) implements PlannedState {}

  record Current(FoundBackup backup) implements PlannedState {}

  /**
   * @param volume the block volume, which from now on outlives the claim's child
   */
  record Promoting(FoundBackup backup, Optional<String> volume) implements PlannedState {}

  /** The claim may be bound. A shared claim is copied first. */
  record Promoted(FoundBackup backup, Optional<String> volume) implements PlannedState {}

  record Bound(FoundBackup backup, Optional<String> volume) implements PlannedState {}

  /** The restore will not bind the claim. */
  sealed interface LeftOut extends PlannedState {
    /**
     * Whether the restore has seen a Pending claim that keeps the application from starting. From
     * then on, deleting that claim is the user's choice of an empty volume.
     */
    boolean isGuarded();
  }

  /** The claim has left its group, or the user has given it up. */
  record Skipped(Optional<Applied> data, boolean isGuarded) implements LeftOut {}

  /** The claim has no complete backup, or the promotion came before its data. */
  record NoBackup(boolean isGuarded) implements LeftOut {}

  /** The backup that the claim's child works on. */
  default Optional<FoundBackup> wanted() {
    return switch (this) {
      case Reserving(FoundBackup backup) -> Optional.of(backup);
      case Copying(FoundBackup backup) -> Optional.of(backup);
      case FirstCopy(FoundBackup backup) -> Optional.of(backup);
      case Updating(FoundBackup backup, _) -> Optional.of(backup);
      case Current _, Promoting _, Promoted _, Bound _ ->
          applied().map(data -> data.backup().withMissing(false));
      case Queued _, LeftOut _ -> Optional.empty();
    };
  }

  default Optional<Applied> applied() {
    return switch (this) {
      case Updating(_, Applied data) -> Optional.of(data);
      case Skipped(Optional<Applied> data, _) -> data;
      case Current(FoundBackup backup) -> Optional.of(new Applied(backup, false));
      case Promoting(FoundBackup backup, _) -> Optional.of(new Applied(backup, false));
      case Promoted(FoundBackup backup, _) -> Optional.of(new Applied(backup, false));
      case Bound(FoundBackup backup, _) -> Optional.of(new Applied(backup, false));
      case Reserving _, Copying _, Queued _, FirstCopy _, NoBackup _ -> Optional.empty();
    };
  }

  /** The block volume that the stored status keeps alive. */
  default Optional<String> volume() {
    return Optional.empty();
  }

  /** Whether a standby has yet to apply the wanted backup to the claim's group. */
  default boolean isBehind() {
    return this instanceof FirstCopy || this instanceof Updating;
  }

  /** Whether a standby expects data for the claim, and has none. */
  default boolean lacksData() {
    return this instanceof Queued || this instanceof FirstCopy || this instanceof NoBackup;
  }

  /** The same state, with a change to the records of its backups. */
  default PlannedState map(UnaryOperator<FoundBackup> change) {
    return switch (this) {
      case Reserving one -> new Reserving(change.apply(one.backup()));
      case Copying one -> new Copying(change.apply(one.backup()));
      case FirstCopy one -> new FirstCopy(change.apply(one.backup()));
      case Updating one -> new Updating(change.apply(one.backup()), one.data().map(change));
      case Current one -> new Current(change.apply(one.backup()));
      case Promoting one -> new Promoting(change.apply(one.backup()), one.volume());
      case Promoted one -> new Promoted(change.apply(one.backup()), one.volume());
      case Bound one -> new Bound(change.apply(one.backup()), one.volume());
      case Skipped one -> new Skipped(one.data().map(data -> data.map(change)), one.isGuarded());
      case Queued _, NoBackup _ -> this;
    };
  }
}
