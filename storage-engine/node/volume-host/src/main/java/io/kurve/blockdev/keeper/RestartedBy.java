package io.kurve.blockdev.keeper;

/** Who starts a volume host when the one before has ended. */
public enum RestartedBy {
  /** It is the keeper's child, and ends with the keeper's orderly stop. */
  KEEPER,
  /**
   * Keeper and host are started and stopped by somebody else, each on its own, in one namespace of
   * processes. Neither stops while the other is away and there are devices (rule 31).
   */
  SUPERVISOR;

  /**
   * @throws IllegalArgumentException when it is neither
   */
  public static RestartedBy parse(String text) {
    return switch (text) {
      case "keeper" -> KEEPER;
      case "supervisor" -> SUPERVISOR;
      default ->
          throw new IllegalArgumentException("'" + text + "' is neither keeper nor supervisor");
    };
  }
}
