package io.kurve.core.option;

import io.kurve.core.option.Option.Condition;
import io.kurve.core.option.Option.Requirement;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Lays out a server's {@code --help} from the declarations of its options. */
final class HelpText {
  private static final int WIDTH = 100;
  private static final int USAGE_INDENT = 9;
  private static final int HELP_COLUMN = 26;

  private HelpText() {}

  static String of(Syntax syntax) {
    StringBuilder text = new StringBuilder();
    text.append(wrap("Usage: kurve " + syntax.server(), usage(syntax), USAGE_INDENT));
    text.append('\n').append(syntax.description()).append("\nOptions:\n");
    for (Option<?> option : syntax.options()) {
      String start = "  " + form(option) + " ";
      if (start.length() >= HELP_COLUMN) {
        text.append(start.stripTrailing()).append('\n');
        start = "";
      }
      start += " ".repeat(HELP_COLUMN - 1 - start.length());
      List<String> words = new ArrayList<>(List.of(option.help().split(" ")));
      words.addAll(note(option));
      text.append(wrap(start, words, HELP_COLUMN));
    }
    return text.toString();
  }

  private static List<String> usage(Syntax syntax) {
    List<String> parts = new ArrayList<>();
    for (Option<?> option : syntax.options()) {
      if (option.isRequired(Set.of()) && option.condition() instanceof Condition.Always) {
        parts.add(withAlternative(option, syntax));
      }
    }
    if (parts.size() < syntax.options().size()) {
      parts.add("[options]");
    }
    return parts;
  }

  private static String form(Option<?> option) {
    return (option.name() + " " + option.label()).strip();
  }

  /** Such as "(required with --node)"; empty when there is nothing to note. */
  private static List<String> note(Option<?> option) {
    String when =
        switch (option.condition()) {
          case Condition.Always _ -> "";
          case Condition.With(String other) -> "with " + other;
          case Condition.Without(String other) -> "without " + other;
        };
    String note =
        switch (option.requirement()) {
          case Requirement.Omittable _ -> when;
          case Requirement.Required _ -> ("required " + when).strip();
          case Requirement.RequiredWithout(String other) -> "required without " + other;
          case Requirement.Default(String value) ->
              (when.isEmpty() ? "" : when + "; ") + "default: " + value;
        };
    return note.isEmpty() ? List.of() : List.of("(" + note + ")");
  }

  /** Appends the parts to the start, separated by spaces, and breaks lines only between parts. */
  private static String wrap(String start, List<String> parts, int indent) {
    StringBuilder lines = new StringBuilder();
    StringBuilder line = new StringBuilder(start);
    for (String part : parts) {
      if (line.length() + 1 + part.length() > WIDTH) {
        lines.append(line).append('\n');
        line = new StringBuilder(" ".repeat(indent - 1));
      }
      line.append(' ').append(part);
    }
    return lines.append(line).append('\n').toString();
  }

  private static String withAlternative(Option<?> required, Syntax syntax) {
    return syntax.options().stream()
        .filter(other ->
            required.requirement().equals(new Option.Requirement.RequiredWithout(other.name())))
        .findFirst()
        .map(other -> "(" + form(other) + " | " + form(required) + ")")
        .orElse(form(required));
  }
}
