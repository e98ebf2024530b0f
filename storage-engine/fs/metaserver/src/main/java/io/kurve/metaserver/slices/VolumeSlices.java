package io.kurve.metaserver.slices;

import io.kurve.client.BlockVolume;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.time.EventLoop;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.ManagedSlices;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.metaserver.slices.SliceRecords.Placement;
import io.kurve.metaserver.store.KeyValueStore;
import io.kurve.metaserver.store.Transaction;
import io.kurve.metaserver.volume.Checksums;
import io.kurve.metaserver.volume.LoopVolume;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Slices on a data volume. A put writes to free blocks and then records them, so a crash leaks
 * nothing. A deleted slice's blocks are reused when the deletion is durable and nobody reads them
 * (F2).
 *
 * <p>The methods of {@link ManagedSlices} may be called on any thread, and the others on the loop.
 * Stages end on the loop. When the volume has grown and is refreshed, the next put uses the new
 * space.
 */
public final class VolumeSlices implements ManagedSlices {
  /** Four slices of the largest size, which only compaction may take. */
  static final int RESERVE_BLOCKS = 4 * FileLimits.BLOCK_BYTES / Run.BLOCK_BYTES;

  /** Block numbers are ints, so about 8 TiB of a volume are usable. */
  private static final int MAX_BLOCKS = Integer.MAX_VALUE - RESERVE_BLOCKS;

  private final EventLoop loop;
  private final LoopVolume volume;
  private final KeyValueStore store;
  private final BlockAllocator allocator = new BlockAllocator();
  private final Map<SliceId, Readers> readers = new HashMap<>();
  private Runnable whenShort = () -> {};

  /** The gets of one slice that are in progress, and the blocks that wait for them. */
  private static final class Readers {
    private final List<Run> deleted = new ArrayList<>();
    private int count;
  }

  private VolumeSlices(EventLoop loop, BlockVolume volume, KeyValueStore store) {
    this.loop = loop;
    this.volume = new LoopVolume(loop, volume);
    this.store = store;
  }

  /** Reads which blocks are taken: up to 32 MiB for each TiB in use. */
  public static CompletionStage<VolumeSlices> open(
      EventLoop loop, BlockVolume volume, KeyValueStore store) {
    VolumeSlices slices = new VolumeSlices(loop, volume, store);
    return slices.onLoop(() -> slices.load(0));
  }

  private CompletionStage<VolumeSlices> load(int firstGroup) {
    return store
        .run(transaction -> SliceRecords.takenBlocks(transaction, firstGroup))
        .thenCompose(taken -> {
          taken.runs().forEach(allocator::take);
          return taken.nextGroup().isPresent()
              ? load(taken.nextGroup().getAsInt())
              : CompletableFuture.completedFuture(this);
        });
  }

  /** The same slices, with puts that may use the reserve. */
  public ManagedSlices withReserve() {
    return new ManagedSlices() {
      @Override
      public CompletionStage<Void> put(SliceId slice, ByteBuffer content) {
        return onLoop(() -> write(slice, content, true));
      }

      @Override
      public CompletionStage<ByteBuffer> get(SliceId slice, int offset, int length) {
        return VolumeSlices.this.get(slice, offset, length);
      }

      @Override
      public CompletionStage<Void> delete(SliceId slice) {
        return VolumeSlices.this.delete(slice);
      }

      @Override
      public CompletionStage<List<SliceId>> list(Optional<SliceId> after, int limit) {
        return VolumeSlices.this.list(after, limit);
      }
    };
  }

  /** Whether less than a sixteenth of the volume is free beside the reserve, or no full slice. */
  public boolean isShort() {
    return freeBlocks() - RESERVE_BLOCKS
        < Math.max(volumeBlocks() / 16, FileLimits.BLOCK_BYTES / Run.BLOCK_BYTES);
  }

  /** The listener runs on the loop for each ordinary put that finds space short. */
  public void whenShort(Runnable listener) {
    whenShort = listener;
  }

  int freeBlocks() {
    return volumeBlocks() - allocator.takenBlocks();
  }

  private int volumeBlocks() {
    return (int) Math.min(volume.sizeBytes() / Run.BLOCK_BYTES, MAX_BLOCKS);
  }

  @Override
  public CompletionStage<Void> put(SliceId slice, ByteBuffer content) {
    return onLoop(() -> write(slice, content, false));
  }

  private CompletionStage<Void> write(SliceId slice, ByteBuffer content, boolean useReserve) {
    int length = content.remaining();
    if (length > FileLimits.BLOCK_BYTES) {
      throw invalid(
          slice, "%d bytes exceed the limit of %d".formatted(length, FileLimits.BLOCK_BYTES));
    }
    int blocks = Math.ceilDiv(length, Run.BLOCK_BYTES);
    boolean fits = blocks <= freeBlocks() - (useReserve ? 0 : RESERVE_BLOCKS);
    Placement placement =
        new Placement(
            length,
            Checksums.of(content),
            fits ? allocator.allocate(blocks, volumeBlocks()) : List.of());
    if (!useReserve && isShort()) {
      loop.execute(whenShort);
    }
    if (!fits) {
      return store
          .run(transaction -> isStored(transaction, slice, placement))
          .thenAccept(stored -> {
            if (!stored) {
              throw full(slice, length);
            }
          });
    }
    AtomicBoolean recorded = new AtomicBoolean();
    return writeRuns(placement.runs(), content)
        .thenCompose(_ ->
            store.run(transaction -> {
              if (!isStored(transaction, slice, placement)) {
                if (useReserve) {
                  transaction.useReserve();
                } else {
                  transaction.useReserveForWrites();
                }
                SliceRecords.add(transaction, slice, placement);
                transaction.whenApplied(() -> recorded.set(true));
              }
              return slice;
            }))
        .whenComplete((_, _) -> {
          // A record that was applied may be durable, even if the store then failed.
          if (!recorded.get()) {
            allocator.release(placement.runs());
          }
        })
        .thenAccept(_ -> {});
  }

