package io.kurve.dist.harness;

import io.kurve.blockdev.fuse.VolatileWrites;
import io.kurve.client.BlockVolume;
import io.kurve.client.Flight;
import io.kurve.core.disk.Disk;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.metadata.Volume;
import io.kurve.testkit.volume.VolumeFixture;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Lets a disk of this process be mounted as a file, by what serves volumes. The kernel caches
 * nothing of it: a write of another process is a write here, its sync a sync.
 */
final class DiskFile implements BlockVolume, VolatileWrites {
  private static final int ZEROS = 1 << 20;

  /** Linux' flag of a file: a write that has returned is durable. */
  private static final int O_DSYNC = 0x1000;

  /** From the file's flags in the kernel's request to the bytes that are written. */
  private static final int FROM_FLAGS_TO_BYTES = 8;

  private final Disk disk;
  private final AttachmentId number;

  DiskFile(Disk disk, int number) {
    this.disk = disk;
    this.number = new AttachmentId(number);
  }

  private interface Action {
    void run() throws IOException;
  }

  private static CompletionStage<Void> done(Action action) {
    try {
      action.run();
      return CompletableFuture.completedStage(null);
    } catch (IOException | RuntimeException e) {
      return CompletableFuture.failedStage(e);
    }
  }

  @Override
  public Volume volume() {
    return VolumeFixture.builder().name(disk.name()).sizeBytes(disk.sizeBytes()).build();
  }

  @Override
  public AttachmentId attachment() {
    return number;
  }

  @Override
  public CompletionStage<Void> read(long offset, ByteBuffer target, Flight flight) {
    return done(() -> disk.read(offset, target.duplicate()));
  }

  @Override
  public CompletionStage<Void> write(long offset, ByteBuffer source, Flight flight) {
    boolean durable = (fileFlags(source) & O_DSYNC) != 0;
    return done(() -> {
      if (durable) {
        // Such a write wants its memory aligned, or on the heap.
        disk.writeDurably(
            offset, ByteBuffer.allocate(source.remaining()).put(source.duplicate()).flip());
      } else {
        disk.write(offset, source.duplicate());
      }
    });
  }

  /** No volume asks for them, so they are read where they lie: before what is written. */
  private static int fileFlags(ByteBuffer written) {
    long address = MemorySegment.ofBuffer(written).address() - FROM_FLAGS_TO_BYTES;
    return MemorySegment.ofAddress(address).reinterpret(Integer.BYTES).get(ValueLayout.JAVA_INT, 0);
  }

  @Override
  public CompletionStage<Void> flush() {
    return done(disk::sync);
  }

  @Override
  public CompletionStage<Void> discard(long offset, long length, Flight flight) {
    return writeZeroes(offset, length, flight);
  }

  @Override
  public CompletionStage<Void> writeZeroes(long offset, long length, Flight flight) {
    return done(() -> {
      for (long at = offset; at < offset + length; at += ZEROS) {
        disk.write(at, ByteBuffer.allocate((int) Math.min(ZEROS, offset + length - at)));
      }
    });
  }

  @Override
  public void allAskedAgain() {
    throw new IllegalStateException("it is served by one process only");
  }

  @Override
  public CompletionStage<Volume> refresh() {
    return CompletableFuture.completedStage(volume());
  }

  /** Never. */
  @Override
  public CompletionStage<String> fenced() {
    return new CompletableFuture<>();
  }

  @Override
  public void abort(String why) {}

  @Override
  public CompletionStage<Void> close() {
    return CompletableFuture.completedStage(null);
  }
}
