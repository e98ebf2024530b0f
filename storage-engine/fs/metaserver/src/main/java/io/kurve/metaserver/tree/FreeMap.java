package io.kurve.metaserver.tree;

import io.kurve.metaserver.volume.Checksums;
import io.kurve.metaserver.volume.LoopVolume;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.IntPredicate;

/**
 * Which pages are in use.
 *
 * <p>One page of bits covers a group of 131,072 pages. The first two pages of a group hold its bits
 * for even and for odd generations, so a checkpoint never overwrites the current map. A page that
 * leaves the tree is <i>retired</i>: the next stored map shows it as free, but it is reused only
 * when both superblocks have that map (F2).
 */
final class FreeMap {
  private static final int GROUP_PAGES = Page.BYTES * Byte.SIZE;
  private static final int COPIES = 2;

  private final BitSet taken;
  private final List<PageRef> retired = new ArrayList<>();
  private int pageCount;
  private int takenCount;

  private FreeMap(BitSet taken, int pageCount) {
    this.taken = taken;
    growTo(pageCount);
  }

  static CompletionStage<FreeMap> read(LoopVolume volume, Superblock superblock) {
    if (superblock.generation() == 0) {
      return CompletableFuture.completedFuture(new FreeMap(new BitSet(), superblock.pageCount()));
    }
    byte[] bits = new byte[groups(superblock.pageCount()) * Page.BYTES];
    List<CompletionStage<Void>> reads = new ArrayList<>();
    for (int group = 0; group < groups(superblock.pageCount()); group++) {
      reads.add(volume.read(offset(superblock, group), part(bits, group)));
    }
    return LoopVolume.all(reads)
        .thenApply(_ -> {
          if (Checksums.of(bits) != superblock.freeMapChecksum()) {
            throw Damage.of(volume, "the free map has a wrong checksum");
          }
          return new FreeMap(BitSet.valueOf(bits), superblock.pageCount());
        });
  }

  static CompletionStage<Void> write(LoopVolume volume, Superblock superblock, byte[] bits) {
    List<CompletionStage<Void>> writes = new ArrayList<>();
    for (int group = 0; group < groups(superblock.pageCount()); group++) {
      writes.add(volume.write(offset(superblock, group), part(bits, group)));
    }
    return LoopVolume.all(writes);
  }

  byte[] encode() {
    BitSet stored = (BitSet) taken.clone();
    retired.forEach(ref -> stored.clear(ref.number()));
    return Arrays.copyOf(stored.toByteArray(), groups(pageCount) * Page.BYTES);
  }

  int pageCount() {
    return pageCount;
  }

  /** Without the retired pages. */
  int usedPages() {
    return takenCount - retired.size();
  }

  void growTo(int pages) {
    pageCount = pages;
    for (int group = 0; group < groups(pages); group++) {
      taken.set(group * GROUP_PAGES, group * GROUP_PAGES + COPIES);
    }
    takenCount = taken.cardinality();
  }

  /** The first free page from a number on that is not excluded, or -1. */
  int nextFree(int from, IntPredicate excluded) {
    int page = taken.nextClearBit(from);
    while (excluded.test(page)) {
      page = taken.nextClearBit(page + 1);
    }
    return page < pageCount ? page : -1;
  }

  void take(PageRef ref) {
    taken.set(ref.number());
    takenCount++;
  }

  void retire(PageRef ref) {
    retired.add(ref);
  }

  boolean hasRetired() {
    return !retired.isEmpty();
  }

  void freeRetired(Consumer<PageRef> freed) {
    for (PageRef ref : retired) {
      taken.clear(ref.number());
      freed.accept(ref);
    }
    takenCount -= retired.size();
    retired.clear();
  }

  private static int groups(int pages) {
    return Math.ceilDiv(pages, GROUP_PAGES);
  }

  private static ByteBuffer part(byte[] bits, int group) {
    return ByteBuffer.wrap(bits, group * Page.BYTES, Page.BYTES);
  }

  private static long offset(Superblock superblock, int group) {
    return superblock
        .layout()
        .pageOffset(group * GROUP_PAGES + (int) (superblock.generation() % COPIES));
  }
}
