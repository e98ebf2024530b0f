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
   * Of one replica's log kept in memory until it is applied and durable; above it a follower takes
   * nothing new.
   *
   * <p>Always more than can be uncommitted, which is what a leader has in flight, and as much again
   * that its followers have not heard to be committed when it dies. An old term's entries are
   * committed with the next leader's first: followers that refused it until they have less in
   * memory would stand still for ever.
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
