package io.kurve.core.metadata;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The work of one claim in {@code kurve backup batch}, which the operator passes as JSON (ADR 225).
 *
 * @param commands the arguments of {@code kurve}. Each command runs only if those before it have
 *     succeeded.
 */
public record BatchTask(String id, List<List<String>> commands) {
  /** How the line with a {@link Result} begins. */
  public static final String RESULT_PREFIX = "{\"task\"";

  /**
   * The line that the batch prints once no command of the task runs any more.
   *
   * @param succeeded the number of commands that have succeeded
   * @param error why the next command has failed; null if all have succeeded
   * @param warnings of the first command
   */
  public record Result(String task, int succeeded, @Nullable String error, List<String> warnings) {}
}
