package io.kurve.client.volume;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Has writes to one copyset wait here, in order, while enough of them are on their first try. Its
 * leader takes so many bytes only: what it refuses has been sent in vain, backs off, and is
 * overtaken again and again.
 *
 * <p>Later tries don't count, but for a few after OVERLOAD, so that a write that can't succeed
 * holds up no other. What waits is bounded by the volume's bytes in flight.
 */
final class WriteWindow {
  private final long mostBytes;
  private final Deque<Call> waiting = new ArrayDeque<>();
  private long bytes;

  /**
   * @param mostBytes a single larger write goes alone
   */
  WriteWindow(long mostBytes) {
    this.mostBytes = mostBytes;
  }

  /** Makes its first try, now or later. */
  void enter(Call write) {
    waiting.add(write);
    letGo();
  }

  /** It counts no more, whatever came of it. */
  void leave(Call write) {
    bytes -= length(write);
    letGo();
  }

  private void letGo() {
    while (!waiting.isEmpty() && (bytes == 0 || bytes + length(waiting.getFirst()) <= mostBytes)) {
      Call next = waiting.removeFirst();
      bytes += length(next);
      next.attemptIn(this);
    }
  }

  private static int length(Call write) {
    return write.subject().operation().length();
  }
}
