package io.kurve.backup;

import io.kurve.core.id.VolumeId;
import io.kurve.core.unit.Geometry;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Optional;

/**
 * How far a restore has come. The volume's first range is always still to do, because this record
 * takes its place until the end (ADR 156).
 *
 * @param nextRange all earlier ranges but the first are durable
 * @param doneRanges how many of the earlier ranges have data
 */
record ResumePoint(int nextRange, int doneRanges) {
  static final ResumePoint START = new ResumePoint(0, 0);

  /** Whether a range at or below the place is still to do. */
  boolean needs(Place place) {
    return place.firstRange() == 0
        || place.firstRange() + Math.powExact(Place.SLOTS, place.level()) > nextRange;
  }

  BitSet doneBlocks(Place segment) {
    BitSet blocks = new BitSet();
    int ranges = Math.clamp((long) nextRange - segment.firstRange(), 0, Place.SLOTS);
    blocks.set(0, ranges * Place.RANGE_BLOCKS);
    if (segment.firstRange() == 0) {
      blocks.clear(0, Place.RANGE_BLOCKS);
    }
    return blocks;
  }

  ResumePoint after(Place range) {
    return range.firstRange() < nextRange
        ? this
        : new ResumePoint(range.firstRange() + 1, doneRanges + 1);
  }

  long doneBytes() {
    return (long) doneRanges * Place.RANGE_BYTES;
  }

  /** No backup can hold such a block, because its random id is newer than its data. */
  byte[] encode(BackupId backup, VolumeId volume) {
    Encoder out = new Encoder(ObjectKind.RESUME_POINT);
    out.int32(nextRange).int32(doneRanges).id(backup).int64(volume.value());
    return Arrays.copyOf(out.toBytesWithHash(), Geometry.BLOCK_BYTES);
  }

  /** Empty unless a restore of this backup into this volume has written the block. */
  static Optional<ResumePoint> decode(byte[] block, BackupId backup, VolumeId volume) {
    ByteBuffer in = ByteBuffer.wrap(block).position(ObjectKind.HEADER_BYTES);
    return Optional.of(new ResumePoint(in.getInt(), in.getInt()))
        .filter(point -> Arrays.equals(block, point.encode(backup, volume)));
  }
}
