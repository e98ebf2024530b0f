package io.kurve.blockdev.fuse;

import io.kurve.fsclient.FileOperations;

/**
 * Adapts open flags to the kernel. Before Linux 6.6 a direct handle cannot be mapped shared, so
 * readers need the kernel's pages. Appenders must then keep those pages current.
 */
record OpenFlags(boolean kernelMapsDirectFiles) {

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
    return kernelMapsDirectFiles ? flags : flags | FileOperations.NEEDS_PAGES;
  }
}
