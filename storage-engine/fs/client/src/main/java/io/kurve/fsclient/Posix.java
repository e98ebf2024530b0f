package io.kurve.fsclient;

import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.Make;

/** The meaning of Linux's open flags and file modes. */
public final class Posix {
  private static final int O_ACCMODE = 03;
  private static final int O_WRONLY = 01;
  private static final int O_EXCL = 0200;
  private static final int O_TRUNC = 01000;
  private static final int O_APPEND = 02000;
  // O_SYNC includes this bit.
  private static final int O_DSYNC = 010000;
  private static final int O_NOATIME = 01000000;
  private static final int S_IFMT = 0170000;
  private static final int S_IFREG = 0100000;
  private static final int S_IFDIR = 0040000;

  private Posix() {}

  public static boolean writes(int flags) {
    return (flags & O_ACCMODE) != 0;
  }

  public static boolean reads(int flags) {
    return (flags & O_ACCMODE) != O_WRONLY;
  }

  public static boolean appends(int flags) {
    return (flags & O_APPEND) != 0;
  }

  public static boolean updatesAccessTime(int flags) {
    return reads(flags) && (flags & O_NOATIME) == 0;
  }

  public static boolean syncs(int flags) {
    return (flags & O_DSYNC) != 0;
  }

  public static boolean isExclusive(int flags) {
    return (flags & O_EXCL) != 0;
  }

  public static boolean isRegular(Attributes file) {
    return (file.getMode() & S_IFMT) == S_IFREG;
  }

  public static boolean isDirectory(Attributes file) {
    return (file.getMode() & S_IFMT) == S_IFDIR;
  }

  /**
   * Whether a CREATE may simply open a file that exists. The caller's further groups and
   * capabilities are unknown here, so this says no where they or an ACL could matter.
   */
  public static boolean mayOpen(Attributes file, Make caller, int flags) {
    if (!isRegular(file) || ((flags & O_TRUNC) != 0 && file.getSize() > 0)) {
      return false;
    }
    int needed = ((flags & O_ACCMODE) == O_WRONLY ? 0 : 04) | (writes(flags) ? 02 : 0);
    int mode = file.getMode();
    int granted;
    if (caller.getUid() == file.getUid()) {
      granted = mode >> 6;
    } else if (file.getAclVersion() != 0) {
      return false;
    } else if (caller.getGid() == file.getGid()) {
      granted = mode >> 3;
    } else {
      granted = (mode >> 3) & mode;
    }
    return (granted & needed) == needed;
  }
}
