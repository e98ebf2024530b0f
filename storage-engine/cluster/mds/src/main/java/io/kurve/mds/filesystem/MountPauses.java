package io.kurve.mds.filesystem;

import io.kurve.core.time.EventLoop;
import io.kurve.core.time.RandomSource;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;

/**
 * The file systems that admit no new mount, because a request is about to delete or replace them.
 * Nothing is stored: the requests end with the leader's term.
 */
final class MountPauses {
  private record Pause(long number, int requests) {}

  /** Lets a repeated request use the pause that a slow metaserver has yet to confirm. */
  private static final Duration LINGER = Duration.ofSeconds(2);

  private final EventLoop loop;
  private final RandomSource random;
  private final Map<Long, Pause> byFileSystem = new TreeMap<>();

  MountPauses(EventLoop loop, RandomSource random) {
    this.loop = loop;
    this.random = random;
  }

  void begin(long fileSystem) {
    // Random, so that a report from an earlier pause or term never matches.
    byFileSystem.compute(
        fileSystem,
        (_, pause) ->
            pause == null
                ? new Pause(1 + random.nextLong(Long.MAX_VALUE), 1)
                : new Pause(pause.number(), pause.requests() + 1));
  }

  void end(long fileSystem) {
    EventLoop.Timer _ = loop.schedule(LINGER, () -> release(fileSystem));
  }

  private void release(long fileSystem) {
    byFileSystem.computeIfPresent(
        fileSystem,
        (_, pause) ->
            pause.requests() == 1 ? null : new Pause(pause.number(), pause.requests() - 1));
  }

  /** Returns 0 while mounts are admitted. */
  long number(long fileSystem) {
    Pause pause = byFileSystem.get(fileSystem);
    return pause == null ? 0 : pause.number();
  }
}
