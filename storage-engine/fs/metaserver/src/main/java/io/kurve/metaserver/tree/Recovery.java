package io.kurve.metaserver.tree;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.unit.Geometry;
import io.kurve.metaserver.volume.LoopVolume;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Reads what a start needs: superblocks, free map and journal. It formats a blank volume. */
final class Recovery {
  private final LoopVolume volume;

  record Found(Superblock superblock, FreeMap freeMap, JournalRing.Replay replay) {}

  Recovery(LoopVolume volume) {
    this.volume = volume;
  }

  /** Writes nothing unless everything is intact. */
  CompletionStage<Found> recover(Layout layoutIfBlank, byte[] record) {
    return newestSuperblock()
        .thenCompose(
            newest -> newest.isPresent() ? load(newest.get()) : format(layoutIfBlank, record))
        // The copies may differ, and the store is about to reuse what only the older one needs.
        .thenCompose(found -> found.superblock().write(volume).thenApply(_ -> found));
  }

  /** Writes nothing. */
  CompletionStage<Found> read() {
    return newestSuperblock()
        .thenCompose(newest -> load(newest.orElseThrow(() -> Damage.of(volume, "it is blank"))));
  }

  /** Empty only if both copies are blank. */
  CompletionStage<Optional<Superblock>> newestSuperblock() {
    return volume
        .readUnlessLost(0, Layout.BLOCK_BYTES)
        .thenCombine(
            volume.readUnlessLost(Layout.BLOCK_BYTES, Layout.BLOCK_BYTES),
            (first, second) -> newest(List.of(first, second)));
  }

  private Optional<Superblock> newest(List<Optional<byte[]>> copies) {
    if (copies.stream()
        .allMatch(copy -> copy.isPresent() && Layout.isBlank(ByteBuffer.wrap(copy.get())))) {
      return Optional.empty();
    }
    return Optional.of(
        copies.stream()
            .flatMap(Optional::stream)
            .flatMap(block -> Superblock.decode(block, volume.name()).stream())
            .max(Comparator.comparingLong(Superblock::generation))
            .orElseThrow(() ->
                Damage.of(
                    volume, "neither superblock is readable, or the volume holds other data")));
  }

  private CompletionStage<Found> load(Superblock superblock) {
    if (superblock.layout().pagesIn(volume.sizeBytes()) < superblock.pageCount()) {
      throw Damage.of(volume, "the volume is smaller than its superblock says");
    }
    return JournalRing.read(volume, superblock.layout())
        .thenCompose(ring -> complete(superblock, ring));
  }

  private CompletionStage<Found> format(Layout layout, byte[] record) {
    if (layout.pagesIn(volume.sizeBytes()) < Space.MIN_PAGES) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "metadata volume '%s' has %d bytes, but needs at least %d"
              .formatted(volume.name(), volume.sizeBytes(), layout.pageOffset(Space.MIN_PAGES)),
          "expand the volume with `kurve volume resize`");
    }
    return JournalRing.read(volume, layout)
        .thenCompose(ring -> {
          if (!ring.isBlank()) {
            throw Damage.of(volume, "both superblocks are blank, but the journal is not");
          }
          // Beyond the first segment, pages are used only after Space has mapped them.
          long bytes = Math.min(volume.sizeBytes(), Geometry.SEGMENT_BYTES);
          return complete(Superblock.first(layout, bytes, record), ring);
        });
  }

  private CompletionStage<Found> complete(Superblock superblock, JournalRing ring) {
    JournalRing.Replay replay = ring.replay(superblock);
    return FreeMap.read(volume, superblock)
        .thenApply(freeMap -> new Found(superblock, freeMap, replay));
  }
}
