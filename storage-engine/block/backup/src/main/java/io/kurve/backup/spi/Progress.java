package io.kurve.backup.spi;

/** Hears how far a transfer is, from several threads at once. Bytes are counted uncompressed. */
@FunctionalInterface
public interface Progress {
  /** Begins a count. A file system has one for each part. A resumed restore starts above zero. */
  default void started(long doneBytes, long totalBytes) {
    advanced(doneBytes, totalBytes);
  }

  /** The total of a backup grows with each merge. */
  void advanced(long doneBytes, long totalBytes);

  /** Hears of a problem that does not stop the transfer. */
  default void warn(String warning) {}
}
