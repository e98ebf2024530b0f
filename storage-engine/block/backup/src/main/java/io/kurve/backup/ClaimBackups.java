package io.kurve.backup;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.BackupLabelKeys;
import io.kurve.core.unit.Moment;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Chooses the backup of each claim that a KurveSchedule has backed up (rules R1 and R3). The
 * backups of a group have one cluster, schedule, namespace and time, and a label with their number.
 */
public final class ClaimBackups {
  private ClaimBackups() {}

  /** A backup with a readable description. */
  public record Candidate(Backup backup, boolean isFileSystem) {
    private Description description() {
      return backup.description().orElseThrow();
    }

    String label(String key) {
      return description().labels().getOrDefault(key, "");
    }

    public String namespace() {
      return label(BackupLabelKeys.NAMESPACE);
    }

    public String claim() {
      return label(BackupLabelKeys.CLAIM);
    }

    public Description.Source source() {
      return description().source();
    }
  }

  public enum State {
    RESTORABLE,
    /** The claim is no member of its schedule's newest complete group. */
    SKIPPED,
    /** The claim has no complete backup, or none in a complete group. */
    INCOMPLETE
  }

  /**
   * @param backup present if the claim is restorable
   */
  public record Choice<B>(String namespace, String claim, State state, Optional<B> backup) {
    <R> Choice<R> map(Function<B, R> function) {
      return new Choice<>(namespace, claim, state, backup.map(function));
    }
  }

  /** Within a namespace, the members of a group are equal in this order. */
  private static final Comparator<BackupSummary> BY_GROUP =
      Comparator.comparing(BackupSummary::schedule).thenComparingLong(BackupSummary::takenMillis);

  /**
   * Chooses the backups that were really made last, by namespace and claim. For a time in the past
   * the dates decide, because a backup that is dated back may have been made after that time.
   *
   * @param all without those whose date is after {@code asOf}
   * @throws KurveException INVALID_ARGUMENT if a person must choose a cluster or a schedule
   */
  static List<Choice<BackupSummary>> choose(
      List<BackupSummary> all, Chronology chronology, Optional<Instant> asOf) {
    return choose(
        all,
        asOf.filter(chronology::hasPassed).isPresent()
            ? BackupSummary.BY_TIME
            : chronology.summaryOrder());
  }

  private static List<Choice<BackupSummary>> choose(
      List<BackupSummary> all, Comparator<BackupSummary> order) {
    List<Choice<BackupSummary>> choices = new ArrayList<>();
    by(all.stream().filter(BackupSummary::isOfClaim).toList(), BackupSummary::namespace)
        .forEach((namespace, backups) -> {
          requireOne(
              backups,
              one -> one.cluster().toString(),
              "namespace " + namespace + " has backups of several clusters",
              "choose one with --source-cluster ID, or with source.clusterId in a KurveRestore");
          List<BackupSummary> usable = usable(backups);
          Map<String, BackupSummary> ofClaims = newestBy(usable, BackupSummary::claim, order);
          Map<String, BackupSummary> ofSchedules = newestBy(usable, BackupSummary::schedule, order);
          by(backups, BackupSummary::claim)
              .forEach((claim, own) ->
                  choices.add(choose(own, Optional.ofNullable(ofClaims.get(claim)), ofSchedules)));
        });
    return choices;
  }

