package io.kurve.backup;

import java.util.Arrays;

/** Finds data that needs neither an object nor a write. */
final class Zeros {
  private Zeros() {}

  /** Comparing the array with itself, shifted by one, uses vector instructions. */
  static boolean only(byte[] data) {
    return data[0] == 0 && Arrays.equals(data, 0, data.length - 1, data, 1, data.length);
  }
}
