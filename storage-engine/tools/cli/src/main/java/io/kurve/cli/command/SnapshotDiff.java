package io.kurve.cli.command;

import static io.kurve.cli.command.VolumeCommand.call;

import io.kurve.core.metadata.ByteRange;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.text.Table;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Geometry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The result of {@code kurve snapshot diff}: as JSON (the components) and as text.
 *
 * @param since empty if the snapshot is compared with zeros
 * @param bytes the total length of the ranges
 */
record SnapshotDiff(String snapshot, Optional<String> since, long bytes, List<ByteRange> ranges) {
  /**
   * @param compared one snapshot, or two in any order
   */
  static SnapshotDiff of(Snapshots snapshots, List<Snapshot> compared) {
    List<Snapshot> byAge = compared.stream().sorted(Comparator.comparing(Snapshot::id)).toList();
    Snapshot later = byAge.getLast();
    Optional<Snapshot> since = byAge.size() > 1 ? Optional.of(byAge.getFirst()) : Optional.empty();
    List<ByteRange> ranges = new ArrayList<>();
    long segments = Math.ceilDiv(later.sizeBytes(), Geometry.SEGMENT_BYTES);
    for (long segment = 0; segment < segments; segment++) {
      call(snapshots.changedBlocks(later.id(), since.map(Snapshot::id), segment))
          .forEach(range -> append(ranges, range));
    }
    return new SnapshotDiff(
        later.fullName(),
        since.map(Snapshot::fullName),
        ranges.stream().mapToLong(ByteRange::length).sum(),
        ranges);
  }

  /** Joins a range that continues across the end of a segment. */
  private static void append(List<ByteRange> ranges, ByteRange next) {
    if (!ranges.isEmpty() && ranges.getLast().end() == next.offset()) {
      ByteRange last = ranges.removeLast();
      ranges.add(new ByteRange(last.offset(), last.length() + next.length()));
    } else {
      ranges.add(next);
    }
  }

  String table() {
    Table table = new Table("OFFSET", "LENGTH");
    ranges.forEach(range -> table.row(range.offset(), range.length()));
    return table.toString();
  }

  String summary() {
    return new ByteSize(bytes)
        + since.map(earlier -> " may differ between " + earlier + " and ").orElse(" allocated in ")
        + snapshot;
  }
}
