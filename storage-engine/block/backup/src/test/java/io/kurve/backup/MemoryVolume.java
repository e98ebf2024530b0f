package io.kurve.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.client.BlockVolume;
import io.kurve.client.Flight;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.metadata.Volume;
import io.kurve.core.unit.Geometry;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;

/** A sparse volume whose blocks each repeat one number. An absent block is zeros. */
final class MemoryVolume implements BlockVolume {
  private static final int BLOCK = Geometry.BLOCK_BYTES;
  private static final long RESUME_POINT = -1;

  final NavigableMap<Long, Long> blocks;
  final AtomicLong readBytes = new AtomicLong();
  Volume record;
  boolean attached;
  Runnable beforeWrite = () -> {};

  /** The offset of a write that fails, while later writes succeed. */
  long failingOffset = -1;

  /** The first block, while {@link #blocks} has {@link #RESUME_POINT} there. */
  private final byte[] resumePoint = new byte[BLOCK];

  MemoryVolume(Volume record, Map<Long, Long> blocks) {
    this.record = record;
    this.blocks = new ConcurrentSkipListMap<>(blocks);
  }

  void set(long offset, long number) {
    if (number == 0) {
      blocks.remove(offset);
    } else {
      blocks.put(offset, number);
    }
  }

  private ByteBuffer block(long number) {
    if (number == RESUME_POINT) {
      return ByteBuffer.wrap(resumePoint);
    }
    ByteBuffer block = ByteBuffer.allocate(BLOCK);
    while (block.hasRemaining()) {
      block.putLong(number);
    }
    return block.flip();
  }

  @Override
  public CompletionStage<Void> read(long offset, ByteBuffer target, Flight flight) {
    assertThat(offset + target.remaining()).isLessThanOrEqualTo(record.sizeBytes());
    readBytes.addAndGet(target.remaining());
    blocks
        .subMap(offset, offset + target.remaining())
        .forEach((at, number) -> target.put((int) (at - offset), block(number), 0, BLOCK));
    return CompletableFuture.completedStage(null);
  }

  @Override
  public CompletionStage<Void> write(long offset, ByteBuffer source, Flight flight) {
    beforeWrite.run();
    if (offset == failingOffset) {
      return CompletableFuture.failedStage(
          new KurveException(ErrorCode.FENCED, "the write is lost", ""));
    }
    if (offset == 0 && source.getInt(0) == ObjectKind.MAGIC) {
      source.get(0, resumePoint);
      set(0, RESUME_POINT);
      return CompletableFuture.completedStage(null);
    }
    for (int at = 0; at < source.remaining(); at += BLOCK) {
      if (source
              .slice(at, BLOCK - Long.BYTES)
              .mismatch(source.slice(at + Long.BYTES, BLOCK - Long.BYTES))
          >= 0) {
        throw new AssertionError("a block that no test wrote, at " + (offset + at));
      }
      set(offset + at, source.getLong(at));
    }
    return CompletableFuture.completedStage(null);
  }

  @Override
  public Volume volume() {
    return record;
  }

  @Override
  public AttachmentId attachment() {
    return new AttachmentId(record.id().value());
  }

  @Override
  public CompletionStage<Void> flush() {
    return CompletableFuture.completedStage(null);
  }

  @Override
  public CompletionStage<Void> close() {
    attached = false;
    return CompletableFuture.completedStage(null);
  }

  @Override
  public CompletionStage<Void> discard(long offset, long length, Flight flight) {
    blocks.subMap(offset, offset + length).clear();
    return CompletableFuture.completedStage(null);
  }

  @Override
  public CompletionStage<Void> writeZeroes(long offset, long length, Flight flight) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void allAskedAgain() {
    throw new UnsupportedOperationException();
  }

  @Override
  public CompletionStage<Volume> refresh() {
    throw new UnsupportedOperationException();
  }

  @Override
  public CompletionStage<String> fenced() {
    throw new UnsupportedOperationException();
  }

  @Override
  public void abort(String why) {
    throw new UnsupportedOperationException();
  }
}
