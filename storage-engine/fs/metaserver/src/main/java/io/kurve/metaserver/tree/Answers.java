package io.kurve.metaserver.tree;

import io.kurve.core.time.EventLoop;
import io.kurve.metaserver.volume.LoopVolume;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Holds each answer back until all that its operation could see is durable (F1), and until no
 * successor can be serving (F4). An early answer waits only for the latter.
 *
 * <p>I/O that succeeds proves that the volume was not fenced when the I/O began. That proof is a
 * lease of one second, and a successor waits twice as long. Journal writes renew the lease. Without
 * them, a read of the first superblock does, which is always mapped and so always reaches a
 * copyset. A follower may serve that read, so the volume counts as fenced only after the MDS has
 * waited for local reads to end (D29). The successor's wait must follow that one, not overlap it.
 */
final class Answers {
  static final Duration LEASE = Duration.ofSeconds(1);
  static final Duration SUCCESSOR_WAIT = LEASE.multipliedBy(2);

  private final EventLoop loop;
  private final LoopVolume volume;
  private final Lifetime lifetime;
  private final Deque<Held> held = new ArrayDeque<>();
  private final Deque<Runnable> early = new ArrayDeque<>();
  private long durablePosition = -1;
  private long provenNanos;
  private boolean probing;

  private record Held(long position, Runnable answer) {}

  Answers(EventLoop loop, LoopVolume volume, Lifetime lifetime) {
    this.loop = loop;
    this.volume = volume;
    this.lifetime = lifetime;
    this.provenNanos = loop.nanoTime() - LEASE.toNanos();
    lifetime.atEnd(held::clear);
    lifetime.atEnd(early::clear);
  }

  /** Answers are given in the order in which they are added. */
  void add(long position, Runnable answer) {
    held.add(new Held(position, answer));
    release();
  }

  void addEarly(Runnable answer) {
    early.add(answer);
    release();
  }

  void durable(long position, long writeBegunNanos) {
    durablePosition = position;
    proven(writeBegunNanos);
  }

  private void proven(long begunNanos) {
    if (begunNanos - provenNanos > 0) {
      provenNanos = begunNanos;
    }
    release();
  }

  private void release() {
    while (!early.isEmpty() || hasDurableAnswer()) {
      // The clock is read for each answer, since the process may be paused between two.
      long ageNanos = loop.nanoTime() - provenNanos;
      if (ageNanos >= LEASE.toNanos() / 2) {
        probe();
      }
      if (ageNanos >= LEASE.toNanos()) {
        return;
      }
      Runnable next = early.isEmpty() ? held.remove().answer() : early.remove();
      next.run();
    }
  }

  private boolean hasDurableAnswer() {
    return !held.isEmpty() && held.getFirst().position() <= durablePosition;
  }

  private void probe() {
    if (!probing) {
      probing = true;
      long begunNanos = loop.nanoTime();
      lifetime.after(
          volume.read(0, Layout.BLOCK_BYTES),
          () -> {
            probing = false;
            proven(begunNanos);
          });
    }
  }
}
