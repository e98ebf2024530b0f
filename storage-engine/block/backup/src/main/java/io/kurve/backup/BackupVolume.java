package io.kurve.backup;

import io.kurve.backup.spi.Progress;
import io.kurve.client.BlockVolume;
import io.kurve.client.Flight;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Volume;
import io.kurve.core.unit.Geometry;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;

/**
 * Shows a backup as a volume, without a cluster (rule R11). Writes stay in this process's memory,
 * so that a file system can replay its journal and no decrypted data reaches a file.
 */
public final class BackupVolume implements BlockVolume {
  private static final int BLOCK = Geometry.BLOCK_BYTES;
  private static final int MAX_SEGMENTS = 16;
  private static final int MAX_PACKS = 16;

  /** The largest log of xfs. */
  private static final long MAX_WRITTEN_BYTES = 2L << 30;

  private final Download download;
  private final Executor threads;
  private final AttachmentId attachment;
  private final Volume volume;
  private final LoadingCache<Integer, SegmentContent> segments = new LoadingCache<>(MAX_SEGMENTS);
  private final LoadingCache<String, byte[]> packs = new LoadingCache<>(MAX_PACKS);

  /** Each request may hold a pack. */
  private final Semaphore requests = new Semaphore(Workers.MAX_PACKS);

  private final Arena memory = Arena.ofShared();
  private final Map<Long, MemorySegment> written = new ConcurrentHashMap<>();
  private final CompletableFuture<String> aborted = new CompletableFuture<>();

  /** Finds the backup, authenticates its manifest, and takes a lease. */
  public BackupVolume(
      Repository repository,
      Selection selection,
      Optional<EncryptionKey> key,
      AttachmentId attachment,
      Progress progress) {
    this.download =
        new Download(
            repository, selection, key, repository.newId(Stream.empty()).value(), progress);
    this.threads = repository.threads();
    this.attachment = attachment;
    Description.Shape shape = download.shape();
    this.volume =
        new Volume(
            new VolumeId(1),
            selection.name().toString(),
            shape.sizeBytes(),
            shape.logicalBlockBytes(),
            shape.shared(),
            1,
            Volume.State.ACTIVE,
            download.description().source().taken(),
            shape.formatted(),
            shape.sizeBytes());
  }

  public Backup backup() {
    return download.backup();
  }

  /** Call this every few minutes, because an idle volume must keep its backup too. */
  public void renewLease() {
    download.renewLeaseIfDue();
  }

  @Override
  public CompletionStage<Void> read(long offset, ByteBuffer target, Flight flight) {
    MemorySegment bytes = MemorySegment.ofBuffer(target);
    return forEachBlock(
        offset,
        bytes.byteSize(),
        (block, within, done, length) ->
            MemorySegment.copy(readable(block), within, bytes, done, length));
  }

  @Override
  public CompletionStage<Void> write(long offset, ByteBuffer source, Flight flight) {
    MemorySegment bytes = MemorySegment.ofBuffer(source);
    return forEachBlock(
        offset,
        bytes.byteSize(),
        (block, within, done, length) ->
            MemorySegment.copy(bytes, done, writable(block, length), within, length));
  }

  @Override
  public CompletionStage<Void> writeZeroes(long offset, long bytes, Flight flight) {
    return forEachBlock(
        offset,
        bytes,
        (block, within, _, length) ->
            writable(block, length).asSlice(within, length).fill((byte) 0));
  }

  @Override
  public CompletionStage<Void> discard(long offset, long length, Flight flight) {
    return writeZeroes(offset, length, flight);
  }

  private interface BlockAction {
    void run(long block, long offsetInBlock, long offsetInRequest, long length);
  }

  private CompletionStage<Void> forEachBlock(long offset, long bytes, BlockAction action) {
    return CompletableFuture.runAsync(
        () -> {
          requests.acquireUninterruptibly();
          try {
            requireServable(offset, bytes);
            long done = 0;
            while (done < bytes) {
              long within = (offset + done) % BLOCK;
              long length = Math.min(BLOCK - within, bytes - done);
              action.run((offset + done) / BLOCK, within, done, length);
              done += length;
            }
          } finally {
            requests.release();
          }
        },
        threads);
  }

  private void requireServable(long offset, long bytes) {
    if (aborted.isDone()) {
      throw new KurveException(ErrorCode.FENCED, aborted.join(), "mount the backup again");
    }
    if (offset < 0 || bytes > volume.sizeBytes() - offset) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "%d bytes at %d lie outside backup %s".formatted(bytes, offset, volume.name()),
          "stay within the volume's size");
    }
  }

  private MemorySegment readable(long block) {
    MemorySegment changed = written.get(block);
    if (changed != null) {
      return changed;
    }
    int segment = Math.toIntExact(block / Place.SEGMENT_BLOCKS);
    int inSegment = Math.toIntExact(block % Place.SEGMENT_BLOCKS);
    return segments
        .get(segment, () -> download.reader().content(segment))
        .pieceOf(inSegment)
        .map(piece ->
            MemorySegment.ofArray(packs.get(piece.key(), piece.download()))
                .asSlice(piece.offsetOf(inSegment), BLOCK))
        .orElseGet(() -> MemorySegment.ofArray(new byte[BLOCK]));
  }

  private MemorySegment writable(long block, long changedBytes) {
    // Overwriting a whole block needs no download.
    MemorySegment before =
        changedBytes == BLOCK ? MemorySegment.ofArray(new byte[BLOCK]) : readable(block);
    return written.computeIfAbsent(
        block,
        _ -> {
          if (written.size() >= MAX_WRITTEN_BYTES / BLOCK) {
            throw new KurveException(
                ErrorCode.NO_SPACE,
                "more than 2 GiB were written to the device of backup " + volume.name(),
                "restore the backup to change more");
          }
          return memory.allocate(BLOCK).copyFrom(before);
        });
  }

  @Override
  public Volume volume() {
    return volume;
  }

  @Override
  public AttachmentId attachment() {
    return attachment;
  }

  @Override
  public CompletionStage<Void> flush() {
    return CompletableFuture.runAsync(() -> requireServable(0, 0), threads);
  }

  /** No other process resumes this volume. */
  @Override
  public void allAskedAgain() {}

  @Override
  public CompletionStage<Volume> refresh() {
    return CompletableFuture.completedStage(volume);
  }

  @Override
  public CompletionStage<String> fenced() {
    return aborted;
  }

  @Override
  public void abort(String why) {
    aborted.complete(why);
  }

  @Override
  public CompletionStage<Void> close() {
    abort("backup " + volume.name() + " is closed");
    return CompletableFuture.runAsync(
        () -> {
          download.close();
          requests.acquireUninterruptibly(Workers.MAX_PACKS);
          if (memory.scope().isAlive()) {
            memory.close();
          }
          requests.release(Workers.MAX_PACKS);
        },
        threads);
  }
}
