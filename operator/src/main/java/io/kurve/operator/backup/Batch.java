package io.kurve.operator.backup;

import io.kurve.core.metadata.BatchTask;
import java.util.List;
import java.util.Optional;

/**
 * One process that has the small updates of several claims, as one pass finds it (ADR 225). Each
 * claim's work is a task.
 */
interface Batch {
  int MAX_TASKS = 50;

  enum TaskState {
    /** The batch may yet write for the task. */
    RUNNING,
    DONE,
    /** The task has failed, is too large, or has no line. Its claim needs a Job of its own. */
    GIVEN_UP
  }

  /** The ids of the tasks. */
  List<String> tasks();

  /** Whether no command runs any more, and none will start. */
  boolean isOver();

  /** The task's line. Empty also if the log cannot be read. */
  Optional<BatchTask.Result> result(String task);

  /** Why the process has not started, if that is so. */
  Optional<String> delay();

  /** Returns whether no command runs any more. */
  boolean stop();

  void delete();

  default TaskState stateOf(String task) {
    // First, so that the log of a batch that is over is complete.
    TaskState withoutLine = isOver() ? TaskState.GIVEN_UP : TaskState.RUNNING;
    return result(task)
        .map(line -> line.error() == null ? TaskState.DONE : TaskState.GIVEN_UP)
        .orElse(withoutLine);
  }
}
