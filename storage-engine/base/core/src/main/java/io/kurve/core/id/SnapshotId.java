package io.kurve.core.id;

/** Identifies a snapshot permanently: a new snapshot of the same name has a new id. */
public record SnapshotId(long value) implements Comparable<SnapshotId> {
  public SnapshotId {
    if (value < 1) {
      throw new IllegalArgumentException("SnapshotId must be at least 1, not " + value);
    }
  }

  @Override
  public int compareTo(SnapshotId other) {
    return Long.compare(value, other.value);
  }

  @Override
  public String toString() {
    return "snapshot-" + value;
  }
}
