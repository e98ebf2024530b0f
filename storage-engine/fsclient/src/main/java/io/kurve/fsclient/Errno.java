package io.kurve.fsclient;

import io.kurve.fsprotocol.v1.FileReply;

/** The error numbers of Linux that the client gives or tells apart. */
final class Errno {
  static final int ENOENT = 2;
  static final int EINTR = 4;
  static final int EIO = 5;
  static final int EAGAIN = 11;
  static final int EACCES = 13;
  static final int EEXIST = 17;
  static final int EXDEV = 18;
  static final int EFBIG = 27;
  static final int ENOSPC = 28;
  static final int EROFS = 30;
  static final int ENOSYS = 38;
  static final int ESTALE = 116;

  private Errno() {}

  static FileReply check(FileReply reply) {
    check(reply.getErrno());
    return reply;
  }

  static void check(int errno) {
    if (errno != 0) {
      throw new ErrnoException(errno);
    }
  }
}
