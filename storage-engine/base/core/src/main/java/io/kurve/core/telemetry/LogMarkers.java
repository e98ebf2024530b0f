package io.kurve.core.telemetry;

/** The names of the SLF4J markers that a server's log knows. */
public final class LogMarkers {
  /**
   * Exempts a line from flood control. It is for lists that an administrator must see completely,
   * whose length does not depend on the load or on time.
   */
  public static final String ALWAYS = "kurve.always";

  private LogMarkers() {}
}
