package io.kurve.dist.harness;

import io.kurve.client.BlockVolume;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.unit.Geometry;
import io.kurve.testkit.history.BlockHistory;
import io.kurve.testkit.history.VolumeModel;
import io.kurve.testkit.time.SeededRandom;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * A volume that a client has open. What it asks for and gets goes into the volume's model, whose
 * lock says in which order: a request is noted before it is sent, its answer after it has come.
 */
final class Session {
  /** Of a request. */
  enum End {
    DONE,
    FENCED
  }

  /** What a client asks for. */
  enum Habit {
    ANYTHING,
    WHOLE_BLOCKS,
    /** It stays with whoever answers: no write that fails tells it of another leader. */
    READS
  }

  private static final long SPREAD = 0x9E3779B97F4A7C15L;
  private static final int WORD = BlockHistory.WORD_BYTES;

  private final BlockVolume volume;
  private final VolumeModel model;
  private final AtomicLong stamps;

  /**
   * @param stamps what makes the words of each write unlike all others
   */
  Session(BlockVolume volume, VolumeModel model, AtomicLong stamps) {
    this.volume = volume;
    this.model = model;
    this.stamps = stamps;
  }

  AttachmentId attachment() {
    return volume.attachment();
  }

  /**
   * One random request from beginning to end, mostly where others are at work.
   *
   * @param random the caller's alone
   */
  End request(SeededRandom random, Habit habit) throws InterruptedException {
    int[] run =
        VolumeModel.HOT_RUNS.get(
            random.chance(2) ? 0 : random.nextInt(VolumeModel.HOT_RUNS.size()));
    int runBytes = run[1] * Geometry.BLOCK_BYTES;
    boolean wholeBlocks = !random.chance(5) || habit == Habit.WHOLE_BLOCKS;
    int unit = wholeBlocks ? Geometry.BLOCK_BYTES : WORD;
    int most = wholeBlocks ? Math.min(3, run[1]) : runBytes / WORD;
    int length = unit * (1 + random.nextInt(most));
    int from = random.nextInt((runBytes - length) / unit + 1) * unit;
    long offset = (long) run[0] * Geometry.BLOCK_BYTES + from;
    if (habit == Habit.READS) {
      return read(offset, length);
    }
    return switch (random.nextInt(20)) {
      case 0 -> change("discard", offset, new byte[length], () -> volume.discard(offset, length));
      case 1 ->
          change("zeroes", offset, new byte[length], () -> volume.writeZeroes(offset, length));
      case 2 -> end(volume.flush());
      case 3, 4, 5, 6, 7, 8, 9 -> read(offset, length);
      default -> {
        byte[] bytes = content(length);
        yield change("write", offset, bytes, () -> volume.write(offset, ByteBuffer.wrap(bytes)));
      }
    };
  }

  private byte[] content(int length) {
    ByteBuffer bytes = ByteBuffer.allocate(length);
    long stamp = stamps.incrementAndGet() * SPREAD;
    while (bytes.hasRemaining()) {
      bytes.putLong(stamp);
    }
    return bytes.array();
  }

  private End change(String what, long offset, byte[] bytes, Supplier<CompletionStage<Void>> call)
      throws InterruptedException {
    VolumeModel.Request request;
    synchronized (model) {
      String name = "%s of %d at %d by %s".formatted(what, bytes.length, offset, attachment());
      request = model.write(attachment(), offset, bytes, name);
    }
    End end = end(call.get());
    if (end == End.DONE) {
      synchronized (model) {
        request.wrote();
      }
    }
    return end;
  }

  End read(long offset, int length) throws InterruptedException {
    VolumeModel.Request request;
    synchronized (model) {
      String name = "read of %d at %d by %s".formatted(length, offset, attachment());
      request = model.read(attachment(), offset, length, name);
    }
    byte[] seen = new byte[length];
    End end = end(volume.read(offset, ByteBuffer.wrap(seen)));
    if (end == End.DONE) {
      synchronized (model) {
        request.read(seen);
      }
    }
    return end;
  }

  private static End end(CompletionStage<Void> stage) throws InterruptedException {
    try {
      Host.await(stage);
      return End.DONE;
    } catch (KurveException refused) {
      if (refused.code() == ErrorCode.FENCED) {
        return End.FENCED;
      }
      throw new AssertionError("a request ends with " + refused.oneLine(), refused);
    }
  }

  /** Ends when nothing of it can be under way any more. */
  void close() throws InterruptedException {
    var _ = Host.insist(volume::close);
  }
}
