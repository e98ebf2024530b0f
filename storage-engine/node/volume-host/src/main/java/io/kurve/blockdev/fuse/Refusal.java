package io.kurve.blockdev.fuse;

import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Whether all requests of an attachment are refused from now on. The host hears of it before any
 * request is: a program that got EIO and attaches the volume again must not be handed the dead
 * device as one that serves.
 */
final class Refusal {
  private final Consumer<String> onRefused;
  private final ReentrantLock telling = new ReentrantLock();
  private volatile @Nullable String reason;

  /**
   * @param onRefused told why, once, on any thread; must not wait
   */
  Refusal(Consumer<String> onRefused) {
    this.onRefused = onRefused;
  }

  boolean isFinal() {
    return reason != null;
  }

  /** Ends when the host has heard of it, whoever told it. */
  void refuse(String why) {
    telling.lock();
    try {
      if (reason == null) {
        onRefused.accept(why);
        reason = why;
      }
    } finally {
      telling.unlock();
    }
  }
}
