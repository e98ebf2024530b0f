package io.kurve.core.metadata;

/**
 * The format in which a cluster stores its data. Software reads every format up to {@link #NEWEST},
 * and writes the cluster's format, so that older software can be put back until the format rises.
 *
 * @param version the format that the cluster writes
 * @param supported the newest format that the MDS and all disks can read
 */
public record ClusterFormat(int version, int supported) {
  public static final int FIRST = 1;

  /** Adds snapshots and clones. */
  public static final int WITH_SNAPSHOTS = 2;

  /** Also adds pools and zones. */
  public static final int WITH_POOLS = 2;

  public static final int NEWEST = WITH_SNAPSHOTS;
}
