package io.kurve.metaserver.volume;

import io.kurve.client.BlockVolume;
import io.kurve.client.Flight;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.metadata.Volume;
import io.kurve.core.time.EventLoop;
import io.kurve.testkit.volume.VolumeFixture;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A volume in a sparse file, for trees that exceed the heap. A request takes a millisecond. */
public final class FileVolume implements BlockVolume {
  private static final Duration LATENCY = Duration.ofMillis(1);

  private final EventLoop loop;
  private final RandomAccessFile file;
  private final CompletableFuture<String> fenced = new CompletableFuture<>();
  private long sizeBytes;
  private long bytesRead;

  private interface FileOperation {
    void run() throws IOException;
  }

  /**
   * @param minBytes a shorter file is extended
   */
  public FileVolume(EventLoop loop, Path path, long minBytes) throws IOException {
    this.loop = loop;
    this.file = new RandomAccessFile(path.toFile(), "rw");
    this.sizeBytes = Math.max(minBytes, file.length());
    file.setLength(sizeBytes);
  }

  public CompletionStage<Long> growTo(long bytes) {
    return later(
            () -> {
              file.setLength(bytes);
              sizeBytes = bytes;
            })
        .thenApply(_ -> bytes);
  }

  public long bytesRead() {
    return bytesRead;
  }

  @Override
  public CompletionStage<Void> read(long offset, ByteBuffer target, Flight flight) {
    bytesRead += target.remaining();
    return later(() -> {
      file.seek(offset);
      file.readFully(target.array(), target.arrayOffset() + target.position(), target.remaining());
    });
  }

  @Override
  public CompletionStage<Void> write(long offset, ByteBuffer source, Flight flight) {
    return later(() -> {
      file.seek(offset);
      file.write(source.array(), source.arrayOffset() + source.position(), source.remaining());
    });
  }

  private CompletionStage<Void> later(FileOperation operation) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    loop.schedule(LATENCY, () -> complete(operation, done));
    return done;
  }

  private static void complete(FileOperation operation, CompletableFuture<Void> done) {
    try {
      operation.run();
      done.complete(null);
    } catch (IOException failure) {
      done.completeExceptionally(failure);
    }
  }

  @Override
  public CompletionStage<Void> writeZeroes(long offset, long length, Flight flight) {
    return write(offset, ByteBuffer.allocate(Math.toIntExact(length)), flight);
  }

  @Override
  public CompletionStage<Void> discard(long offset, long length, Flight flight) {
    return writeZeroes(offset, length, flight);
  }

  /** The file need not outlive the machine, so nothing is synced. */
  @Override
  public CompletionStage<Void> flush() {
    return CompletableFuture.completedStage(null);
  }

  @Override
  public Volume volume() {
    return VolumeFixture.builder().sizeBytes(sizeBytes).build();
  }

  @Override
  public CompletionStage<Volume> refresh() {
    return CompletableFuture.completedStage(volume());
  }

  @Override
  public AttachmentId attachment() {
    return new AttachmentId(1);
  }

  @Override
  public void allAskedAgain() {
    // No request outlives this object.
  }

  @Override
  public CompletionStage<String> fenced() {
    return fenced;
  }

  @Override
  public void abort(String why) {
    fenced.complete(why);
  }

  @Override
  public CompletionStage<Void> close() {
    return later(file::close);
  }
}
