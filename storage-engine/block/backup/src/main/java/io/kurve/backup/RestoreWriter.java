package io.kurve.backup;

import io.kurve.client.BlockVolume;
import io.kurve.core.unit.Geometry;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/** Fills a volume from a backup, and keeps a {@link ResumePoint} in its first block meanwhile. */
final class RestoreWriter {
  static final int MAX_WRITES = 10;
  static final int WRITES_PER_POINT = 4;

  private final BlockVolume volume;
  private final Download download;

  /** For each write that may be in flight, the point that it completes. */
  private final Deque<ResumePoint> unconfirmed = new ArrayDeque<>();

  private ResumePoint reached = ResumePoint.START;
  private Optional<byte[]> firstRange = Optional.empty();
  private boolean hasPoint;
  private int confirmedWrites;

  RestoreWriter(BlockVolume volume, Download download) {
    this.volume = volume;
    this.download = download;
  }

  /** Returns false unless the volume holds an interrupted restore of the same backup. */
  boolean resume() {
    Optional<ResumePoint> saved =
        ResumePoint.decode(firstBlock(volume), download.backup().id(), volume.volume().id());
    reached = saved.orElse(ResumePoint.START);
    hasPoint = saved.isPresent();
    return hasPoint;
  }

  static byte[] firstBlock(BlockVolume volume) {
    byte[] block = new byte[Geometry.BLOCK_BYTES];
    TemporaryVolume.awaitIo(volume, volume.read(0, ByteBuffer.wrap(block)));
    return block;
  }

  /** Makes a finished copy resumable again, so that the next run repeats only the first range. */
  void recordEnd() {
    if (!reached.equals(ResumePoint.START)) {
      TemporaryVolume.awaitIo(
          volume,
          volume.write(
              0, ByteBuffer.wrap(reached.encode(download.backup().id(), volume.volume().id()))));
    }
  }

  void run() {
    try (IoWindow writes = new IoWindow(volume, MAX_WRITES)) {
      download.run(reached, (place, range) -> write(writes, place, range));
    }
    // Only now, when no resume point is in flight.
    if (firstRange.isPresent()) {
      TemporaryVolume.awaitIo(volume, volume.write(0, ByteBuffer.wrap(firstRange.get())));
    } else if (hasPoint) {
      TemporaryVolume.awaitIo(volume, volume.discard(0, Geometry.BLOCK_BYTES));
    }
    TemporaryVolume.awaitIo(volume, volume.flush());
  }

  private void write(IoWindow writes, Place place, byte[] range) {
    reached = reached.after(place);
    if (Zeros.only(range)) {
      return;
    }
    if (place.firstRange() == 0) {
      firstRange = Optional.of(range);
      return;
    }
    writes.add(volume.write(place.offset(), ByteBuffer.wrap(range)));
    unconfirmed.addLast(reached);
    if (unconfirmed.size() > MAX_WRITES) {
      ResumePoint durable = unconfirmed.removeFirst();
      if (confirmedWrites++ % WRITES_PER_POINT == 0) {
        // Points may overtake each other, since an older one only repeats some work.
        hasPoint = true;
        writes.add(
            volume.write(
                0, ByteBuffer.wrap(durable.encode(download.backup().id(), volume.volume().id()))));
      }
    }
  }
}
