package io.kurve.metaserver.records;

import static io.kurve.fsprotocol.FileLimits.PAGE_BYTES;

import com.google.protobuf.ByteString;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceId;
import java.util.List;

/**
 * The slices whose bytes are in the metadata store (F23, ADR 173). Such a slice is not in {@link
 * Table#SLICES}, and is never doomed: its bytes go in the transaction that removes its last extent.
 */
public record InlineSlices(Records records) {
  public static boolean isInline(Slice slice) {
    return slice.getInlineSince() != 0;
  }

  /** Whole pages, so that the limit on inline bytes also bounds the number of slices. */
  public static long charge(Slice slice) {
    return (long) Math.ceilDiv(slice.getLength(), PAGE_BYTES) * PAGE_BYTES;
  }

  public boolean has(SliceId slice) {
    return records.has(contentKey(slice).and(0));
  }

  /** Empty if the slice is not inline, or no longer. */
  public ByteString read(SliceId slice) {
    return records.split(contentKey(slice));
  }

  /** The caller adds the slice to a block in the same transaction. */
  public void write(SliceId slice, ByteString content) {
    records.putSplit(contentKey(slice), content);
  }

  /** The rows of {@link Table#INLINE_QUEUE} that were committed up to a journal position. */
  public List<Records.Row> oldest(long position, int limit) {
    return records.header().getInlineBytes() == 0
        ? List.of()
        : records.scan(Table.INLINE_QUEUE.key(), Table.INLINE_QUEUE.key(position).end(), limit);
  }

  public boolean isQueued(Block block, Slice slice) {
    return records.has(queueKey(block, slice));
  }

  void added(Block block, Slice slice) {
    records.mark(queueKey(block, slice));
    count(charge(slice));
  }

  void removed(Block block, Slice slice) {
    records.delete(queueKey(block, slice));
    records.putSplit(contentKey(slice.getId()), ByteString.EMPTY);
    count(-charge(slice));
  }

  private void count(long bytes) {
    records.header().setInlineBytes(records.header().getInlineBytes() + bytes);
  }

  private static Key contentKey(SliceId slice) {
    return Table.INLINE.key(slice.getId());
  }

  private static Key queueKey(Block block, Slice slice) {
    return Table.INLINE_QUEUE.key(
        slice.getInlineSince(), block.inode(), block.index(), slice.getId().getId());
  }
}
