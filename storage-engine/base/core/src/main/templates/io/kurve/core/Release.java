package io.kurve.core;

/** Which release of Kurve this is. Maven fills in the version. */
public final class Release {

  public static final String VERSION = "${project.version}";

  private Release() {}
}