  private boolean isStored(Transaction transaction, SliceId slice, Placement wanted) {
    Optional<Placement> stored = SliceRecords.find(transaction, slice);
    if (stored.isPresent()
        && (stored.get().length() != wanted.length()
            || stored.get().checksum() != wanted.checksum())) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS,
          name(slice) + " is stored with another content",
          "report this as a bug: a slice id must never name two contents");
    }
    return stored.isPresent();
  }

  private CompletionStage<Void> writeRuns(List<Run> runs, ByteBuffer content) {
    List<CompletionStage<Void>> writes = new ArrayList<>();
    int start = content.position();
    for (Run run : runs) {
      ByteBuffer part = content.slice(start, Math.min(run.bytes(), content.limit() - start));
      start += part.remaining();
      // Padded, because a volume reads a block before it writes a part of it.
      writes.add(
          volume.write(
              run.offset(),
              part.remaining() == run.bytes()
                  ? part
                  : ByteBuffer.allocate(run.bytes()).put(part).clear()));
    }
    return LoopVolume.all(writes);
  }

  @Override
  public CompletionStage<ByteBuffer> get(SliceId slice, int offset, int length) {
    return onLoop(() -> {
      if (offset < 0 || length < 0) {
        throw invalid(slice, "cannot read %d bytes at offset %d".formatted(length, offset));
      }
      Readers reading = readers.computeIfAbsent(slice, _ -> new Readers());
      reading.count++;
      return store
          .run(transaction -> SliceRecords.find(transaction, slice))
          .thenCompose(found -> readRuns(found.orElseThrow(() -> missing(slice)), offset, length))
          .whenComplete((_, _) -> {
            if (--reading.count == 0) {
              readers.remove(slice);
              allocator.release(reading.deleted);
            }
          });
    });
  }

  private CompletionStage<ByteBuffer> readRuns(Placement placement, int offset, int length) {
    ByteBuffer content =
        ByteBuffer.allocate(Math.clamp((long) placement.length() - offset, 0, length));
    List<CompletionStage<Void>> reads = new ArrayList<>();
    int runStart = 0;
    for (Run run : placement.runs()) {
      int from = Math.max(offset, runStart);
      int to = Math.min(offset + content.capacity(), runStart + run.bytes());
      if (from < to) {
        reads.add(
            volume.read(run.offset() + from - runStart, content.slice(from - offset, to - from)));
      }
      runStart += run.bytes();
    }
    return LoopVolume.all(reads).thenApply(_ -> content);
  }

  @Override
  public CompletionStage<Void> delete(SliceId slice) {
    return onLoop(() ->
        store
            .run(transaction -> {
              transaction.useReserve();
              Optional<Placement> found = SliceRecords.find(transaction, slice);
              found.ifPresent(placement -> SliceRecords.remove(transaction, slice, placement));
              return found.map(Placement::runs).orElse(List.of());
            })
            .thenAccept(runs -> {
              Readers reading = readers.get(slice);
              if (reading == null) {
                allocator.release(runs);
              } else {
                reading.deleted.addAll(runs);
              }
            }));
  }

  @Override
  public CompletionStage<List<SliceId>> list(Optional<SliceId> after, int limit) {
    return onLoop(() -> store.run(transaction -> SliceRecords.list(transaction, after, limit)));
  }

  /**
   * A fenced data volume tells callers the same as a fenced store: another server is to be asked.
   */
  private <T> CompletionStage<T> onLoop(Supplier<CompletionStage<T>> work) {
    CompletableFuture<T> answer = new CompletableFuture<>();
    loop.execute(() -> {
      var unused =
          CompletableFuture.completedFuture(work)
              .thenCompose(Supplier::get)
              .whenComplete((result, failure) -> {
                if (failure == null) {
                  answer.complete(result);
                } else {
                  answer.completeExceptionally(
                      LoopVolume.hasCode(failure, ErrorCode.FENCED)
                          ? fenced()
                          : LoopVolume.cause(failure));
                }
              });
    });
    return answer;
  }

  private String name(SliceId slice) {
    return "slice %d on data volume '%s'".formatted(slice.getId(), volume.name());
  }

  private KurveException fenced() {
    return KurveException.notLeader(
        "this metaserver is fenced from data volume '%s'".formatted(volume.name()),
        "ask the MDS for the file system's metaserver",
        Optional.empty());
  }

  private KurveException missing(SliceId slice) {
    return new KurveException(
        ErrorCode.NOT_FOUND, name(slice) + " does not exist", "fetch the file's map again");
  }

  private KurveException invalid(SliceId slice, String why) {
    return new KurveException(
        ErrorCode.INVALID_ARGUMENT, name(slice) + ": " + why, "report this as a bug of the client");
  }

  private KurveException full(SliceId slice, int length) {
    return new KurveException(
        ErrorCode.NO_SPACE,
        "%s needs %d bytes, but %d are free"
            .formatted(
                name(slice),
                length,
                (long) Math.max(0, freeBlocks() - RESERVE_BLOCKS) * Run.BLOCK_BYTES),
        "wait for compaction, delete files, or raise the file system's quota");
  }
}
