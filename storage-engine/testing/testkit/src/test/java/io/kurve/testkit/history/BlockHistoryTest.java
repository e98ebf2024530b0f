package io.kurve.testkit.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.testkit.history.BlockHistory.Operation;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class BlockHistoryTest {
  private final BlockHistory history = new BlockHistory(4);

  private Operation write(long writer, int from, int... bytes) {
    byte[] content = new byte[bytes.length];
    for (int i = 0; i < bytes.length; i++) {
      content[i] = (byte) bytes[i];
    }
    return history.write(writer, from, content, "write of " + writer);
  }

  private void read(int... seen) {
    byte[] content = new byte[seen.length];
    for (int i = 0; i < seen.length; i++) {
      content[i] = (byte) seen[i];
    }
    Operation read = history.read(9, 0, "read");
    history.sawBytes(read, content);
  }

  @Test
  void aWriteThatReturnedIsSeen() {
    history.wrote(write(1, 0, 7, 7, 7, 7));
    read(0, 0, 0, 0);
    assertThat(history.impossible()).isPresent();
  }

  @Test
  void aWriteThatNeverReturnedMayHaveHappenedOrNot() {
    Operation _ = write(1, 0, 7, 7, 7, 7);
    read(0, 0, 0, 0);
    read(7, 7, 7, 7);
    assertThat(history.impossible()).isEmpty();
    read(0, 0, 0, 0);
    assertThat(history.impossible()).isPresent();
  }

  @Test
  void whatIsSealedHappensNowOrNever() {
    Operation _ = write(1, 0, 7, 7, 7, 7);
    history.seal(1);
    history.wrote(write(2, 0, 8, 8, 8, 8));
    read(7, 7, 7, 7);
    assertThat(history.impossible()).isPresent();
  }

  @Test
  void whatIsSealedMayHaveHappenedAfterAnotherWritersOpenWrite() {
    Operation other = write(2, 0, 8, 8, 8, 8);
    Operation _ = write(1, 0, 7, 7);
    history.seal(1);
    history.wrote(other);
    read(7, 7, 8, 8);
    assertThat(history.impossible()).isEmpty();
  }

  @Test
  void writesOfUnknownOutcomeThatNobodySeesCostNothing() {
    BlockHistory words = new BlockHistory(BlockHistory.WORD_BYTES);
    for (int i = 1; i <= 500; i++) {
      Operation _ = words.write(i, 0, word(i), "write " + i);
    }
    Operation read = words.read(9, 0, "read");
    words.sawBytes(read, word(0));
    assertThat(words.impossible()).isEmpty();
    Operation other = words.read(9, 0, "read");
    words.sawBytes(other, word(501));
    assertThat(words.impossible()).isPresent();
  }

  @Test
  void aWriteOfUnknownOutcomeHadHappenedWhenItWasSeen() {
    BlockHistory words = new BlockHistory(BlockHistory.WORD_BYTES);
    for (int i = 1; i <= 500; i++) {
      Operation _ = words.write(i, 0, word(i), "write " + i);
      Operation read = words.read(9, 0, "read");
      words.sawBytes(read, word(i));
    }
    assertThat(words.impossible()).isEmpty();
    Operation late = words.read(9, 0, "read");
    words.sawBytes(late, word(499));
    assertThat(words.impossible()).isPresent();
  }

  @Test
  void theNextHistoryBeginsWithWhatWasReadLast() {
    history.wrote(write(1, 0, 7, 7, 7, 7));
    read(7, 7, 7, 7);
    BlockHistory next = history.next();
    Operation read = next.read(9, 0, "read");
    next.sawBytes(read, new byte[] {7, 7, 7, 7});
    assertThat(next.impossible()).isEmpty();
    next.sawBytes(next.read(9, 0, "read"), new byte[4]);
    assertThat(next.impossible()).isPresent();
  }

  private static byte[] word(long value) {
    return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
  }
}
