package io.kurve.metaserver.namespace;

import io.kurve.fsprotocol.v1.FileReply;

/** The errors of Linux with which the namespace answers. */
public enum Errno {
  EPERM(1),
  ENOENT(2),
  EIO(5),
  E2BIG(7),
  EAGAIN(11),
  EACCES(13),
  EEXIST(17),
  EXDEV(18),
  ENODEV(19),
  ENOTDIR(20),
  EISDIR(21),
  EINVAL(22),
  EFBIG(27),
  ENOSPC(28),
  EROFS(30),
  EMLINK(31),
  ERANGE(34),
  ENAMETOOLONG(36),
  ENOLCK(37),
  ENOSYS(38),
  ENOTEMPTY(39),
  ENODATA(61),
  EUSERS(87),
  EOPNOTSUPP(95),
  EALREADY(114),
  ESTALE(116);

  private final int number;

  Errno(int number) {
    this.number = number;
  }

  public FileReply.Builder reply() {
    return FileReply.newBuilder().setErrno(number);
  }

  boolean isIn(FileReply reply) {
    return reply.getErrno() == number;
  }

  /** Ends the operation with this error unless the condition holds. */
  void unless(boolean condition) {
    when(!condition);
  }

  void when(boolean condition) {
    if (condition) {
      throw refusal();
    }
  }

  Interruption refusal() {
    return new Interruption(new Interruption.Refused(this));
  }
}
