package io.kurve.metaserver.tree;

import io.kurve.metaserver.store.SortedView;
import io.kurve.metaserver.store.Transaction;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Searches the tree below one root. */
final class TreeView implements SortedView {
  private final PageReader reader;
  private final PageRef root;

  TreeView(PageReader reader, PageRef root) {
    this.reader = reader;
    this.root = root;
  }

  /**
   * A leaf, which need not be cached.
   *
   * @param end the lowest key of the next leaf, if there is one
   */
  record Leaf(PageRef ref, byte @Nullable [] end) {}

  /** The tree must not be empty. */
  Leaf leafFor(byte[] key) {
    byte[] end = null;
    PageRef ref = root;
    for (int level = reader.get(root).level(); level > 0; level--) {
      Page page = reader.get(ref, end);
      int cell = page.route(key);
      if (cell + 1 < page.size()) {
        end = page.key(cell + 1);
      }
      ref = page.child(cell);
    }
    return new Leaf(ref, end);
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    if (root.equals(PageRef.NONE)) {
      return null;
    }
    Page leaf = reader.get(leafFor(key).ref());
    int cell = leaf.search(key);
    return cell < 0 ? null : leaf.value(cell);
  }

  @Override
  public Cursor range(byte[] from, byte[] to) {
    return root.equals(PageRef.NONE) ? () -> null : new Range(from, to);
  }

  private final class Range implements Cursor {
    private final byte[] to;
    private byte @Nullable [] nextLeaf;
    private @Nullable Page page;
    private int cell;

    Range(byte[] from, byte[] to) {
      this.nextLeaf = from;
      this.to = to;
    }

    @Override
    public Transaction.@Nullable Entry next() {
      while (page == null || cell == page.size()) {
        byte[] start = nextLeaf;
        if (start == null || Arrays.compareUnsigned(start, to) >= 0) {
          return null;
        }
        Leaf leaf = leafFor(start);
        page = reader.get(leaf.ref(), leaf.end());
        int found = page.search(start);
        cell = found >= 0 ? found : -found - 1;
        nextLeaf = leaf.end();
      }
      Transaction.Entry entry = page.cell(cell);
      if (Arrays.compareUnsigned(entry.key(), to) >= 0) {
        return null;
      }
      cell++;
      return entry;
    }
  }
}
