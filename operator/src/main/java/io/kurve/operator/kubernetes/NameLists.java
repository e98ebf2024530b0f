package io.kurve.operator.kubernetes;

import java.util.List;

/** Names in a message. A condition's message is cut off, so a long list would hide the remedy. */
public final class NameLists {
  private static final int MAX_NAMES = 10;

  private NameLists() {}

  public static String of(List<String> names) {
    return of(names, MAX_NAMES);
  }

  /** Such as "a, b and 3 more". */
  public static String of(List<String> names, int max) {
    return names.size() <= max
        ? String.join(", ", names)
        : String.join(", ", names.subList(0, max)) + " and " + (names.size() - max) + " more";
  }
}
