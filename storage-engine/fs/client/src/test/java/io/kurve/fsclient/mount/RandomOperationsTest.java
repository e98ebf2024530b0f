package io.kurve.fsclient.mount;

import static io.kurve.fsclient.mount.TestFileSystem.MIB;
import static io.kurve.fsclient.mount.TestFileSystem.bytes;
import static io.kurve.fsclient.mount.TestHost.O_APPEND;
import static io.kurve.fsclient.mount.TestHost.O_RDWR;
import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.fsclient.CacheMode;
import io.kurve.fsclient.mount.TestHost.Open;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Two mounts take turns on a few files, while hosts are killed and the bucket fails. */
@Timeout(120)
final class RandomOperationsTest {
  private static final int FILES = 3;
  private static final int TURNS = 12;
  private static final int STEPS = 20;

  @TempDir private Path root;

  @ParameterizedTest
  @CsvSource({
    "1, 0, false",
    "2, 0, false",
    "3, 0, false",
    "4, 1000000, false",
    "5, 1000000, false",
    "6, 20000, false",
    "7, 0, true",
    "8, 1000000, true"
  })
  void f8f10f12f13FilesEqualTheModel(long seed, long maxInlineBytes, boolean encrypted) {
    Random random = new Random(seed);
    Random faults = new Random(-seed);
    try (TestFileSystem fs = new TestFileSystem(root).encrypted(encrypted)) {
      if (maxInlineBytes > 0) {
        fs.allowInlineSlices(maxInlineBytes);
      }
      List<TestHost> hosts = List.of(fs.mount("a"), fs.mount("b", CacheMode.THROUGH, 2 * MIB));
      byte[][] model = new byte[FILES][0];
      for (int i = 0; i < FILES; i++) {
        hosts.getFirst().save("f" + i, model[i]);
      }
      fs.slices.fails = () -> faults.nextInt(40) == 0;
      for (TestHost host : hosts) {
        host.killedDuring = request -> request.hasSlot() && faults.nextInt(15) == 0;
        host.killedBeforeAnswer = () -> faults.nextInt(30) == 0;
      }
      for (int turn = 0; turn < TURNS; turn++) {
        TestHost host = hosts.get(random.nextInt(hosts.size()));
        int index = random.nextInt(FILES);
        Open file = host.open("f" + index, O_RDWR);
        for (int step = 0; step < STEPS; step++) {
          model[index] = step(host, file, model[index], random);
          assertThat(host.size(file)).isEqualTo(model[index].length);
        }
        host.close(file);
      }
      for (TestHost host : hosts) {
        for (int i = 0; i < FILES; i++) {
          assertThat(Arrays.mismatch(host.load("f" + i), model[i])).isEqualTo(-1);
        }
        assertThat(host.mounts().lost()).isEmpty();
      }
    }
  }

  private static byte[] step(TestHost host, Open file, byte[] model, Random random) {
    // Ranges gather at the start and around a block's end, where they overlap often.
    int offset = (random.nextBoolean() ? 0 : BLOCK_BYTES - 150_000) + random.nextInt(200_000);
    int length = 1 + random.nextInt(random.nextBoolean() ? 5_000 : 150_000);
    int from = Math.min(offset, model.length);
    int to = Math.min(offset + length, model.length);
    switch (random.nextInt(12)) {
      case 0 -> {
        host.truncate(file, offset);
        return Arrays.copyOf(model, offset);
      }
      case 1 -> {
        host.punch(file, offset, length);
        Arrays.fill(model, from, to, (byte) 0);
      }
      case 2 -> host.fsync(file);
      case 3, 4, 5 ->
          assertThat(host.read(file, offset, length))
              .isEqualTo(Arrays.copyOfRange(model, from, to));
      case 6, 7 -> {
        byte[] data = bytes(random.nextLong(), length);
        Open appending = new Open(file.inode(), file.handle(), O_RDWR | O_APPEND, false);
        assertThat(host.write(appending, 0, data)).isEqualTo(length);
        return with(model, model.length, data);
      }
      default -> {
        byte[] data = bytes(random.nextLong(), length);
        assertThat(host.write(file, offset, data)).isEqualTo(length);
        return with(model, offset, data);
      }
    }
    return model;
  }

  private static byte[] with(byte[] model, int offset, byte[] data) {
    byte[] next = Arrays.copyOf(model, Math.max(model.length, offset + data.length));
    System.arraycopy(data, 0, next, offset, data.length);
    return next;
  }
}
