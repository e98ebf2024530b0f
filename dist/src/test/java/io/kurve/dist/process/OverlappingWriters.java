package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.disk.Disk;
import io.kurve.core.disk.FileDisk;
import io.kurve.testkit.history.BlockHistory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * Threads that write and read the same few blocks of a device past the cache. fio never has two
 * writes of one block in flight, so it can't see one that takes effect again after the other.
 */
final class OverlappingWriters implements AutoCloseable {
  private static final int THREADS = 6;
  private static final int BLOCKS = 2;

  private final Disk device;
  private final long offset;
  private final AtomicLong words = new AtomicLong();
  private final List<FutureTask<Long>> threads = new ArrayList<>();

  /** A block is one word again and again, which stands for it here. Each guards itself. */
  private final List<BlockHistory> histories =
      Stream.generate(() -> new BlockHistory(Long.BYTES)).limit(BLOCKS).toList();

  private volatile boolean over;

  private OverlappingWriters(Disk device, long offset) {
    this.device = device;
    this.offset = offset;
  }

  static OverlappingWriters start(String path, long offset) throws IOException {
    try (Disk device = FileDisk.open(Path.of(path))) {
      device.writeDurably(offset, Disk.allocateAligned(BLOCKS * Disk.ALIGNMENT));
    }
    OverlappingWriters writers = new OverlappingWriters(FileDisk.open(Path.of(path)), offset);
    for (int i = 0; i < THREADS; i++) {
      int who = i;
      FutureTask<Long> task = new FutureTask<>(() -> writers.run(who));
      writers.threads.add(task);
      var _ = Thread.ofPlatform().daemon().name("overlapping-" + who).start(task);
    }
    return writers;
  }

  private long run(int who) throws IOException {
    SplittableRandom random = new SplittableRandom(who);
    ByteBuffer bytes = Disk.allocateAligned(Disk.ALIGNMENT);
    long requests = 0;
    for (; !over; requests++) {
      int block = random.nextInt(BLOCKS);
      long at = offset + (long) block * Disk.ALIGNMENT;
      if (random.nextBoolean()) {
        write(who, histories.get(block), at, bytes.clear());
      } else {
        read(who, histories.get(block), at, bytes.clear());
      }
    }
    return requests;
  }

  private void write(int who, BlockHistory history, long at, ByteBuffer bytes) throws IOException {
    long word = words.incrementAndGet();
    while (bytes.hasRemaining()) {
      bytes.putLong(word);
    }
    BlockHistory.Operation write;
    synchronized (history) {
      write = history.write(who, 0, wordOf(bytes), "write " + word);
    }
    device.writeDurably(at, bytes.flip());
    synchronized (history) {
      history.wrote(write);
    }
  }

  private void read(int who, BlockHistory history, long at, ByteBuffer bytes) throws IOException {
    BlockHistory.Operation read;
    synchronized (history) {
      read = history.read(who, 0, "read by " + who);
    }
    device.readDirect(at, bytes);
    synchronized (history) {
      history.sawBytes(read, wordOf(bytes));
    }
  }

  private static byte[] wordOf(ByteBuffer block) {
    int rest = Disk.ALIGNMENT - Long.BYTES;
    assertThat(block.slice(0, rest).mismatch(block.slice(Long.BYTES, rest)))
        .as("where the block is torn")
        .isNegative();
    byte[] word = new byte[Long.BYTES];
    block.get(0, word);
    return word;
  }

  /** Throws when a request has failed, or no order of them explains what was read. */
  @Override
  public void close()
      throws IOException, InterruptedException, ExecutionException, TimeoutException {
    over = true;
    try (device) {
      for (FutureTask<Long> thread : threads) {
        assertThat(thread.get(1, TimeUnit.MINUTES)).as("requests").isPositive();
      }
    }
    histories.forEach(history -> assertThat(history.impossible()).isEmpty());
  }
}
