package io.kurve.core.option;

import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.HostAndPort;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * One option of a server: {@code --name VALUE}, or a flag without a value.
 *
 * @param name with its dashes
 * @param label what stands for the value in the help; empty for a flag
 * @param parser throws an {@link IllegalArgumentException} that says what is wrong with a value
 */
public record Option<T>(
    String name,
    String label,
    String help,
    Function<String, T> parser,
    Requirement requirement,
    Condition condition) {

  /** What happens when the option is omitted. */
  public sealed interface Requirement {
    record Omittable() implements Requirement {}

    record Required() implements Requirement {}

    /** Required unless the other option is given, and allowed together with it. */
    record RequiredWithout(String other) implements Requirement {}

    /** The default is written as a user would type it, so the help can show it. */
    record Default(String text) implements Requirement {}
  }

  /** When the option applies. An option that does not apply is neither required nor validated. */
  public sealed interface Condition {
    record Always() implements Condition {}

    record With(String other) implements Condition {}

    record Without(String other) implements Condition {}
  }

  public static <T> Option<T> of(
      String name, String label, String help, Function<String, T> parser) {
    return new Option<>(
        name, label, help, parser, new Requirement.Omittable(), new Condition.Always());
  }

  public static Option<String> flag(String name, String help) {
    return text(name, "", help);
  }

  public static Option<String> text(String name, String label, String help) {
    return of(name, label, help, Function.identity());
  }

  public static Option<Path> path(String name, String label, String help) {
    return of(name, label, help, Path::of);
  }

  public static Option<HostAndPort> address(String name, String help) {
    return of(name, "HOST:PORT", help, HostAndPort::parse);
  }

  public static Option<Integer> number(String name, String help) {
    return of(name, "N", help, text -> parseNumber(text, "not a whole number"));
  }

  /** A whole number from {@code least} to {@code most}, inclusive. */
  public static Option<Integer> number(String name, int least, int most, String help) {
    return of(
        name,
        "N",
        help,
        text -> {
          String problem = "not a number from " + least + " to " + most;
          int number = parseNumber(text, problem);
          if (number < least || number > most) {
            throw new IllegalArgumentException(problem);
          }
          return number;
        });
  }

  /** A port to listen on. */
  public static Option<Integer> port(String name, String help) {
    return number(name, 0, 65535, help + "; 0 picks a free port");
  }

  public static Option<ClusterId> clusterId() {
    return of("--cluster-id", "UUID", "the cluster's ID", Option::parseClusterId).required();
  }

  public static Option<List<HostAndPort>> mds() {
    return of(
            "--mds",
            "HOST:PORT[,...]",
            "the addresses of all MDS",
            text -> Arrays.stream(text.split(",", -1)).map(HostAndPort::parse).toList())
        .required();
  }

  public static Option<HostAndPort> metrics() {
    return address("--metrics", "the address of /metrics, /healthz and /readyz").required();
  }

  private static int parseNumber(String text, String problem) {
    try {
      return Integer.parseInt(text);
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException(problem, e);
    }
  }

  private static ClusterId parseClusterId(String text) {
    try {
      return ClusterId.parse(text);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("not a UUID", e);
    }
  }

  public Option<T> required() {
    return new Option<>(name, label, help, parser, new Requirement.Required(), condition);
  }

  public Option<T> requiredWithout(Option<?> other) {
    return new Option<>(
        name, label, help, parser, new Requirement.RequiredWithout(other.name), condition);
  }

  public Option<T> withDefault(String text) {
    return new Option<>(name, label, help, parser, new Requirement.Default(text), condition);
  }

  public Option<T> onlyWith(Option<?> other) {
    return new Option<>(name, label, help, parser, requirement, new Condition.With(other.name));
  }

  public Option<T> onlyWithout(Option<?> other) {
    return new Option<>(name, label, help, parser, requirement, new Condition.Without(other.name));
  }

  /** Refuses a blank value, which is usually a shell variable that was not set. */
  public Option<T> notBlank() {
    Function<String, T> checked =
        text -> {
          if (text.isBlank()) {
            throw new IllegalArgumentException("the value is empty");
          }
          return parser.apply(text);
        };
    return new Option<>(name, label, help, checked, requirement, condition);
  }

  boolean isFlag() {
    return label.isEmpty();
  }

  boolean isRequired(Set<String> given) {
    return requirement instanceof Requirement.Required
        || (requirement instanceof Requirement.RequiredWithout(String other)
            && !given.contains(other));
  }

  Optional<String> defaultText() {
    return requirement instanceof Requirement.Default(String text)
        ? Optional.of(text)
        : Optional.empty();
  }

  boolean appliesTo(Set<String> given) {
    if (condition instanceof Condition.With(String other)) {
      return given.contains(other);
    }
    return !(condition instanceof Condition.Without(String other) && given.contains(other));
  }
}
