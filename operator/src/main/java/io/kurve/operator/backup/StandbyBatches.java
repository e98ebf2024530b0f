package io.kurve.operator.backup;

import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The batches that update standbys, as one pass over all restores finds them (ADR 225). A volume
 * has one writer at a time, which is either a task of a batch or a Job of its own (ADR 212).
 */
final class StandbyBatches {
  /** What a claim does about a backup that it has not applied, while no Job of its own runs. */
  enum Step {
    /** A batch may still write to the volume. */
    WAIT,
    REPORT_APPLIED,
    JOIN_BATCH,
    START_OWN_JOB
  }

  private final List<Batch> batches;

  /** The batches with an outcome that a claim has not yet recorded in its status or by a Job. */
  private final Set<Batch> needed = new HashSet<>();

  StandbyBatches(List<? extends Batch> batches) {
    this.batches = List.copyOf(batches);
  }

  static String taskId(String volume, FoundBackup backup) {
    return volume + "/" + backup.id();
  }

  private static Optional<String> taskOf(Batch batch, String volume) {
    return batch.tasks().stream().filter(task -> task.startsWith(volume + "/")).findFirst();
  }

  /**
   * @param mayJoin whether a batch may apply the backup
   */
  Step next(String volume, FoundBackup backup, boolean mayJoin) {
    if (writerOf(volume).isPresent()) {
      return Step.WAIT;
    }
    if (!mayJoin) {
      return Step.START_OWN_JOB;
    }
    String task = taskId(volume, backup);
    Optional<Batch> tried = batches.stream().filter(one -> one.tasks().contains(task)).findFirst();
    tried.ifPresent(needed::add);
    return tried
        .map(batch ->
            batch.stateOf(task) == Batch.TaskState.DONE ? Step.REPORT_APPLIED : Step.START_OWN_JOB)
        .orElse(Step.JOIN_BATCH);
  }

  Optional<Batch> writerOf(String volume) {
    return batches.stream()
        .filter(batch ->
            taskOf(batch, volume)
                .filter(task -> batch.stateOf(task) == Batch.TaskState.RUNNING)
                .isPresent())
        .findFirst();
  }

  /** Returns whether no batch writes to the volume any more. */
  boolean stop(String volume) {
    return !batches.stream()
        .filter(batch -> taskOf(batch, volume).isPresent())
        .map(Batch::stop)
        .toList()
        .contains(false);
  }

  /** Call this at the end of the pass. */
  void deleteSpent() {
    batches.stream()
        .filter(batch -> !needed.contains(batch) && batch.isOver())
        .forEach(Batch::delete);
  }
}
