package io.kurve.fsclient;

import io.kurve.fsprotocol.v1.FileReply;

/** The error numbers of Linux that the client gives or tells apart. */
public final class Errno {
  public static final int ENOENT = 2;
  public static final int EINTR = 4;
  public static final int EIO = 5;
  public static final int EAGAIN = 11;
  public static final int EACCES = 13;
  public static final int EEXIST = 17;
  public static final int EXDEV = 18;
  public static final int EFBIG = 27;
  public static final int ENOSPC = 28;
  public static final int EROFS = 30;
  public static final int ENOSYS = 38;
  public static final int ESTALE = 116;

  private Errno() {}

  public static FileReply check(FileReply reply) {
    check(reply.getErrno());
    return reply;
  }

  public static void check(int errno) {
    if (errno != 0) {
      throw new ErrnoException(errno);
    }
  }
}
