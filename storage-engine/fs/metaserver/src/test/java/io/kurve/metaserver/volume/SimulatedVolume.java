package io.kurve.metaserver.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.client.BlockVolume;
import io.kurve.client.Flight;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.metadata.Volume;
import io.kurve.testkit.time.SeededRandom;
import io.kurve.testkit.volume.VolumeFixture;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A sparse volume in memory. A request takes effect and ends only when the test lets it. */
public final class SimulatedVolume implements BlockVolume {
  public static final int BLOCK = 4096;

  private final Map<Long, byte[]> blocks;
  private final Set<Long> lost = new HashSet<>();
  private final List<Request> pending = new ArrayList<>();
  private final CompletableFuture<String> fenceKnown = new CompletableFuture<>();
  private Predicate<Request> held = _ -> false;
  private long sizeBytes;
  private boolean fenced;
  private long bytesRead;
  private int writes;

  public record Request(
      boolean isWrite, long offset, ByteBuffer buffer, CompletableFuture<Void> done) {
    public long end() {
      return offset + buffer.remaining();
    }
  }

  public SimulatedVolume(long sizeBytes) {
    this(sizeBytes, new HashMap<>());
  }

  private SimulatedVolume(long sizeBytes, Map<Long, byte[]> blocks) {
    this.sizeBytes = sizeBytes;
    this.blocks = blocks;
  }

  /**
   * A copy as a crash would leave it: of the writes in flight, only the chosen blocks have landed.
   */
  public SimulatedVolume afterCrash(LongPredicate lands) {
    SimulatedVolume copy = new SimulatedVolume(sizeBytes, new HashMap<>(blocks));
    copy.lost.addAll(lost);
    pending.stream().filter(Request::isWrite).forEach(request -> copy.store(request, lands));
    return copy;
  }

  /** Another attachment. This one is fenced, and learns that only from its next request. */
  public SimulatedVolume takeOver() {
    fenced = true;
    return new SimulatedVolume(sizeBytes, blocks);
  }

  public void resize(long bytes) {
    sizeBytes = bytes;
  }

  public void hold(Predicate<Request> requests) {
    held = requests;
  }

  public List<Request> pending() {
    return List.copyOf(pending);
  }

  public long bytesRead() {
    return bytesRead;
  }

  public int writes() {
    return writes;
  }

  public byte[] block(long number) {
    return blocks.getOrDefault(number, new byte[BLOCK]).clone();
  }

  public void setBlock(long number, byte[] content) {
    blocks.put(number, content);
  }

  public void flipBit(long number) {
    byte[] content = block(number);
    content[100] ^= 1;
    setBlock(number, content);
  }

  public void lose(long number) {
    lost.add(number);
  }

  /** Ends one request that is not held, chosen at random; null if there is none. */
  public @Nullable Request endOne(SeededRandom random) {
    int[] ready =
        IntStream.range(0, pending.size())
            .filter(index -> !held.test(pending.get(index)))
            .toArray();
    if (ready.length == 0) {
      return null;
    }
    Request request = pending.remove(ready[random.nextInt(ready.length)]);
    if (fenced) {
      fail(request, ErrorCode.FENCED);
    } else if (request.end() > sizeBytes) {
      fail(request, ErrorCode.INVALID_ARGUMENT);
    } else if (request.isWrite()) {
      assertThat(pending)
          .as("F2: no request overlaps a write")
          .noneMatch(other ->
              other.offset() < request.end()
                  && request.offset() < other.end()
                  && other.offset() > 0);
      writes++;
      store(request, _ -> true);
      request.done().complete(null);
    } else {
      load(request);
    }
    return request;
  }

  private void store(Request request, LongPredicate lands) {
    assertThat(request.offset() % BLOCK + request.end() % BLOCK).as("whole blocks").isZero();
    for (long offset = request.offset(); offset < request.end(); offset += BLOCK) {
      if (lands.test(offset / BLOCK)) {
        byte[] content = new byte[BLOCK];
        request.buffer().get((int) (offset - request.offset()), content);
        blocks.put(offset / BLOCK, content);
        lost.remove(offset / BLOCK);
      }
    }
  }

  private void load(Request request) {
    bytesRead += request.buffer().remaining();
    for (long offset = request.offset(); offset < request.end(); ) {
      if (lost.contains(offset / BLOCK)) {
        fail(request, ErrorCode.DATA_LOST);
        return;
      }
      int inBlock = (int) (offset % BLOCK);
      int length = (int) Math.min(BLOCK - inBlock, request.end() - offset);
      request
          .buffer()
          .put((int) (offset - request.offset()), block(offset / BLOCK), inBlock, length);
      offset += length;
    }
    request.done().complete(null);
  }

  private static void fail(Request request, ErrorCode code) {
    request.done().completeExceptionally(new KurveException(code, "simulated " + code, ""));
  }

  private CompletionStage<Void> submit(boolean isWrite, long offset, ByteBuffer buffer) {
    Request request = new Request(isWrite, offset, buffer.slice(), new CompletableFuture<>());
    pending.add(request);
    return request.done();
  }

  @Override
  public Volume volume() {
    return VolumeFixture.builder().sizeBytes(sizeBytes).build();
  }

  @Override
  public CompletionStage<Void> read(long offset, ByteBuffer target, Flight flight) {
    return submit(false, offset, target);
  }

  @Override
  public CompletionStage<Void> write(long offset, ByteBuffer source, Flight flight) {
    return submit(true, offset, source);
  }

  @Override
  public CompletionStage<String> fenced() {
    return fenceKnown;
  }

  @Override
  public void abort(String why) {
    fenced = true;
    fenceKnown.complete(why);
  }

  @Override
  public AttachmentId attachment() {
    throw new UnsupportedOperationException();
  }

  @Override
  public CompletionStage<Void> flush() {
    throw new UnsupportedOperationException();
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
  public CompletionStage<Void> close() {
    throw new UnsupportedOperationException();
  }
}
