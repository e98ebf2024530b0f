package io.kurve.metaserver.namespace;

import io.kurve.core.failure.Errno;
import io.kurve.fsprotocol.v1.FileReply;

/** Ends an operation of the namespace with a POSIX error. */
public final class Refusals {
  private Refusals() {}

  public static FileReply.Builder reply(Errno errno) {
    return FileReply.newBuilder().setErrno(errno.number());
  }

  static void unless(Errno errno, boolean condition) {
    when(errno, !condition);
  }

  static void when(Errno errno, boolean condition) {
    if (condition) {
      throw of(errno);
    }
  }

  static Interruption of(Errno errno) {
    return new Interruption(new Interruption.Refused(errno));
  }
}
