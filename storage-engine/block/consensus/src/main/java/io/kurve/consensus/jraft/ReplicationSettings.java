package io.kurve.consensus.jraft;

import java.time.Duration;

/**
 * What an operator may change.
 *
 * @param electionTimeout followers wait this long, and up to half as long again and 200 ms, before
 *     they stand; reads need a lease of half of it
 * @param heartbeats in one election timeout; more of them cost idle CPU, fewer the lease
 * @param proposals that one replica has in flight at most, in number and in bytes
 * @param fullPercent of the WAL; above it nothing new is taken
 */
public record ReplicationSettings(
    Duration electionTimeout, int heartbeats, Bound proposals, int fullPercent) {
  private static final long MESSAGES_BYTES = 4 << 20;

  public record Bound(int count, long bytes) {}

  /**
   * How much of one replica's log stays in memory until it is applied and durable. Above this
   * limit, a follower accepts no new entries.
   *
   * <p>The limit always exceeds what can be uncommitted. That is what a leader has in flight, plus
   * as much again whose commit its followers have not heard of when it dies. An old term's entries
   * are committed only with the next leader's first entry. Followers that refused that entry until
   * they had freed memory would stall for ever.
   */
  long memoryBytes() {
    return 2 * proposals.bytes() + MESSAGES_BYTES;
  }

  public static ReplicationSettings defaults() {
    return new ReplicationSettings(Duration.ofMillis(1000), 5, new Bound(512, 8L << 20), 85);
  }

  public ReplicationSettings withElectionTimeout(Duration timeout) {
    return new ReplicationSettings(timeout, heartbeats, proposals, fullPercent);
  }
}
