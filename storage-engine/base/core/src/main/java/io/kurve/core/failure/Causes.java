package io.kurve.core.failure;

/** Reads the chain of an exception's causes. */
public final class Causes {

  private Causes() {}

  /** Libraries wrap the operating system's error in exceptions whose messages omit the reason. */
  public static Throwable innermost(Throwable thrown) {
    Throwable innermost = thrown;
    for (Throwable cause = thrown.getCause(); cause != null; cause = cause.getCause()) {
      innermost = cause;
    }
    return innermost;
  }
}
