package io.kurve.metaserver.tree;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.time.EventLoop;
import io.kurve.core.unit.Geometry;
import io.kurve.metaserver.store.ReserveUse;
import io.kurve.metaserver.volume.LoopVolume;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides whether the tree has pages for more puts, and enlarges the volume before it has none. */
final class Space {
  private static final Logger LOG = LoggerFactory.getLogger(Space.class);

  /** For the copies that one step of a checkpoint makes before it frees the originals. */
  private static final int WORKING_PAGES = 256;

  /** For answered writes, and for transactions that delete, but must also put. */
  private static final int RESERVE_PAGES = 1024;

  static final int MIN_PAGES = WORKING_PAGES + RESERVE_PAGES + 128;
  static final Duration RETRY = Duration.ofSeconds(5);

  /** An MDS that does not answer must not look like a full pool: ENOSPC makes mounts drop data. */
  private static final Set<ErrorCode> PASSING =
      Set.of(
          ErrorCode.UNAVAILABLE,
          ErrorCode.NOT_LEADER,
          ErrorCode.UNKNOWN_OUTCOME,
          ErrorCode.OVERLOAD,
          ErrorCode.DEADLINE_EXCEEDED);

  private final EventLoop loop;
  private final LoopVolume volume;
  private final Layout layout;
  private final FreeMap freeMap;
  private final VolumeGrowth growth;
  private final Lifetime lifetime;
  private final Runnable afterGrowth;
  private boolean growing;
  private long notBeforeNanos;

  /**
   * @param afterGrowth runs when the volume has grown, or the growth is refused
   */
  Space(
      EventLoop loop,
      LoopVolume volume,
      Recovery.Found found,
      VolumeGrowth growth,
      Lifetime lifetime,
      Runnable afterGrowth) {
    this.loop = loop;
    this.volume = volume;
    this.layout = found.superblock().layout();
    this.freeMap = found.freeMap();
    this.growth = growth;
    this.lifetime = lifetime;
    this.afterGrowth = afterGrowth;
    this.notBeforeNanos = loop.nanoTime();
  }

  boolean fits(Memtable.Puts puts, ReserveUse use) {
    return sparePages(puts)
        >= switch (use) {
          case NONE -> RESERVE_PAGES;
          case FOR_WRITES -> RESERVE_PAGES / 4;
          case ALL -> 0;
        };
  }

  void growIfShort(Memtable.Puts puts) {
    if (sparePages(puts) < RESERVE_PAGES + Math.min(freeMap.pageCount() / 8, 8 * RESERVE_PAGES)) {
      grow();
    }
  }

  boolean isGrowing() {
    return growing;
  }

  /** At worst each put splits a leaf, and the new bytes fill their pages by a third. */
  private long sparePages(Memtable.Puts puts) {
    long splits = Math.min(puts.count(), freeMap.usedPages());
    long needed = splits + splits / 8 + puts.bytes() / (Page.BYTES / 3);
    return freeMap.pageCount() - freeMap.usedPages() - WORKING_PAGES - needed;
  }

  /**
   * Doubles the space, but by at most one segment. A write to the last new page maps that segment,
   * so a full pool refuses the growth and never a checkpoint.
   */
  void grow() {
    if (growing || loop.nanoTime() - notBeforeNanos < 0) {
      return;
    }
    growing = true;
    attemptGrowth();
  }

  private void attemptGrowth() {
    long present = roundUp(layout.pageOffset(freeMap.pageCount()), Geometry.VOLUME_GRANULE_BYTES);
    long target = Math.min(2 * present, roundUp(present + 1, Geometry.SEGMENT_BYTES));
    int pages = layout.pagesIn(target);
    CompletionStage<?> enlarged =
        volume.sizeBytes() >= target
            ? CompletableFuture.completedFuture(target)
            : growth.growTo(target);
    var unused =
        volume
            .onLoop(enlarged)
            .thenCompose(_ -> map(pages))
            .thenRun(() -> freeMap.growTo(pages))
            .whenComplete((_, failure) -> lifetime.run(() -> growthEnded(target, failure)));
  }

  private void growthEnded(long target, @Nullable Throwable failure) {
    if (failure != null) {
      LOG.warn(
          "Metadata volume '{}' cannot grow to {} bytes: {}",
          volume.name(),
          target,
          LoopVolume.cause(failure).toString());
      if (PASSING.stream().anyMatch(code -> LoopVolume.hasCode(failure, code))) {
        var unused = loop.schedule(RETRY, () -> lifetime.run(this::attemptGrowth));
        return;
      }
      notBeforeNanos = loop.nanoTime() + RETRY.toNanos();
    }
    growing = false;
    afterGrowth.run();
  }

  private CompletionStage<Void> map(int pages) {
    if (lifetime.isOver()) {
      throw lifetime.notServing();
    }
    if (pages <= freeMap.pageCount()) {
      throw full();
    }
    return volume.write(layout.pageOffset(pages - 1), new byte[Layout.BLOCK_BYTES]);
  }

  KurveException full() {
    return new KurveException(
        ErrorCode.NO_SPACE,
        "metadata volume '%s' uses %d of its %d pages and cannot grow"
            .formatted(volume.name(), freeMap.usedPages(), freeMap.pageCount()),
        "delete files, or free space in the pool (see `kurve cluster status`)");
  }

  private static long roundUp(long bytes, long unit) {
    return Math.ceilDiv(bytes, unit) * unit;
  }
}
