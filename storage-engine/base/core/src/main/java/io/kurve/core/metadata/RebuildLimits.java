package io.kurve.core.metadata;

import java.util.Optional;

/**
 * The administrator's limits on moving replicas. Moves yield to clients with or without limits.
 *
 * @param bytesPerSecond how fast each disk may receive new replicas; 0 for no limit
 * @param moves how many replicas may move at once in the cluster; 0 for no limit
 */
public record RebuildLimits(long bytesPerSecond, int moves) {
  public static final long MIN_BYTES_PER_SECOND = 1L << 20;
  public static final long MAX_BYTES_PER_SECOND = 1L << 40;
  public static final int MAX_MOVES = 10_000;

  /** What a disk receives however busy the clients are, unless the limit is lower. */
  public static final long BYTES_PER_SECOND_UNDER_LOAD = 16L << 20;

  public static final RebuildLimits NONE = new RebuildLimits(0, 0);

  /**
   * @throws IllegalArgumentException if a limit is out of range
   */
  public RebuildLimits {
    if (bytesPerSecond != 0
        && (bytesPerSecond < MIN_BYTES_PER_SECOND || bytesPerSecond > MAX_BYTES_PER_SECOND)) {
      throw new IllegalArgumentException(
          "a rebuild rate of " + bytesPerSecond + " B/s is not between 1 MiB/s and 1 TiB/s");
    }
    if (moves < 0 || moves > MAX_MOVES) {
      throw new IllegalArgumentException(
          "a limit of " + moves + " moves is not between 1 and " + MAX_MOVES);
    }
  }

  /** An empty component leaves that limit unchanged, and 0 removes it. */
  public record Change(Optional<Long> bytesPerSecond, Optional<Integer> moves) {
    /**
     * @throws IllegalArgumentException if a limit is out of range
     */
    public Change {
      var _ = new RebuildLimits(bytesPerSecond.orElse(0L), moves.orElse(0));
    }

    public RebuildLimits of(RebuildLimits before) {
      return new RebuildLimits(
          bytesPerSecond.orElse(before.bytesPerSecond()), moves.orElse(before.moves()));
    }
  }
}
