package io.kurve.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.client.BlockVolume;
import io.kurve.client.Flight;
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

  final NavigableMap<Long, Long> blocks;
  final AtomicLong readBytes = new AtomicLong();
  Volume record;
  boolean attached;
  Runnable beforeWrite = () -> {};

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

  private static ByteBuffer block(long number) {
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
    throw new UnsupportedOperationException();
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
