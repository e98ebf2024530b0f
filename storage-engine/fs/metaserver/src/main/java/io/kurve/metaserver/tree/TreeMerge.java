package io.kurve.metaserver.tree;

import io.kurve.metaserver.store.KeyValue;
import io.kurve.metaserver.store.Overlay;
import io.kurve.metaserver.store.SortedView;
import io.kurve.metaserver.store.Transaction;
import io.kurve.metaserver.volume.Checksums;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.function.IntUnaryOperator;

/**
 * Computes the tree that results from a batch of writes. It changes nothing, so it can be abandoned
 * for a missing page or for lack of free pages.
 *
 * <p>Neighbouring children that change are packed anew as one run of cells. A run that would fill
 * less than a quarter of a page takes in an unchanged neighbour.
 */
final class TreeMerge {
  private static final int UNDERFULL_BYTES = Page.CAPACITY_BYTES / 4;

  private final PageReader reader;
  private final long generation;
  private final IntUnaryOperator nextFree;
  private final Map<PageRef, Page> created = new LinkedHashMap<>();
  private final List<PageRef> replaced = new ArrayList<>();
  private int searchFrom;

  /**
   * @param nextFree the first usable page from a number on, or -1
   */
  TreeMerge(PageReader reader, long generation, IntUnaryOperator nextFree) {
    this.reader = reader;
    this.generation = generation;
    this.nextFree = nextFree;
  }

  Map<PageRef, Page> created() {
    return created;
  }

  List<PageRef> replaced() {
    return replaced;
  }

  /** Returns the new root. */
  PageRef apply(PageRef root, NavigableMap<byte[], Optional<byte[]>> writes) {
    boolean empty = root.equals(PageRef.NONE);
    int level = empty ? 0 : reader.get(root).level();
    List<Transaction.Entry> cells = empty ? merge(List.of(), writes) : rewrite(root, writes);
    while (!cells.isEmpty() && (level == 0 || cells.size() > 1)) {
      cells = pack(level++, cells);
    }
    return cells.isEmpty() ? PageRef.NONE : PageRef.read(ByteBuffer.wrap(cells.getFirst().value()));
  }

  /** The cells that take the place of the page's cells. */
  private List<Transaction.Entry> rewrite(
      PageRef ref, NavigableMap<byte[], Optional<byte[]>> writes) {
    Page page = reader.get(ref);
    replaced.add(ref);
    if (page.level() == 0 || writes.isEmpty()) {
      return merge(page.cells(), writes);
    }
    List<Transaction.Entry> cells = new ArrayList<>();
    List<Transaction.Entry> run = new ArrayList<>();
    for (int child = 0; child < page.size(); child++) {
      NavigableMap<byte[], Optional<byte[]>> share = share(page, child, writes);
      if (!share.isEmpty() || isUnderfull(run)) {
        run.addAll(rewrite(page.child(child), share));
      } else {
        cells.addAll(pack(page.level() - 1, run));
        run.clear();
        cells.add(page.cell(child));
      }
    }
    if (isUnderfull(run) && !cells.isEmpty()) {
      // A run is packed only before an unchanged child, so the last cell is such a child.
      PageRef left = PageRef.read(ByteBuffer.wrap(cells.removeLast().value()));
      run.addAll(0, rewrite(left, Collections.emptyNavigableMap()));
    }
    cells.addAll(pack(page.level() - 1, run));
    return cells;
  }

  private static NavigableMap<byte[], Optional<byte[]>> share(
      Page page, int child, NavigableMap<byte[], Optional<byte[]>> writes) {
    byte[] first = writes.firstKey();
    byte[] last = writes.lastKey();
    byte[] from = child == 0 ? first : page.key(child);
    byte[] to = child + 1 == page.size() ? null : page.key(child + 1);
    // A view of a sorted map refuses bounds outside its own.
    if (Arrays.compareUnsigned(from, last) > 0
        || (to != null && Arrays.compareUnsigned(to, first) <= 0)) {
      return Collections.emptyNavigableMap();
    }
    boolean toLast = to == null || Arrays.compareUnsigned(to, last) > 0;
    return writes.subMap(
        Arrays.compareUnsigned(from, first) < 0 ? first : from, true, toLast ? last : to, toLast);
  }

  private static List<Transaction.Entry> merge(
      List<Transaction.Entry> cells, Map<byte[], Optional<byte[]>> writes) {
    Iterator<Transaction.Entry> stored = cells.iterator();
    SortedView.Cursor cursor = Overlay.merge(() -> stored.hasNext() ? stored.next() : null, writes);
    List<Transaction.Entry> merged = new ArrayList<>();
    for (Transaction.Entry cell = cursor.next(); cell != null; cell = cursor.next()) {
      merged.add(cell);
    }
    return merged;
  }

  /** Spreads the cells evenly over new pages, and returns the cells that point to those. */
  private List<Transaction.Entry> pack(int level, List<Transaction.Entry> cells) {
    List<Transaction.Entry> parents = new ArrayList<>();
    int remaining = bytesOf(cells);
    int start = 0;
    while (start < cells.size()) {
      int target = Math.ceilDiv(remaining, Math.ceilDiv(remaining, Page.CAPACITY_BYTES));
      int end = start;
      int bytes = 0;
      while (bytes < target && bytes + Page.bytesOf(cells.get(end)) <= Page.CAPACITY_BYTES) {
        bytes += Page.bytesOf(cells.get(end++));
      }
      PageRef ref = create(Page.of(level, cells.subList(start, end)));
      parents.add(new KeyValue(cells.get(start).key(), ref.encode()));
      remaining -= bytes;
      start = end;
    }
    return parents;
  }

  private PageRef create(Page page) {
    int number = nextFree.applyAsInt(searchFrom);
    if (number < 0) {
      throw new OutOfPages();
    }
    searchFrom = number + 1;
    PageRef ref = new PageRef(number, generation, Checksums.of(page.bytes()));
    created.put(ref, page);
    return ref;
  }

  private static boolean isUnderfull(List<Transaction.Entry> run) {
    return !run.isEmpty() && bytesOf(run) < UNDERFULL_BYTES;
  }

  private static int bytesOf(List<Transaction.Entry> cells) {
    return cells.stream().mapToInt(Page::bytesOf).sum();
  }

  /** Abandons the merge. */
  static final class OutOfPages extends RuntimeException {
    private static final long serialVersionUID = 1;

    OutOfPages() {
      super("no page is free", null, false, false);
    }
  }
}
