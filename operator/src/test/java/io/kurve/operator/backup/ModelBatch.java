package io.kurve.operator.backup;

import io.kurve.core.metadata.BatchTask;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** A model of a batch's Job. Its pod may go on for a while after it was told to stop. */
final class ModelBatch implements Batch {
  record Task(ClaimName claim, String volume, FoundBackup backup) {
    String id() {
      return StandbyBatches.taskId(volume, backup);
    }
  }

  private final List<String> ids;
  private final List<Task> unfinished;
  private final Consumer<ModelBatch> deletion;
  private final Map<String, BatchTask.Result> log = new HashMap<>();
  private boolean isStopping;

  ModelBatch(List<Task> tasks, Consumer<ModelBatch> deletion) {
    this.ids = tasks.stream().map(Task::id).toList();
    this.unfinished = new ArrayList<>(tasks);
    this.deletion = deletion;
  }

  /**
   * @param run returns whether the task succeeds
   */
  void advance(BooleanSupplier advances, Predicate<Task> run) {
    for (Task task : List.copyOf(unfinished)) {
      if (advances.getAsBoolean()) {
        boolean succeeds = run.test(task);
        log.put(
            task.id(),
            new BatchTask.Result(
                task.id(), succeeds ? 1 : 0, succeeds ? null : "it has failed", List.of()));
        unfinished.remove(task);
      }
    }
    if (isStopping && advances.getAsBoolean()) {
      die(true);
    }
  }

  void die(boolean losesLog) {
    unfinished.clear();
    if (losesLog) {
      log.clear();
    }
  }

  boolean mayWrite(String volume) {
    return unfinished.stream().anyMatch(task -> task.volume().equals(volume));
  }

  boolean isRunning() {
    return !isOver() && !isStopping;
  }

  @Override
  public List<String> tasks() {
    return ids;
  }

  @Override
  public boolean isOver() {
    return unfinished.isEmpty();
  }

  @Override
  public Optional<BatchTask.Result> result(String task) {
    return Optional.ofNullable(log.get(task));
  }

  @Override
  public Optional<String> delay() {
    return Optional.empty();
  }

  @Override
  public boolean stop() {
    isStopping = true;
    return isOver();
  }

  @Override
  public void delete() {
    deletion.accept(this);
  }
}
