package io.kurve.fsclient;

import io.kurve.core.failure.Errno;
import io.kurve.fsprotocol.v1.FileReply;

/** The POSIX error with which a file operation ends. It is an answer, so it has no stack trace. */
public final class ErrnoException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final int errno;

  public ErrnoException(int errno) {
    super("errno " + errno, null, false, false);
    this.errno = errno;
  }

  public ErrnoException(Errno errno) {
    this(errno.number());
  }

  /** Returns a successful reply, and throws the error of any other. */
  public static FileReply check(FileReply reply) {
    check(reply.getErrno());
    return reply;
  }

  public static void check(int errno) {
    if (errno != 0) {
      throw new ErrnoException(errno);
    }
  }

  /** Positive, with the values of Linux. */
  public int errno() {
    return errno;
  }
}
