package io.kurve.playground;

import io.kurve.core.disk.OwnersFile;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** One command changes a playground at a time; the lock dies with the command. */
final class PlaygroundLock implements Closeable {
  private static final Duration POLL = Duration.ofMillis(5);

  private final FileChannel channel;

  private PlaygroundLock(FileChannel channel) {
    this.channel = channel;
  }

  /**
   * @throws KurveException IN_USE
   */
  static PlaygroundLock take(Layout layout) throws IOException {
    return take(layout.lockFile(), "is working on " + layout.directory(), Duration.ZERO);
  }

  /**
   * @param work what the one who has it does
   * @param timeout with him
   * @throws KurveException IN_USE
   */
  static PlaygroundLock take(Path file, String work, Duration timeout) throws IOException {
    FileChannel channel =
        OwnersFile.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    boolean locked = false;
    try {
      long end = System.nanoTime() + timeout.toNanos();
      locked = isLocked(channel);
      while (!locked && System.nanoTime() - end < 0) {
        LockSupport.parkNanos(POLL.toNanos());
        locked = isLocked(channel);
      }
    } finally {
      if (!locked) {
        channel.close();
      }
    }
    if (!locked) {
      throw new KurveException(
          ErrorCode.IN_USE,
          "another playground command " + work,
          "wait until that command has finished");
    }
    return new PlaygroundLock(channel);
  }

  private static boolean isLocked(FileChannel channel) throws IOException {
    try {
      return channel.tryLock() != null;
    } catch (OverlappingFileLockException sameProcess) {
      return false;
    }
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
