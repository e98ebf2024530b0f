package io.kurve.backup;

import io.kurve.backup.spi.Progress;
import io.kurve.core.failure.KurveException;
import java.util.BitSet;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/**
 * Makes a standby volume equal to a backup, and fetches only the packs that may differ (rule R5).
 */
final class StandbyWriter {
  private final StandbyVolume volume;
  private final BackupReader target;
  private final Optional<BackupReader> base;
  private final Workers workers;
  private final Progress progress;
  private final AtomicLong doneBytes = new AtomicLong();
  private final AtomicLong totalBytes = new AtomicLong();

  /**
   * @param base what the volume holds apart from its local changes; empty: zeros
   */
  StandbyWriter(
      StandbyVolume volume,
      BackupReader target,
      Optional<BackupReader> base,
      Workers workers,
      Progress progress) {
    this.volume = volume;
    this.target = target;
    this.base = base;
    this.workers = workers;
    this.progress = progress;
  }

  void run(IntFunction<BitSet> localChanges) {
    workers.forEachIndex(
        volume.segments(), segment -> update(segment, localChanges.apply(segment)));
  }

  private void update(int segment, BitSet localChanges) {
    Optional<Reference> wanted = target.reference(segment);
    boolean isUnchanged =
        fromBase(() -> base.flatMap(known -> known.reference(segment)).equals(wanted))
            .orElse(false);
    if (isUnchanged && localChanges.isEmpty()) {
      return;
    }
    SegmentContent content = target.content(segment);
    BitSet changed =
        fromBase(() ->
                base.map(known -> content.differenceFrom(known.content(segment)))
                    .orElseGet(content::blocks))
            .orElseGet(() -> volume.allBlocks(segment));
    changed.or(localChanges);
    BitSet stored = Bitmaps.intersection(changed, content.blocks());
    totalBytes.addAndGet(Bitmaps.dataBytes(stored));
    Place place = Place.ofSegment(segment);
    VolumePatcher patcher = new VolumePatcher(volume.blocks());
    workers.forEach(
        content.pieces(),
        piece -> {
          BitSet blocks = Bitmaps.intersection(piece.blocks(), stored);
          if (!blocks.isEmpty()) {
            BlockSpan span = new BlockSpan(blocks.nextSetBit(0), blocks.length());
            int bytes =
                workers.withBuffer(() -> patcher.patch(place, span, blocks, piece.gather(blocks)));
            progress.advanced(doneBytes.addAndGet(bytes), totalBytes.get());
          }
        });
    patcher.zero(place, Bitmaps.difference(changed, stored), workers);
  }

  /** Empty if an object of the base is missing or damaged, so that every block counts (rule R6). */
  private static <T> Optional<T> fromBase(Supplier<T> reading) {
    try {
      return Optional.of(reading.get());
    } catch (KurveException failure) {
      if (!Decoder.isUnreadable(failure)) {
        throw failure;
      }
      return Optional.empty();
    }
  }
}
