package io.kurve.cli.command;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kurve.cli.output.Console;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.ExitCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.BatchTask;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.ToIntBiFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code kurve backup batch}, which only the operator's Jobs call (ADR 225). Starting a JVM takes
 * longer than a small backup. {@code kurve fs backup batch} is the same command with the larger
 * heap of a file system's backup.
 */
@Command(
    name = "batch",
    hidden = true,
    description = "Runs the commands of claims in one process, and prints a line for each claim.",
    mixinStandardHelpOptions = true)
public final class BackupBatchCommand implements Callable<Integer> {
  private static final Duration SMALL_TASK_DEADLINE = Duration.ofMinutes(2);

  private final Console console;
  private final ToIntBiFunction<Console, String[]> run;

  @Option(
      names = "--small",
      description =
          "run several tasks at once, each with a deadline; print only their lines, and exit with 0")
  boolean areSmall;

  @Parameters(paramLabel = "TASK", arity = "1..*", description = "an id and commands, as JSON")
  List<String> given = List.of();

  /**
   * @param run runs one command with the given console, and returns its exit code
   */
  public BackupBatchCommand(Console console, ToIntBiFunction<Console, String[]> run) {
    this.console = console;
    this.run = run;
  }

  @Override
  public Integer call() {
    ObjectMapper json =
        new ObjectMapper().enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES);
    List<BatchTask> tasks = given.stream().map(text -> parse(json, text)).toList();
    BatchRunner runner = new BatchRunner(console, run);
    if (areSmall) {
      runner.runTogether(tasks, SMALL_TASK_DEADLINE);
      return ExitCode.OK.number();
    }
    return runner.runInTurn(tasks);
  }

  private static BatchTask parse(ObjectMapper json, String text) {
    try {
      return json.readValue(text, BatchTask.class);
    } catch (JsonProcessingException malformed) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "'" + text + "' is not a task",
          "give a JSON object with the keys id and commands",
          malformed);
    }
  }
}
