package io.kurve.core.metadata;

import java.util.Locale;

/** What the replicas of a copyset must not share. */
public enum FailureDomain {
  SERVER,
  /** A group of servers that can fail together, such as a rack or an availability zone. */
  ZONE;

  /**
   * @throws IllegalArgumentException unless the text is the {@link #label} of a failure domain
   */
  public static FailureDomain parse(String text) {
    return switch (text) {
      case "server" -> SERVER;
      case "zone" -> ZONE;
      default -> throw new IllegalArgumentException("neither server nor zone (a rack is a zone)");
    };
  }

  /** As in options and output. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
