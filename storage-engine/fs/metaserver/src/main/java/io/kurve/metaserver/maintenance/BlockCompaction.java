package io.kurve.metaserver.maintenance;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.KurveException;
import io.kurve.core.time.EventLoop;
import io.kurve.fsprotocol.SliceStore;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.records.Block;
import io.kurve.metaserver.records.Blocks;
import io.kurve.metaserver.records.InlineSlices;
import io.kurve.metaserver.records.Inode;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.SliceIds;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Copies some slices of one block into one slice. The slice is stored before the block names it
 * (F7, F23). Commits that arrive meanwhile are laid over the copy; any other change discards it
 * (F14).
 */
record BlockCompaction(Namespace namespace, SliceStore slices, EventLoop loop) {
  /**
   * @param keepsId whether the only slice is inline, and is to be stored under its own id
   */
  private record Inline(Map<SliceId, ByteString> contents, boolean keepsId) {}

  /** Ends with the slices that are missing or damaged. If there are any, nothing has changed. */
  CompletionStage<Map<Slice, KurveException>> run(Block copied, SliceId newId) {
    CompletionStage<Inline> found =
        copied.slices().stream().anyMatch(InlineSlices::isInline)
            ? namespace.transact(records -> inline(records, copied))
            : CompletableFuture.completedStage(new Inline(Map.of(), false));
    return found.thenCompose(
        inline -> inline.keepsId() ? move(copied, inline) : copy(copied, inline, newId));
  }

  /**
   * The old id keeps the mounts' caches valid. It is used only while its session exists: a clone
   * has none of its origin's sessions, and must not store anything under its origin's ids.
   */
  private static Inline inline(Records records, Block copied) {
    Map<SliceId, ByteString> contents = new HashMap<>();
    for (Slice slice : copied.slices()) {
      if (InlineSlices.isInline(slice)) {
        contents.put(slice.getId(), new InlineSlices(records).read(slice.getId()));
      }
    }
    Slice first = copied.slices().getFirst();
    return new Inline(
        contents,
        copied.slices().size() == 1
            && copied.wastedBytes() == 0
            && contents.getOrDefault(first.getId(), ByteString.EMPTY).size() == first.getLength()
            && SliceIds.holder(records, first.getId()).flatMap(records::session).isPresent());
  }

  private CompletionStage<Map<Slice, KurveException>> move(Block copied, Inline inline) {
    Slice slice = copied.slices().getFirst();
    ByteString content = inline.contents().getOrDefault(slice.getId(), ByteString.EMPTY);
    return slices
        .put(slice.getId(), content.asReadOnlyByteBuffer())
        .thenComposeAsync(_ -> namespace.transact(records -> moved(records, copied, slice)), loop)
        .thenApply(_ -> Map.of());
  }

  /** The extents stay as they are, so no change to the block matters while it uses the slice. */
  private static boolean moved(Records records, Block copied, Slice slice) {
    records.transaction().useReserve();
    Block current = new Blocks(records).get(copied.inode(), copied.index());
    int place = current.slices().indexOf(slice);
    if (place >= 0) {
      Slice stored = slice.toBuilder().clearInlineSince().build();
      replace(
          records,
          current,
          new Block(
              current.inode(),
              current.index(),
              current.record().toBuilder().setSlices(place, stored).build()));
    } else if (!SliceIds.isRecorded(records, slice.getId())) {
      new Blocks(records).doom(slice.getId());
    }
    return true;
  }

  private CompletionStage<Map<Slice, KurveException>> copy(
      Block copied, Inline inline, SliceId id) {
    BlockCopy copy = new BlockCopy(copied, inline.contents());
    return copy.read(slices, loop)
        .thenComposeAsync(
            unreadable ->
                unreadable.isEmpty()
                    ? store(copied, copy, id).thenApply(_ -> unreadable)
                    : CompletableFuture.completedStage(unreadable),
            loop);
  }

  private CompletionStage<Boolean> store(Block copied, BlockCopy copy, SliceId id) {
    Block compacted = copy.storedAs(id);
    return slices
        .put(id, copy.content())
        .thenComposeAsync(
            _ -> namespace.transact(records -> swap(records, copied, compacted)), loop);
  }

  private static boolean swap(Records records, Block copied, Block compacted) {
    records.transaction().useReserve();
    Blocks blocks = new Blocks(records);
    Block current = blocks.get(copied.inode(), copied.index());
    Slice slice = compacted.slices().getFirst();
    if (current.record().getGeneration() == copied.record().getGeneration()) {
      Block after = CompactionPlan.merged(current, copied, compacted);
      if (after.slices().contains(slice)) {
        replace(records, current, after);
        return true;
      }
    }
    blocks.doom(slice.getId());
    return true;
  }

  private static void replace(Records records, Block current, Block after) {
    Inode inode =
        records
            .inode(current.inode())
            .orElseThrow(() -> Records.damaged("a block has no inode " + current.inode()));
    new Blocks(records).replace(inode, current, after.withGeneration(records.nextPosition()));
    records.save(inode);
  }
}
