package io.kurve.cli.command;

import io.kurve.core.failure.ExitCode;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.ToIntFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * {@code kurve batch}, which only the kubectl plugin calls. Starting a JVM takes longer than any of
 * the plugin's questions.
 */
@Command(
    name = "batch",
    hidden = true,
    description = "Runs commands in one process, until one of them finds the cluster unavailable.",
    mixinStandardHelpOptions = true)
public final class BatchCommand implements Callable<Integer> {
  private final ToIntFunction<String[]> run;

  @Parameters(paramLabel = "COMMAND", arity = "1..*", description = "words that blanks separate")
  List<String> commands = List.of();

  /**
   * @param run runs one command, and returns its exit code
   */
  public BatchCommand(ToIntFunction<String[]> run) {
    this.run = run;
  }

  /** Each failed command prints its own error. The plugin takes exit code 2 for an older image. */
  @Override
  public Integer call() {
    for (String command : commands) {
      // Each further command would wait for the MDS in vain.
      if (run.applyAsInt(command.split(" ")) == ExitCode.UNAVAILABLE.number()) {
        return ExitCode.UNAVAILABLE.number();
      }
    }
    return ExitCode.OK.number();
  }
}
