package io.kurve.core.security;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.util.regex.Pattern;

/** The name of a master key. It has no dot, because it begins the names of the key's files. */
public record MasterKeyName(String value) implements Comparable<MasterKeyName> {
  private static final Pattern VALID = Pattern.compile("[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?");
  private static final String RULE =
      "use 1 to 63 lower-case letters, digits and hyphens, with no hyphen at either end";

  public MasterKeyName {
    if (!isValid(value)) {
      throw new IllegalArgumentException("invalid name of a master key: " + RULE);
    }
  }

  /**
   * Parses a user's input. The error does not repeat the text, which may be a key by mistake.
   *
   * @throws KurveException INVALID_ARGUMENT
   */
  public static MasterKeyName parse(String text) {
    if (!isValid(text)) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT, "the name of the master key is invalid", RULE);
    }
    return new MasterKeyName(text);
  }

  static boolean isValid(String text) {
    return VALID.matcher(text).matches();
  }

  @Override
  public int compareTo(MasterKeyName other) {
    return value.compareTo(other.value);
  }

  @Override
  public String toString() {
    return value;
  }
}