  /**
   * @param own all backups of one claim
   * @param newest the newest of them that is usable
   * @param ofSchedules the newest usable backup of each schedule in the claim's namespace
   */
  private static Choice<BackupSummary> choose(
      List<BackupSummary> own,
      Optional<BackupSummary> newest,
      Map<String, BackupSummary> ofSchedules) {
    String namespace = own.getFirst().namespace();
    String claim = own.getFirst().claim();
    if (own.stream().anyMatch(BackupSummary::isGrouped)) {
      requireOne(
          own,
          BackupSummary::schedule,
          "claim " + namespace + "/" + claim + " has backups of a grouping schedule and of another",
          "choose one with --label kurve.io/schedule=NAME, or with source.schedule in a KurveRestore");
    }
    BackupSummary last = ofSchedules.get(newest.orElse(own.getLast()).schedule());
    if (last != null
        && last.isGrouped()
        && newest.filter(one -> BY_GROUP.compare(one, last) == 0).isEmpty()) {
      return new Choice<>(namespace, claim, State.SKIPPED, Optional.empty());
    }
    return new Choice<>(
        namespace, claim, newest.isPresent() ? State.RESTORABLE : State.INCOMPLETE, newest);
  }

  /** The complete backups, without those whose group lacks a member. */
  private static List<BackupSummary> usable(List<BackupSummary> backups) {
    // Sorted, because a map of 300,000 groups would take more memory than their backups.
    List<BackupSummary> complete =
        backups.stream().filter(BackupSummary::isComplete).sorted(BY_GROUP).toList();
    List<BackupSummary> usable = new ArrayList<>();
    int start = 0;
    for (int end = 1; end <= complete.size(); end++) {
      if (end == complete.size() || BY_GROUP.compare(complete.get(start), complete.get(end)) != 0) {
        List<BackupSummary> members = complete.subList(start, end);
        String size = sizeOf(members);
        members.stream()
            .filter(one -> !one.isGrouped() || one.groupSize().equals(size))
            .forEach(usable::add);
        start = end;
      }
    }
    return usable;
  }

  /**
   * The backups of those groups that have a member without any record, and that are newer than
   * their schedule's usable backups.
   */
  static List<BackupSummary> inLackingGroups(List<BackupSummary> all, Chronology chronology) {
    Comparator<BackupSummary> order = chronology.summaryOrder();
    List<BackupSummary> lacking = new ArrayList<>();
    List<BackupSummary> grouped =
        all.stream().filter(one -> one.isOfClaim() && one.isGrouped()).toList();
    for (List<BackupSummary> backups : by(grouped, BackupSummary::namespace).values()) {
      Map<String, BackupSummary> newest = newestBy(usable(backups), BackupSummary::schedule, order);
      backups.stream()
          .filter(one -> {
            BackupSummary last = newest.get(one.schedule());
            return last == null
                || (BY_GROUP.compare(one, last) != 0 && order.compare(one, last) > 0);
          })
          .collect(Collectors.groupingBy(one -> List.of(one.schedule(), one.taken())))
          .values()
          .stream()
          .filter(members -> !members.getFirst().groupSize().equals(sizeOf(members)))
          .forEach(lacking::addAll);
    }
    return lacking;
  }

  private static String sizeOf(List<BackupSummary> members) {
    return String.valueOf(by(members, BackupSummary::claim).size());
  }

  static <K> Map<K, BackupSummary> newestBy(
      List<BackupSummary> backups,
      Function<BackupSummary, K> key,
      Comparator<BackupSummary> order) {
    return backups.stream().collect(Collectors.toMap(key, one -> one, BinaryOperator.maxBy(order)));
  }

  private static void requireOne(
      List<BackupSummary> backups,
      Function<BackupSummary, String> key,
      String problem,
      String remedy) {
    SortedMap<String, List<BackupSummary>> kinds = by(backups, key);
    if (kinds.size() > 1) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          kinds.entrySet().stream()
              .map(kind ->
                  "%s (newest %s)"
                      .formatted(
                          kind.getKey(),
                          Moment.toHuman(
                              Collections.max(kind.getValue(), BackupSummary.BY_TIME).taken())))
              .collect(Collectors.joining(", ", problem + ": ", "")),
          remedy);
    }
  }

  private static SortedMap<String, List<BackupSummary>> by(
      List<BackupSummary> backups, Function<BackupSummary, String> key) {
    return backups.stream().collect(Collectors.groupingBy(key, TreeMap::new, Collectors.toList()));
  }
}
