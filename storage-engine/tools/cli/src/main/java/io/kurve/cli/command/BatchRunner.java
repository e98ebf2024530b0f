package io.kurve.cli.command;

import io.kurve.backup.SmallTransfer;
import io.kurve.cli.output.Console;
import io.kurve.core.failure.ExitCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.BatchTask;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.function.ToIntBiFunction;
import java.util.stream.Stream;

/**
 * Runs the tasks of {@link BackupBatchCommand}. A task that has not ended gets no line, so a line
 * tells the operator that another Job may work on the claim.
 *
 * @param run runs one command with the given console, and returns its exit code
 */
record BatchRunner(Console console, ToIntBiFunction<Console, String[]> run) {
  /** With these limits, a line fits into a container's termination message of 4 KiB. */
  private static final int MAX_TEXT_CHARACTERS = 700;

  private static final int MAX_WARNINGS = 4;

  private static final Executor THREADS = Thread.ofVirtual().name("batch")::start;

  private record Outcome(BatchTask.Result result, int exitCode) {}

  /** Shows the commands' output on standard error, and returns the last failure's exit code. */
  int runInTurn(List<BatchTask> tasks) {
    int exitCode = ExitCode.OK.number();
    for (BatchTask task : tasks) {
      Outcome outcome = perform(task, console.err());
      print(outcome);
      if (outcome.exitCode() != ExitCode.OK.number()) {
        exitCode = outcome.exitCode();
      }
    }
    return exitCode;
  }

  /** Tasks that have missed their deadline may still run afterwards, until the process exits. */
  void runTogether(List<BatchTask> tasks, Duration deadline) {
    Queue<BatchTask> waiting = new ConcurrentLinkedQueue<>(tasks);
    Stream.generate(() -> CompletableFuture.runAsync(() -> work(waiting, deadline), THREADS))
        .limit(SmallTransfer.MAX_AT_ONCE)
        .toList()
        .forEach(Stages::await);
  }

  /**
   * A worker ends with a task that is overdue, because that task keeps its memory. It also ends
   * with an outage, for which each further task would wait in vain.
   */
  private void work(Queue<BatchTask> waiting, Duration deadline) {
    // The commands' output would push the lines out of the part of the log that the operator reads.
    PrintStream discarded =
        new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8);
    for (BatchTask next = waiting.poll(); next != null; next = waiting.poll()) {
      BatchTask task = next;
      CompletableFuture<Outcome> running =
          CompletableFuture.supplyAsync(() -> perform(task, discarded), THREADS);
      if (!Stages.ends(running, deadline)) {
        console.progress("task " + task.id() + " has missed its deadline");
        return;
      }
      Outcome outcome = Stages.await(running);
      print(outcome);
      if (outcome.exitCode() == ExitCode.UNAVAILABLE.number()) {
        return;
      }
    }
  }

  private Outcome perform(BatchTask task, PrintStream output) {
    List<String> warnings = List.of();
    int succeeded = 0;
    for (List<String> command : task.commands()) {
      Console own = new Console(output, output);
      own.show(console.commands());
      int exitCode = run.applyAsInt(own, command.toArray(String[]::new));
      if (exitCode != ExitCode.OK.number()) {
        String error =
            own.lastFailure()
                .map(KurveException::oneLine)
                .map(own.commands()::in)
                .orElse("the command ended with status " + exitCode);
        return new Outcome(
            new BatchTask.Result(task.id(), succeeded, shorten(error), warnings), exitCode);
      }
      if (succeeded++ == 0) {
        warnings = own.warnings().stream().limit(MAX_WARNINGS).map(BatchRunner::shorten).toList();
      }
    }
    return new Outcome(
        new BatchTask.Result(task.id(), succeeded, null, warnings), ExitCode.OK.number());
  }

  private static String shorten(String text) {
    return text.length() <= MAX_TEXT_CHARACTERS
        ? text
        : text.substring(0, MAX_TEXT_CHARACTERS) + "...";
  }

  private void print(Outcome outcome) {
    console.result(/* asJson= */ true, outcome.result(), () -> "");
  }
}
