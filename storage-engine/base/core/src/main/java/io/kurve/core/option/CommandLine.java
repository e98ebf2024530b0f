package io.kurve.core.option;

import java.util.Map;
import java.util.Optional;

/** The values of a command line that {@link Syntax#parse} has validated. */
public final class CommandLine {
  private final Map<String, String> given;

  CommandLine(Map<String, String> given) {
    this.given = Map.copyOf(given);
  }

  public boolean has(Option<?> option) {
    return given.containsKey(option.name());
  }

  /** The given value, or else the default. Empty when the option's condition does not hold. */
  public <T> Optional<T> find(Option<T> option) {
    if (!option.appliesTo(given.keySet())) {
      return Optional.empty();
    }
    String text = given.get(option.name());
    return (text == null ? option.defaultText() : Optional.of(text)).map(option.parser());
  }

  /** The value of an option that is required, has a default, or is known to be given. */
  public <T> T get(Option<T> option) {
    Optional<T> value = find(option);
    if (value.isEmpty()) {
      throw new IllegalStateException(option.name() + " is neither required nor has a default");
    }
    return value.get();
  }
}
