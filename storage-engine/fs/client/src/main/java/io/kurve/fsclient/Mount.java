package io.kurve.fsclient;

import io.kurve.fsprotocol.MountKeys;
import java.util.Optional;
import java.util.function.LongConsumer;

/** One session with a file system, and its part of the disk cache. */
public interface Mount {
  FileOperations files();

  MountSettings settings();

  /** Present if the file system is encrypted. A successor needs them to resume the mount. */
  Optional<MountKeys> keys();

  /** Never blocks. */
  MountStatus status();

  /**
   * Fetches a file, or all files below a directory, into the read cache.
   *
   * @param path relative to the file system's root; symbolic links are not followed
   * @param progress gets the length of each cached slice, on any thread
   * @throws ErrnoException if the path does not exist, or a slice cannot be read
   */
  void warm(String path, LongConsumer progress);

  /**
   * Stops at once, and leaves the session and the folder to {@link Mounts#resume}. Calls that wait
   * fail with {@link SuspendedException}.
   */
  void suspend();

  /**
   * After the unmount: commits all pending data, closes the session and deletes the mount's folder.
   * Waits for the metaserver and the store without limit, until {@link #abort}. The pending data of
   * a fenced mount goes to {@code lost/}.
   */
  void close();

  /**
   * For a forced unmount: all calls fail with EIO, and pending data goes to {@code lost/}. Asks the
   * metaserver to close the session, but waits only briefly for that.
   */
  void abort();
}
