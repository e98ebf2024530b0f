package io.kurve.operator.backup;

import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.api.KurveRestore.Phase;
import java.time.Instant;
import java.util.Optional;

/** One entry of a restore's {@code status.claims}, while a pass changes it. */
final class PlannedClaim {
  final String namespace;
  final String name;
  private final String found;
  Phase phase = Phase.Restoring;

  /** Empty if the claim is skipped, or has no complete backup. */
  Optional<FoundBackup> wanted = Optional.empty();

  /** Of a standby: the backup of the last group that all its members have applied. */
  Optional<FoundBackup> applied = Optional.empty();

  /** Stored, because the claims of the newer group can leave the plan again. */
  boolean replaced;

  /** Present from the promotion on, when the volume must outlive its child. */
  Optional<String> volume = Optional.empty();

  /** No other claim has the name of a member. A standby's block volumes are also promoted. */
  boolean bindable;

  PlannedClaim(String namespace, String name, String found) {
    this.namespace = namespace;
    this.name = name;
    this.found = found;
  }

  PlannedClaim(KurveRestore.ClaimEntry entry, KubernetesSerialization json) {
    this(entry.namespace(), entry.name(), entry.found());
    phase = entry.phase();
    wanted =
        Optional.ofNullable(entry.wanted()).map(text -> json.unmarshal(text, FoundBackup.class));
    applied =
        Optional.ofNullable(entry.applied()).map(text -> json.unmarshal(text, FoundBackup.class));
    replaced = entry.replaced();
    volume = Optional.ofNullable(entry.volume());
    bindable = entry.bindable();
  }

  KurveRestore.ClaimEntry entry(KubernetesSerialization json, boolean isStandby) {
    return new KurveRestore.ClaimEntry(
        namespace,
        name,
        phase,
        (isStandby ? applied : wanted).map(FoundBackup::taken).orElse(null),
        found,
        wanted.map(json::asJson).orElse(null),
        applied.map(json::asJson).orElse(null),
        replaced,
        volume.orElse(null),
        bindable);
  }

  ClaimName id() {
    return new ClaimName(namespace, name);
  }

  String title() {
    return namespace + "/" + name;
  }

  boolean is(ClaimSearch.Found listed) {
    return namespace.equals(listed.namespace()) && name.equals(listed.name());
  }

  /** The claim has left its group. Its data stays. */
  void skip() {
    wanted = Optional.empty();
    phase = Phase.Skipped;
  }

  void recordApplied() {
    applied = wanted;
    replaced = false;
  }

  boolean isBehind() {
    return wanted.isPresent() && !wanted.equals(applied);
  }

  /**
   * A standby keeps its newest point as the next base, and the point that a promotion needs (rule
   * R7).
   */
  boolean needsPoint(Instant point, Instant newest) {
    return point.equals(newest) || applied.map(FoundBackup::time).equals(Optional.of(point));
  }

  RestoreTask task(boolean isStandby, boolean isPromoting) {
    if (wanted.isEmpty()) {
      return new RestoreTask.Hold(
          "claim " + title() + " is in no complete group, and stays Pending");
    }
    FoundBackup backup = wanted.get();
    if (!isStandby) {
      return bindable ? new RestoreTask.Copy(backup) : new RestoreTask.CreateClaim(backup);
    }
    if (!isPromoting || isBehind()) {
      return new RestoreTask.Follow(backup, applied.isEmpty());
    }
    if (!bindable) {
      return new RestoreTask.AwaitPromotion(backup);
    }
    return backup.kind().isShared() ? new RestoreTask.Copy(backup) : new RestoreTask.Bind(backup);
  }
}
