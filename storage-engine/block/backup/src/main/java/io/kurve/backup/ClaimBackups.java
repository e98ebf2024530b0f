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
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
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

    String schedule() {
      return label(BackupLabelKeys.SCHEDULE);
    }

    boolean isOfClaim() {
      return !namespace().isEmpty() && !claim().isEmpty();
    }

    boolean isGrouped() {
      return !label(BackupLabelKeys.GROUP_SIZE).isEmpty();
    }

    private String group() {
      return schedule() + " " + source().taken();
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
  public record Choice(String namespace, String claim, State state, Optional<Candidate> backup) {}

  static final Comparator<Candidate> BY_TIME =
      Comparator.comparing((Candidate one) -> one.source().taken())
          .thenComparing(one -> one.backup().id());

  /**
   * Chooses the backups that were really made last, by namespace and claim. For a time in the past
   * the dates decide, because a backup that is dated back may have been made after that time.
   *
   * @param all without those whose date is after {@code asOf}
   * @throws KurveException INVALID_ARGUMENT if a person must choose a cluster or a schedule
   */
  public static List<Choice> choose(
      List<Candidate> all, Chronology chronology, Optional<Instant> asOf) {
    return choose(
        all,
        asOf.filter(chronology::hasPassed).isPresent()
            ? BY_TIME
            : Comparator.comparing(Candidate::backup, chronology.order()));
  }

  private static List<Choice> choose(List<Candidate> all, Comparator<Candidate> order) {
    List<Choice> choices = new ArrayList<>();
    by(all.stream().filter(Candidate::isOfClaim).toList(), Candidate::namespace)
        .forEach((namespace, backups) -> {
          requireOne(
              backups,
              one -> one.source().cluster().toString(),
              "namespace " + namespace + " has backups of several clusters",
              "choose one with --source-cluster ID, or with source.clusterId in a KurveRestore");
          List<Candidate> usable = usable(backups);
          by(backups, Candidate::claim)
              .forEach((claim, own) -> choices.add(choose(namespace, claim, own, usable, order)));
        });
    return choices;
  }

  private static Choice choose(
      String namespace,
      String claim,
      List<Candidate> own,
      List<Candidate> usable,
      Comparator<Candidate> order) {
    if (own.stream().anyMatch(Candidate::isGrouped)) {
      requireOne(
          own,
          Candidate::schedule,
          "claim " + namespace + "/" + claim + " has backups of a grouping schedule and of another",
          "choose one with --label kurve.io/schedule=NAME, or with source.schedule in a KurveRestore");
    }
    Optional<Candidate> newest =
        usable.stream().filter(one -> one.claim().equals(claim)).max(order);
    String schedule = newest.orElse(own.getLast()).schedule();
    Optional<String> group =
        usable.stream()
            .filter(one -> one.schedule().equals(schedule))
            .max(order)
            .filter(Candidate::isGrouped)
            .map(Candidate::group);
    if (group.isPresent() && !group.equals(newest.map(Candidate::group))) {
      return new Choice(namespace, claim, State.SKIPPED, Optional.empty());
    }
    return new Choice(
        namespace, claim, newest.isPresent() ? State.RESTORABLE : State.INCOMPLETE, newest);
  }

  /** The complete backups, without those whose group lacks a member. */
  private static List<Candidate> usable(List<Candidate> backups) {
    List<Candidate> usable = new ArrayList<>();
    by(
            backups.stream().filter(one -> one.backup().state() == Backup.State.COMPLETE).toList(),
            Candidate::group)
        .forEach((_, members) -> {
          String size = String.valueOf(by(members, Candidate::claim).size());
          members.stream()
              .filter(one -> !one.isGrouped() || one.label(BackupLabelKeys.GROUP_SIZE).equals(size))
              .forEach(usable::add);
        });
    return usable;
  }

  private static void requireOne(
      List<Candidate> backups, Function<Candidate, String> key, String problem, String remedy) {
    SortedMap<String, List<Candidate>> kinds = by(backups, key);
    if (kinds.size() > 1) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          kinds.entrySet().stream()
              .map(kind ->
                  "%s (newest %s)"
                      .formatted(
                          kind.getKey(),
                          Moment.toHuman(
                              Collections.max(kind.getValue(), BY_TIME).source().taken())))
              .collect(Collectors.joining(", ", problem + ": ", "")),
          remedy);
    }
  }

  private static SortedMap<String, List<Candidate>> by(
      List<Candidate> backups, Function<Candidate, String> key) {
    return backups.stream().collect(Collectors.groupingBy(key, TreeMap::new, Collectors.toList()));
  }
}
