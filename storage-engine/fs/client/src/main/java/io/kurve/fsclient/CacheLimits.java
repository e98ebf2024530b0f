package io.kurve.fsclient;

/**
 * The limits of a host's disk cache. The larger of the two margins applies.
 *
 * @param bytes the most that the cache takes; pending writes may have half
 * @param freePercent how much of its disk the cache leaves free
 * @param freeBytes the same as a fixed size
 */
public record CacheLimits(long bytes, int freePercent, long freeBytes) {
  public static final CacheLimits DEFAULT = new CacheLimits(10L << 30, 20);

  public CacheLimits(long bytes, int freePercent) {
    this(bytes, freePercent, 0);
  }

  public DiskSpace onDisk(long availableBytes, long totalBytes) {
    long byPercent = totalBytes / 100 * freePercent;
    return byPercent > freeBytes
        ? new DiskSpace(availableBytes, byPercent, freePercent)
        : new DiskSpace(availableBytes, freeBytes, 0);
  }
}
