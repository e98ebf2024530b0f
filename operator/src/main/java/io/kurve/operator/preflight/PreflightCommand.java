package io.kurve.operator.preflight;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.ExitCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.option.CommandLine;
import io.kurve.core.option.Option;
import io.kurve.core.option.Syntax;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns the plugin's arguments into its answer. Each line of the answer starts with its kind:
 *
 * <pre>
 *   out TEXT     for standard output
 *   err TEXT     for standard error
 *   exit NUMBER  the last line
 * </pre>
 */
final class PreflightCommand {
  private static final Logger LOG = LoggerFactory.getLogger(PreflightCommand.class);

  private enum Format {
    TEXT,
    JSON,
    YAML
  }

  private static final Option<Format> OUTPUT =
      Option.of("--output", "FORMAT", "text, json or yaml", PreflightCommand::format)
          .withDefault("text");
  private static final Option<Integer> TIMEOUT =
      Option.number("--timeout", 1, ProbePods.MAX_TIMEOUT_SECONDS, "seconds to wait for each node")
          .withDefault("120");
  private static final Syntax SYNTAX =
      new Syntax("preflight", "Checks the nodes.", List.of(OUTPUT, TIMEOUT));

  private PreflightCommand() {}

  private static Format format(String name) {
    return Stream.of(Format.values())
        .filter(format -> format.name().equalsIgnoreCase(name))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("not text, json or yaml"));
  }

  static String answer(List<String> arguments, Surveyor surveyor) throws InterruptedException {
    try {
      CommandLine line = SYNTAX.parse(arguments);
      Assessment assessment = Assessment.of(surveyor.survey(Duration.ofSeconds(line.get(TIMEOUT))));
      String report =
          switch (line.get(OUTPUT)) {
            case TEXT -> lines("out", TextReport.of(assessment));
            case JSON -> lines("out", JsonReport.of(assessment));
            case YAML ->
                lines("err", TextReport.problems(assessment))
                    + assessment
                        .manifest()
                        .map(yaml -> lines("out", yaml))
                        .orElseGet(() -> lines("err", TextReport.NO_PROPOSAL));
          };
      return report + "exit " + assessment.exit().number() + "\n";
    } catch (KurveException e) {
      return failure(
          e.code(),
          e.text(),
          e.code() == ErrorCode.INVALID_ARGUMENT ? "see `kubectl kurve --help`" : e.cure());
    } catch (RuntimeException e) {
      LOG.error("a preflight check failed", e);
      return failure(
          ErrorCode.INTERNAL, "the check failed: " + e, "report this bug, with the operator's log");
    }
  }

  /**
   * Has the lines code, text and cure instead of output. The plugin prints them like its own
   * errors.
   */
  static String failure(ErrorCode code, String text, String remedy) {
    return lines("code", code.name())
        + lines("text", text)
        + lines("cure", remedy)
        + "exit "
        + ExitCode.of(code).number()
        + "\n";
  }

  private static String lines(String kind, String text) {
    return text.lines().map(line -> kind + " " + line + "\n").collect(Collectors.joining());
  }
}
