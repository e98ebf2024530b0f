package io.kurve.operator.backup;

import io.kurve.core.metadata.BackupLabelKeys;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/** A model of the site that makes the backups, with its schedule and its bucket. */
final class FirstSite {
  private static final int KEEP = 2;

  private record Volume(String name, boolean isShared, long sizeBytes) {}

  /** The namespaces whose schedule has groupByNamespace. */
  private final Set<String> grouped;

  private final SortedMap<ClaimName, Volume> claims = new TreeMap<>();
  private final List<FoundBackup> bucket = new ArrayList<>();

  /** Also has the groups that were pruned, or never completed. */
  private final Map<String, SortedMap<ClaimName, FoundBackup>> groups = new HashMap<>();

  private int clock;

  /** The ids of the backups that pruning passes over. */
  final Set<String> leases = new HashSet<>();

  boolean isBucketUp = true;

  FirstSite(Set<String> grouped) {
    this.grouped = grouped;
  }

  static ClaimName claimOf(FoundBackup backup) {
    return new ClaimName(
        backup.labels().getOrDefault(BackupLabelKeys.NAMESPACE, ""),
        backup.labels().getOrDefault(BackupLabelKeys.CLAIM, ""));
  }

  Set<ClaimName> claims() {
    return new TreeSet<>(claims.keySet());
  }

  /** Replaces a claim of that name. */
  void create(ClaimName claim, boolean isShared) {
    claims.put(claim, new Volume("pvc" + ++clock, isShared, 1L << 30));
  }

  void grow(ClaimName claim) {
    claims.computeIfPresent(
        claim, (_, old) -> new Volume(old.name(), old.isShared(), old.sizeBytes() + (1L << 30)));
  }

  /** What the claim's manifest requests. */
  long sizeOf(ClaimName claim) {
    return Optional.ofNullable(claims.get(claim)).map(Volume::sizeBytes).orElse(1L << 30);
  }

  void delete(ClaimName claim) {
    claims.remove(claim);
  }

  /** One run of the schedule. Returns the backups that it has pruned. */
  List<FoundBackup> backUp(String namespace, BooleanSupplier fails) {
    List<ClaimName> members =
        claims.keySet().stream().filter(claim -> claim.namespace().equals(namespace)).toList();
    clock++;
    List<FoundBackup> run = members.stream().map(claim -> backup(claim, members.size())).toList();
    run.forEach(
        one -> groups.computeIfAbsent(one.group(), _ -> new TreeMap<>()).put(claimOf(one), one));
    List<FoundBackup> made = run.stream().filter(_ -> isBucketUp && !fails.getAsBoolean()).toList();
    bucket.addAll(made);
    // Rule R2: an incomplete group prunes nothing.
    List<FoundBackup> pruned =
        made.stream()
            .filter(this::isUsable)
            .flatMap(newest ->
                bucket.reversed().stream()
                    .filter(one -> one.origin().equals(newest.origin()))
                    .skip(KEEP))
            .filter(one -> !leases.contains(one.id()))
            .toList();
    bucket.removeAll(pruned);
    return pruned;
  }

  private FoundBackup backup(ClaimName claim, int groupSize) {
    Volume volume = Objects.requireNonNull(claims.get(claim));
    Map<String, String> labels = new TreeMap<>();
    labels.put(BackupLabelKeys.NAMESPACE, claim.namespace());
    labels.put(BackupLabelKeys.CLAIM, claim.name());
    if (grouped.contains(claim.namespace())) {
      labels.put(BackupLabelKeys.GROUP_SIZE, String.valueOf(groupSize));
    }
    String name = volume.name() + "@" + clock;
    return new FoundBackup(
        name,
        name,
        "complete",
        null,
        null,
        Instant.ofEpochSecond(clock).toString(),
        volume.sizeBytes(),
        null,
        labels,
        volume.isShared() ? BackupKind.FILE_SYSTEM : BackupKind.VOLUME,
        "first");
  }

  /** Someone deletes a backup, whatever its leases. */
  void deleteNewestBackup(ClaimName claim) {
    backupsOf(claim).stream().skip(1).reduce((_, last) -> last).ifPresent(bucket::remove);
  }

  List<FoundBackup> backupsOf(ClaimName claim) {
    return bucket.stream().filter(one -> claimOf(one).equals(claim)).toList();
  }

  boolean has(String id) {
    return bucket.stream().anyMatch(one -> one.id().equals(id));
  }

  /** The backups that were snapshotted together with this one, including itself. */
  SortedMap<ClaimName, FoundBackup> groupOf(FoundBackup backup) {
    return groups.getOrDefault(backup.group(), new TreeMap<>());
  }

  private boolean isUsable(FoundBackup backup) {
    return groupOf(backup).values().stream().allMatch(member -> has(member.id()));
  }

  /** As {@code kurve backup claims} chooses. */
  List<ClaimSearch.Found> list() {
    List<FoundBackup> usable = bucket.stream().filter(this::isUsable).toList();
    return bucket.stream()
        .map(FirstSite::claimOf)
        .distinct()
        .sorted()
        .map(claim -> choose(claim, usable))
        .toList();
  }

  private ClaimSearch.Found choose(ClaimName claim, List<FoundBackup> usable) {
    Optional<FoundBackup> newest =
        usable.stream()
            .filter(one ->
                one.isGrouped()
                    ? claimOf(one).namespace().equals(claim.namespace())
                    : claimOf(one).equals(claim))
            .max(Comparator.comparing(FoundBackup::time));
    FoundBackup own = newest.map(one -> groupOf(one).get(claim)).orElse(null);
    String state = own != null ? "restorable" : newest.isPresent() ? "skipped" : "incomplete";
    return new ClaimSearch.Found(
        claim.namespace(), claim.name(), state, own != null && own.kind().isShared(), own);
  }
}
