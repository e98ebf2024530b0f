package io.kurve.metaserver.maintenance;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.time.EventLoop;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.SliceStore;
import io.kurve.fsprotocol.v1.Extent;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.records.Block;
import io.kurve.metaserver.records.InlineSlices;
import io.kurve.metaserver.records.v1.BlockRecord;
import io.kurve.metaserver.volume.Checksums;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The content of the one slice that replaces some of a block's slices. Only verified bytes are
 * copied.
 */
final class BlockCopy {
  /** How many slices are read at a time. */
  private static final int LANES = 4;

  private static final int ATTEMPTS_ON_DAMAGE = 3;

  private static final int PART = FileLimits.CHECKSUM_BYTES;

  private final Block block;
  private final Map<SliceId, ByteString> inline;
  private final ByteBuffer content;

  /** For each extent's file offset, its place in the content. */
  private final Map<Long, Integer> places = new HashMap<>();

  private final Map<Slice, KurveException> unreadable = new LinkedHashMap<>();

  /**
   * @param inline the bytes of the block's inline slices
   */
  BlockCopy(Block block, Map<SliceId, ByteString> inline) {
    this.block = block;
    this.inline = inline;
    List<Block.Span> spans = block.spans();
    this.content = ByteBuffer.allocate(spans.stream().mapToInt(Block.Span::length).sum());
    int span = 0;
    int spanPlace = 0;
    for (Extent extent : block.extents()) {
      if (extent.getFileOffset() >= spans.get(span).end()) {
        spanPlace += spans.get(span++).length();
      }
      places.put(
          extent.getFileOffset(),
          spanPlace + (int) (extent.getFileOffset() - spans.get(span).start()));
    }
  }

  /** The most heap that a copy takes: its content, the inline slices, and the largest reads. */
  static long heapBytes(Block block) {
    Map<Boolean, List<Integer>> lengths =
        block.slices().stream()
            .collect(
                Collectors.partitioningBy(
                    InlineSlices::isInline,
                    Collectors.mapping(Slice::getLength, Collectors.toList())));
    return block.spans().stream().mapToLong(Block.Span::length).sum()
        + lengths.getOrDefault(true, List.of()).stream().mapToLong(Integer::longValue).sum()
        + lengths.getOrDefault(false, List.of()).stream()
            .sorted(Comparator.reverseOrder())
            .limit(LANES)
            .mapToLong(Integer::longValue)
            .sum();
  }

  /** Ends with the slices that are missing or damaged. If there are none, the copy is complete. */
  CompletionStage<Map<Slice, KurveException>> read(SliceStore slices, EventLoop loop) {
    return RepeatingTask.all(
            IntStream.range(0, LANES).mapToObj(lane -> readFrom(lane, 1, slices, loop)))
        .thenApply(_ -> unreadable);
  }

  ByteBuffer content() {
    return content;
  }

  private CompletionStage<Boolean> readFrom(
      int index, int attempt, SliceStore slices, EventLoop loop) {
    if (index >= block.slices().size()) {
      return CompletableFuture.completedStage(true);
    }
    Slice slice = block.slices().get(index);
    return copy(slice, slices, loop)
        .handleAsync(
            (_, failure) -> {
              if (failure != null) {
                KurveException why = Namespace.explained(failure);
                if (why.code() != ErrorCode.NOT_FOUND && why.code() != ErrorCode.DATA_LOST) {
                  throw why;
                }
                if (attempt < ATTEMPTS_ON_DAMAGE) {
                  return readFrom(index, attempt + 1, slices, loop);
                }
                unreadable.put(slice, why);
              }
              return readFrom(index + LANES, 1, slices, loop);
            },
            loop)
        .thenCompose(rest -> rest);
  }

  private CompletionStage<Void> copy(Slice slice, SliceStore slices, EventLoop loop) {
    List<Extent> extents =
        block.extents().stream().filter(one -> one.getSlice() == slice.getId().getId()).toList();
    int from = extents.stream().mapToInt(Extent::getSliceOffset).min().orElseThrow() / PART * PART;
    int used =
        extents.stream()
            .mapToInt(one -> one.getSliceOffset() + one.getLength())
            .max()
            .orElseThrow();
    int length = Math.min(slice.getLength(), Math.ceilDiv(used, PART) * PART) - from;
    ByteString held = inline.get(slice.getId());
    CompletionStage<ByteBuffer> read =
        held == null
            ? slices.get(slice.getId(), from, length)
            : CompletableFuture.completedStage(held.asReadOnlyByteBuffer());
    return read.thenAcceptAsync(
        stored -> {
          if (stored.remaining() != length) {
            throw damaged(slice, "is too short");
          }
          ByteBuffer parts = stored.slice();
          verify(slice, extents, parts, from);
          for (Extent extent : extents) {
            content.put(placeOf(extent), parts, extent.getSliceOffset() - from, extent.getLength());
          }
        },
        loop);
  }

  private int placeOf(Extent extent) {
    return Objects.requireNonNull(places.get(extent.getFileOffset()));
  }

  /** {@code stored} holds whole checksummed parts of the slice, from offset {@code from}. */
  private void verify(Slice slice, List<Extent> extents, ByteBuffer stored, int from) {
    boolean intact =
        extents.stream()
            .flatMapToInt(one ->
                IntStream.rangeClosed(
                    one.getSliceOffset() / PART,
                    (one.getSliceOffset() + one.getLength() - 1) / PART))
            .distinct()
            .allMatch(part -> checksum(stored, part * PART - from) == slice.getChecksums(part));
    if (!intact) {
      throw damaged(slice, "does not match its checksums");
    }
  }

  private static int checksum(ByteBuffer bytes, int offset) {
    return Checksums.of(bytes.slice(offset, Math.min(PART, bytes.limit() - offset)));
  }

  private KurveException damaged(Slice slice, String how) {
    return new KurveException(
        ErrorCode.DATA_LOST,
        "slice %d of inode %d %s".formatted(slice.getId().getId(), block.inode(), how),
        "restore the slice's object, or replace the file");
  }

  /** The block as it is with the content stored under this id. */
  Block storedAs(SliceId id) {
    Slice.Builder slice = Slice.newBuilder().setId(id);
    for (int offset = 0; offset < content.limit(); offset += PART) {
      slice.addChecksums(checksum(content, offset));
    }
    return layOut(block, slice);
  }

  /** The block with all its data in this slice, which gets its length here. */
  static Block layOut(Block block, Slice.Builder slice) {
    BlockRecord.Builder record = BlockRecord.newBuilder();
    int place = 0;
    for (Block.Span span : block.spans()) {
      record.addExtents(
          Extent.newBuilder()
              .setFileOffset(span.start())
              .setLength(span.length())
              .setSlice(slice.getId().getId())
              .setSliceOffset(place));
      place += span.length();
    }
    return new Block(
        block.inode(), block.index(), record.addSlices(slice.setLength(place)).build());
  }
}
