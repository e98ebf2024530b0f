package io.kurve.blockdev.fuse;

/**
 * Decides which descriptors are opened as appenders. An appender gets direct I/O, which cannot be
 * mapped shared before Linux 6.6. There, only write-only descriptors are appenders, since mmap(2)
 * refuses those anyway.
 */
record OpenFlags(boolean kernelMapsDirectFiles) {
  private static final int O_ACCMODE = 03;
  private static final int O_WRONLY = 01;
  private static final int O_APPEND = 02000;

  /**
   * Goes by the release, because a successor never sees the features that INIT offered.
   *
   * @param release as from {@code uname -r}
   */
  static OpenFlags ofKernel(String release) {
    String[] numbers = release.split("\\D", -1);
    int major = Integer.parseInt(numbers[0]);
    return new OpenFlags(major > 6 || (major == 6 && Integer.parseInt(numbers[1]) >= 6));
  }

  /** The flags to open a file with, given those of open(2). */
  int effective(int flags) {
    return kernelMapsDirectFiles || (flags & O_ACCMODE) == O_WRONLY ? flags : flags & ~O_APPEND;
  }
}
