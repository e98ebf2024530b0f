package io.kurve.core.option;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The options of one server. The word after an option is its value, whatever the word looks like.
 * There are no abbreviations, no {@code --name=value} and no {@code @file}.
 *
 * @param server the word after {@code kurve}
 * @param description the paragraphs of the help between the usage line and the options
 */
public record Syntax(
    String server, String description, List<Option<?>> options, Set<Leniency> leniencies) {

  /** Forms that some servers accept, because existing command lines may rely on them. */
  public enum Leniency {
    /** A repeated option replaces the earlier value, instead of being an error. */
    LAST_VALUE_WINS,
    /** {@code host a} means {@code --host a}. */
    DASHES_OPTIONAL
  }

  public Syntax {
    options = List.copyOf(options);
    leniencies = Set.copyOf(leniencies);
  }

  public Syntax(String server, String description, List<Option<?>> options) {
    this(server, description, options, Set.of());
  }

  /** Prints the help if {@code --help} is among the arguments, and returns whether it was. */
  @SuppressWarnings("SystemOut") // The help is for a person, not for the log.
  public boolean printHelpIfRequested(List<String> arguments) {
    boolean requested = arguments.contains("--help");
    if (requested) {
      System.out.print(help());
    }
    return requested;
  }

  public String help() {
    return HelpText.of(this);
  }

  /**
   * @throws KurveException INVALID_ARGUMENT, with every problem in one line
   */
  public CommandLine parse(List<String> arguments) {
    List<String> problems = new ArrayList<>();
    Map<String, String> given = new HashMap<>();
    Set<String> named = new HashSet<>();
    Deque<String> words = new ArrayDeque<>(arguments);
    while (!words.isEmpty()) {
      String word = words.remove();
      Option<?> option = optionNamed(word);
      if (option == null) {
        problems.add(unknown(word, words));
        continue;
      }
      if (!named.add(option.name()) && !leniencies.contains(Leniency.LAST_VALUE_WINS)) {
        problems.add(option.name() + " is given twice");
      }
      if (option.isFlag()) {
        given.put(option.name(), "");
      } else if (words.isEmpty()) {
        problems.add(option.name() + " has no value");
      } else {
        given.put(option.name(), words.remove());
      }
    }
    for (Option<?> option : options) {
      if (!option.appliesTo(named)) {
        continue;
      }
      String value = given.get(option.name());
      if (value != null) {
        validate(option, value, problems);
      } else if (option.isRequired(named) && !named.contains(option.name())) {
        problems.add(option.name() + " is missing");
      }
    }
    if (!problems.isEmpty()) {
      throw invalid(String.join("; ", problems));
    }
    return new CommandLine(given);
  }

  /** For a problem that the server finds itself, such as two options that exclude each other. */
  public KurveException invalid(String problem) {
    return new KurveException(
        ErrorCode.INVALID_ARGUMENT, problem, "see `kurve " + server + " --help`");
  }

  private @Nullable Option<?> optionNamed(String word) {
    boolean bare = leniencies.contains(Leniency.DASHES_OPTIONAL) && !word.startsWith("--");
    String name = bare ? "--" + word : word;
    for (Option<?> option : options) {
      if (option.name().equals(name)) {
        return option;
      }
    }
    return null;
  }

  /** Also skips what looks like the unknown option's value, so one typo is one problem. */
  private String unknown(String word, Deque<String> words) {
    int equals = word.indexOf('=');
    if (equals > 0 && optionNamed(word.substring(0, equals)) != null) {
      return "'" + word + "' needs a space instead of the '='";
    }
    if (word.startsWith("-") && !words.isEmpty() && !words.element().startsWith("--")) {
      words.remove();
    }
    return "unknown option '" + word + "'";
  }

  private static void validate(Option<?> option, String value, List<String> problems) {
    try {
      var _ = option.parser().apply(value);
    } catch (IllegalArgumentException e) {
      String quoted = "'" + value + "'";
      String cause = String.valueOf(e.getMessage());
      problems.add(
          option.name() + " " + (cause.startsWith(quoted) ? cause : quoted + ": " + cause));
    }
  }
}
