package io.kurve.core;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/** A server's command line: {@code --name value} pairs, each name once. */
public final class CommandLine {

  private final String server;
  private final Map<String, String> given = new TreeMap<>();

  /**
   * @param server as it is called after {@code kurve}
   * @param known names, with their dashes
   * @throws KurveException INVALID_ARGUMENT, as all methods do
   */
  public CommandLine(String server, Set<String> known, List<String> arguments) {
    this.server = server;
    for (int i = 0; i < arguments.size(); i += 2) {
      String name = arguments.get(i);
      if (!known.contains(name)) {
        throw wrong("'" + name + "' is none of its options");
      }
      if (i + 1 == arguments.size()) {
        throw wrong(name + " has no value");
      }
      if (given.putIfAbsent(name, arguments.get(i + 1)) != null) {
        throw wrong(name + " is given twice");
      }
    }
  }

  public <T> T required(String name, Function<String, T> parse) {
    return optional(name, parse).orElseThrow(() -> wrong(name + " is missing"));
  }

  /**
   * @param parse says with an {@link IllegalArgumentException} what is wrong with a value
   */
  public <T> Optional<T> optional(String name, Function<String, T> parse) {
    try {
      return Optional.ofNullable(given.get(name)).map(parse);
    } catch (IllegalArgumentException e) {
      throw wrong(name + " '" + given.get(name) + "': " + e.getMessage());
    }
  }

  private KurveException wrong(String what) {
    return new KurveException(
        ErrorCode.INVALID_ARGUMENT, what, "see `kurve " + server + " --help`");
  }
}
