package io.kurve.core;

/** Which release of Kurve this is. */
public final class Release {

  public static final String VERSION = "0.1.0";

  private Release() {}
}
