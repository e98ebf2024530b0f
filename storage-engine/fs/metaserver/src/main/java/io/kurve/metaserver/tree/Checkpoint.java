package io.kurve.metaserver.tree;

import io.kurve.core.failure.KurveException;
import io.kurve.core.time.EventLoop;
import io.kurve.metaserver.volume.Checksums;
import io.kurve.metaserver.volume.LoopVolume;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Merges a frozen memtable into the tree, in steps of bounded size.
 *
 * <pre>
 * journal durable -> step -> step -> ... -> free map -> superblock 0 -> superblock 1 -> reuse
 * </pre>
 *
 * When free pages run out midway, the tree so far is published with the old replay mark, which
 * frees the pages that it replaced. Such a tree has only some of the writes. That is harmless:
 * readers see the memtable above the tree, and a replay writes them all again.
 *
 * <p>A step that needs a damaged page is repeated until the page is readable. The memtable and the
 * journal keep its writes meanwhile.
 */
final class Checkpoint {
  private static final int STEP_LEAVES = 32;
  private static final int STEP_BYTES = 512 << 10;
  private static final Duration RETRY_AFTER_DAMAGE = Duration.ofSeconds(10);

  /** The parts of a store that every checkpoint uses. */
  record Parts(
      EventLoop loop,
      LoopVolume volume,
      Pages pages,
      FreeMap freeMap,
      Space space,
      Lifetime lifetime) {}

  private final Parts parts;
  private final JournalMark mark;
  private final byte[] record;
  private final CompletableFuture<Void> done = new CompletableFuture<>();
  private final Memtable memtable;
  private NavigableMap<byte[], Optional<byte[]>> remaining;
  private Superblock published;
  private PageRef root;
  private Optional<KurveException> damage = Optional.empty();
  private Runnable whenStalled = () -> {};

  /**
   * @param mark the place in the journal after the memtable's last write
   */
  Checkpoint(
      Parts parts, Superblock published, Memtable memtable, JournalMark mark, byte[] record) {
    this.parts = parts;
    this.published = published;
    this.root = published.root();
    this.memtable = memtable;
    this.remaining = memtable.writes();
    this.mark = mark;
    this.record = record;
  }

  Memtable memtable() {
    return memtable;
  }

  /** The newest superblock that both copies have. Only its tree is safe to read. */
  Superblock published() {
    return published;
  }

  /** Why the checkpoint cannot proceed. */
  Optional<KurveException> damage() {
    return damage;
  }

  /**
   * The journal must be durable up to the mark. A failure other than a damaged page ends the store,
   * and not the stage.
   */
  CompletionStage<Void> run(Runnable whenStalled) {
    this.whenStalled = whenStalled;
    next();
    return done;
  }

  private void next() {
    if (remaining.isEmpty()) {
      publish(mark, () -> done.complete(null));
    } else {
      step(new PageReader(parts.pages()));
    }
  }

  private void step(PageReader reader) {
    FreeMap freeMap = parts.freeMap();
    TreeMerge merge =
        new TreeMerge(
            reader,
            published.generation() + 1,
            from -> freeMap.nextFree(from, parts.pages()::isBeingRead));
    try {
      byte[] last = lastKeyOfStep(reader);
      root = merge.apply(root, remaining.headMap(last, true));
      remaining = remaining.tailMap(last, false);
      damage = Optional.empty();
    } catch (PageReader.PageMissing _) {
      var _ =
          reader
              .loadMissing()
              .whenComplete((_, failure) -> parts.lifetime().run(() -> loaded(reader, failure)));
      return;
    } catch (TreeMerge.OutOfPages _) {
      findPages();
      return;
    }
    merge.replaced().forEach(freeMap::retire);
    List<CompletionStage<Page>> writes = new ArrayList<>();
    merge
        .created()
        .forEach((ref, page) -> {
          freeMap.take(ref);
          writes.add(parts.pages().write(ref, page));
        });
    parts.lifetime().after(parts.volume().onLoop(LoopVolume.all(writes)), this::next);
  }

  private void loaded(PageReader reader, @Nullable Throwable failure) {
    if (failure == null) {
      step(reader);
      return;
    }
    damage = Damage.in(failure).map(Checkpoint::readOnly);
    if (damage.isEmpty()) {
      parts.lifetime().end(failure);
      return;
    }
    var _ = parts.loop().schedule(RETRY_AFTER_DAMAGE, () -> parts.lifetime().run(this::next));
    whenStalled.run();
  }

  private static KurveException readOnly(KurveException damage) {
    return new KurveException(
        damage.code(),
        "the file system is read-only, because a checkpoint cannot read a page: " + damage.text(),
        "bring back any missing disks (see `kurve cluster status`); otherwise run `kurve fs check`,"
            + " and restore a backup or copy the readable files to a new file system",
        damage);
  }

  /** Chooses the writes of the next step, and requires their leaves. */
  private byte[] lastKeyOfStep(PageReader reader) {
    TreeView tree = new TreeView(reader, root);
    List<PageRef> leaves = new ArrayList<>();
    byte[] leafEnd = root.equals(PageRef.NONE) ? null : new byte[0];
    byte[] last = remaining.firstKey();
    int bytes = 0;
    for (Map.Entry<byte[], Optional<byte[]>> write : remaining.entrySet()) {
      boolean nextLeaf = leafEnd != null && Arrays.compareUnsigned(write.getKey(), leafEnd) >= 0;
      if (bytes >= STEP_BYTES || (nextLeaf && leaves.size() == STEP_LEAVES)) {
        break;
      }
      last = write.getKey();
      bytes += Memtable.bytesOf(last, write.getValue());
      if (nextLeaf) {
        TreeView.Leaf leaf = tree.leafFor(last);
        leaves.add(leaf.ref());
        leafEnd = leaf.end();
      }
    }
    reader.require(leaves);
    return last;
  }

  private void findPages() {
    if (parts.freeMap().hasRetired()) {
      publish(published.replayFrom(), this::next);
    } else {
      parts.space().grow();
      var unused = parts.loop().schedule(Space.RETRY, () -> parts.lifetime().run(this::next));
    }
  }

  private void publish(JournalMark replayFrom, Runnable then) {
    byte[] bits = parts.freeMap().encode();
    Superblock next =
        new Superblock(
            published.layout(),
            published.generation() + 1,
            parts.freeMap().pageCount(),
            root,
            Checksums.of(bits),
            replayFrom,
            mark.block(),
            record);
    Lifetime lifetime = parts.lifetime();
    lifetime.after(
        FreeMap.write(parts.volume(), next, bits),
        () ->
            lifetime.after(
                next.write(parts.volume()),
                () -> {
                  published = next;
                  parts.freeMap().freeRetired(parts.pages()::forget);
                  then.run();
                }));
  }
}
