package io.kurve.backup;

/** Hears how far a transfer is, from several threads at once. Bytes are counted uncompressed. */
@FunctionalInterface
public interface Progress {
  /** A resumed restore starts above zero. The total of a backup grows with each merge. */
  void advanced(long doneBytes, long totalBytes);

  /** Hears of a problem that does not stop the transfer. */
  default void warn(String warning) {}
}
