package io.kurve.dist.process;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;

/**
 * Threads that append records of up to 128 KiB to a file, without a lock and from unaligned
 * buffers. A record starts with its writer's number. The rest follows from that and its own number.
 */
final class ConcurrentAppends {
  private static final int MAX_RECORD_BYTES = 128 << 10;
  private static final int PAGE_BYTES = 4096;

  private ConcurrentAppends() {}

  /**
   * Appends through all paths at once, and asserts that each path then has every record exactly
   * once, in one piece and in its writer's order.
   *
   * @param paths of one file, with one writer for each
   * @param progress runs after each of the first writer's records, with the record's number
   */
  static void appendAndVerify(List<Path> paths, int records, IntConsumer progress)
      throws Exception {
    List<FutureTask<Void>> writers = new ArrayList<>();
    for (Path path : paths) {
      int writer = writers.size();
      writers.add(
          new FutureTask<>(() -> {
            append(path, writer, records, writer == 0 ? progress : _ -> {});
            return null;
          }));
    }
    writers.forEach(Thread.ofPlatform().daemon()::start);
    for (FutureTask<Void> writer : writers) {
      writer.get(Deadline.HANG.toSeconds(), TimeUnit.SECONDS);
    }
    for (Path path : paths) {
      assertThat(countRecords(path, paths.size()))
          .as("each writer's records in %s", path)
          .containsOnly(records);
    }
  }

  private static void append(Path path, int writer, int records, IntConsumer progress)
      throws IOException {
    SplittableRandom random = new SplittableRandom(writer);
    ByteBuffer memory = ByteBuffer.allocateDirect(MAX_RECORD_BYTES + PAGE_BYTES);
    try (FileChannel file = FileChannel.open(path, CREATE, APPEND)) {
      for (int number = 0; number < records; number++) {
        byte[] record = record(writer, number);
        ByteBuffer unaligned = memory.slice(random.nextInt(PAGE_BYTES), record.length);
        assertThat(file.write(unaligned.put(record).flip())).isEqualTo(record.length);
        progress.accept(number);
        // Half of the writers never sync, so that their hosts fill whole slices.
        if (writer % 2 == 1 && random.nextInt(8) == 0) {
          file.force(false);
        }
      }
    }
  }

  private static int[] countRecords(Path path, int writers) throws IOException {
    ByteBuffer content = ByteBuffer.wrap(Files.readAllBytes(path));
    int[] counts = new int[writers];
    while (content.hasRemaining()) {
      int offset = content.position();
      int writer = content.get(offset);
      assertThat(writer)
          .as("the writer of the record at %d in %s", offset, path)
          .isBetween(0, writers - 1);
      byte[] record = record(writer, counts[writer]);
      ByteBuffer found = content.slice(offset, Math.min(record.length, content.remaining()));
      assertThat(found.mismatch(ByteBuffer.wrap(record)))
          .as(
              "the first wrong byte in record %d of writer %d, which has %d bytes at %d in %s",
              counts[writer], writer, record.length, offset, path)
          .isEqualTo(-1);
      counts[writer]++;
      content.position(offset + record.length);
    }
    return counts;
  }

  private static byte[] record(int writer, int number) {
    SplittableRandom random = new SplittableRandom(((long) writer << 32) + number);
    int length =
        switch (random.nextInt(4)) {
          case 0 -> MAX_RECORD_BYTES;
          case 1 -> random.nextInt(1, 100);
          case 2 -> random.nextInt(1, 2 * PAGE_BYTES);
          default -> random.nextInt(1, MAX_RECORD_BYTES);
        };
    byte[] record = new byte[length];
    random.nextBytes(record);
    record[0] = (byte) writer;
    return record;
  }
}
