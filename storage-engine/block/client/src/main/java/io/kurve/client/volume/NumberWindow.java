package io.kurve.client.volume;

import io.kurve.client.Resumption;
import java.util.TreeSet;

/**
 * The numbers of an attachment's requests, from 1 on: which may still be sent, and the low-water
 * mark below which none is.
 */
final class NumberWindow {
  /** Far above those of changes, and below what a copyset can tell apart. */
  private static final long FIRST_OF_READS = 1L << 40;

  private final int span;
  private final TreeSet<Long> open = new TreeSet<>();

  /** The previous process's request numbers that no repeated request has claimed yet. */
  private final TreeSet<Long> unclaimed = new TreeSet<>();

  private long next = 1;

  /**
   * The next number for a read. Servers don't remember reads, so a read that hangs delays no
   * change.
   */
  private long nextOfRead = FIRST_OF_READS;

  NumberWindow(int span) {
    this.span = span;
  }

  /** Goes on where an earlier process stopped. */
  NumberWindow(int span, Resumption resumption) {
    this.span = span;
    this.next = resumption.highest() + 1;
    this.open.addAll(resumption.unanswered());
    this.unclaimed.addAll(resumption.unanswered());
  }

  /** False while the oldest open number is too far behind for another one. */
  boolean hasSpace() {
    return next - answeredBelow() < span;
  }

  long open() {
    long number = next++;
    open.add(number);
    return number;
  }

  /** For a request that changes nothing: it is never open. */
  long ofRead() {
    return nextOfRead++;
  }

  /** A number that an earlier process gave to the same request. */
  void claim(long number) {
    if (number >= next || number < answeredBelow()) {
      throw new IllegalStateException("request " + number + " can't be sent again");
    }
    unclaimed.remove(number);
    open.add(number);
  }

  /** Whether a change of an earlier process may still take effect, at a place that is unknown. */
  boolean hasUnclaimed() {
    return !unclaimed.isEmpty();
  }

  /** Nobody will claim any more. */
  void closeUnclaimed() {
    open.removeAll(unclaimed);
    unclaimed.clear();
  }

  void answered(long number) {
    if (!open.remove(number)) {
      throw new IllegalStateException("request " + number + " is not open");
    }
  }

  /** No request with a lower number is sent any more. */
  long answeredBelow() {
    return open.isEmpty() ? next : open.first();
  }
}
