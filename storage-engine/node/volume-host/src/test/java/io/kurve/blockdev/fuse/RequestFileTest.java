package io.kurve.blockdev.fuse;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.blockdev.fuse.RequestBuffer.Size;
import io.kurve.blockdev.fuse.RequestFile.Unanswered;
import io.kurve.linux.posix.OwnedDescriptor;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.function.LongPredicate;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class RequestFileTest {
  @AutoClose private final MemoryFiles files = new MemoryFiles();
  private final OwnedDescriptor descriptor = files.create();
  private final RequestFile file = files.map(descriptor);

  RequestFileTest() throws IOException {
    file.format();
  }

  @Test
  void rule13EachUnansweredRequestIsInheritedOnceAndInOrder() throws IOException {
    long resent = Long.MIN_VALUE | 6;
    receive(Size.TINY, FuseWire.SETLKW, 8);
    receive(Size.LARGE, FuseWire.WRITE, resent);
    receive(Size.LARGE, FuseWire.INTERRUPT, FuseWire.interruptOf(8));
    // Killed in the middle of a move.
    receive(Size.LARGE, FuseWire.WRITE, 4);
    receive(Size.SMALL, FuseWire.WRITE, 4);
    // Killed between the reply and the clearing.
    receive(Size.SMALL, FuseWire.WRITE, 2);

    assertThat(inherited(unique -> unique != 2)).containsExactly(4L, resent, 8L);
    assertThat(inherited(_ -> true)).as("killed again").containsExactly(4L, resent, 8L);
    assertThat(files.allocatedBytes()).isBetween(Size.LARGE.bytes(), 2 * Size.LARGE.bytes());
  }

  @Test
  void rule13AReplyThatIsNotWrittenYetLeavesItsRequestIntact() throws IOException {
    RequestBuffer buffer = file.allocate(Size.LARGE);
    MemoryFiles.receive(buffer, FuseWire.WRITE, 6, RequestBuffer.HEAD_BYTES + (1 << 20));
    byte[] request = buffer.request().toArray(JAVA_BYTE);

    buffer.reply(6, 0, buffer.body().fill((byte) 1));

    RequestBuffer inherited = files.map(descriptor).recover(_ -> true).getFirst();
    assertThat(inherited.request().toArray(JAVA_BYTE)).isEqualTo(request);
  }

  @Test
  void rule29SlotsAreStaleOnceAnEarlierReleaseHasServed() throws IOException {
    receive(Size.SMALL, FuseWire.WRITE, 2);
    FlightTable.fresh(file.firstPage()).change(2).takes(8);
    assertThat(files.map(descriptor).unanswered()).isEqualTo(Unanswered.IN_SLOTS);

    file.firstPage().set(JAVA_LONG, 24, 0);

    RequestFile next = files.map(descriptor);
    assertThat(next.unanswered()).isEqualTo(Unanswered.ONLY_IN_KERNEL);
    next.format();
    assertThat(inherited(_ -> true)).isEmpty();
    assertThat(FlightTable.left(next.firstPage()).unanswered()).containsExactly(8L);
  }

  @Test
  void theSlotsOfANewerVersionAreLeftToTheKernel() throws IOException {
    try (RandomAccessFile raw = open(descriptor)) {
      raw.seek(4104);
      raw.write(2);
    }
    assertThat(file.unanswered()).isEqualTo(Unanswered.ONLY_IN_KERNEL);
  }

  /** Each line of the golden file has an offset and the bytes there. */
  @Test
  void theFirstVersionIsReadAndWrittenByteForByte() throws IOException {
    long unique = 0;
    for (Size size : Size.values()) {
      file.allocate(size);
      unique += 2;
      receive(size, FuseWire.FSYNC, unique);
    }
    OwnedDescriptor golden = files.create();
    try (RandomAccessFile raw = open(golden)) {
      for (String line :
          Files.readAllLines(Path.of("src/test/resources/golden/request-file-v1.hex"))) {
        String[] fields = line.split(" ", 2);
        raw.seek(Long.parseLong(fields[0], 16));
        raw.write(HexFormat.of().parseHex(fields[1]));
      }
    }
    RequestFile read = files.map(golden);

    assertThat(Files.mismatch(MemoryFiles.path(descriptor), MemoryFiles.path(golden)))
        .isEqualTo(-1);
    assertThat(read.unanswered()).isEqualTo(Unanswered.IN_SLOTS);
    assertThat(read.recover(_ -> true))
        .extracting(RequestBuffer::size)
        .containsExactly(Size.values());
  }

  private static RandomAccessFile open(OwnedDescriptor file) throws IOException {
    return new RandomAccessFile(MemoryFiles.path(file).toFile(), "rw");
  }

  private void receive(Size size, int opcode, long unique) {
    RequestBuffer buffer = file.allocate(size);
    buffer.populate();
    MemoryFiles.receive(buffer, opcode, unique, 56);
  }

  private List<Long> inherited(LongPredicate awaitsReply) throws IOException {
    return files.map(descriptor).recover(awaitsReply).stream()
        .map(buffer -> FuseWire.unique(buffer.request()))
        .toList();
  }
}
