package io.kurve.fsclient;

/** The POSIX error with which a file operation ends. It is an answer, so it has no stack trace. */
public final class ErrnoException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final int errno;

  public ErrnoException(int errno) {
    super("errno " + errno, null, false, false);
    this.errno = errno;
  }

  /** Positive, with the values of Linux. */
  public int errno() {
    return errno;
  }
}
