package io.kurve.core.metadata;

import io.kurve.core.failure.BucketFault;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What impairs the shared file systems of one volume host. A report replaces the previous one.
 *
 * @param cacheFolder the path on that host
 * @param waits by the file system's name
 * @param lost by the file system's name; the file system need not be mounted, or even exist
 */
public record HostReport(
    String host,
    String cacheFolder,
    Optional<CacheOff> cacheOff,
    Map<String, StoreWait> waits,
    Map<String, LostWrites> lost) {
  public static final Duration INTERVAL = Duration.ofSeconds(5);

  public HostReport {
    waits = Map.copyOf(waits);
    lost = Map.copyOf(lost);
  }

  public boolean isHealthy() {
    return cacheOff.isEmpty() && waits.isEmpty() && lost.isEmpty();
  }

  /**
   * The cache's disk has no space beyond the margin that must stay free.
   *
   * @param marginPercent 0 if the margin is a fixed size
   * @param full whether even pending writes lack space
   * @param fileSystems those that are mounted
   */
  public record CacheOff(
      long availableBytes,
      long marginBytes,
      int marginPercent,
      boolean full,
      List<String> fileSystems) {
    public CacheOff {
      fileSystems = List.copyOf(fileSystems);
    }
  }

  /**
   * A mount's uploads or fetches make no progress.
   *
   * @param failure the latest; empty while the first attempt is unanswered
   */
  public record StoreWait(Duration duration, Optional<Failure> failure) {}

  /**
   * @param fault empty if the store has refused the request, but not because of the keys
   */
  public record Failure(Optional<BucketFault> fault, String text, String remedy) {}

  /** Data in the folder {@code lost/}. */
  public record LostWrites(int files, long bytes) {
    public LostWrites plus(LostWrites other) {
      return new LostWrites(files + other.files, bytes + other.bytes);
    }
  }
}
