package io.kurve.protocol.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.protocol.frame.Frame;
import io.kurve.protocol.frame.FrameConnection;
import io.kurve.protocol.frame.FrameType;
import io.netty.buffer.ByteBuf;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class FrameConnectionTest {
  private static final int PREAMBLE_BYTES = 32;

  private final EmbeddedChannel channel = new EmbeddedChannel();
  private final FrameConnection connection = FrameConnection.install(channel);

  @Test
  void aDozenBlocksLeaveWithoutWaitingForMore() throws IOException {
    Frame block = new Frame(FrameType.DATA_REPLY, 1, new byte[0], ByteBuffer.allocate(4096));
    for (int i = 0; i < 11; i++) {
      connection.write(block, () -> {});
    }
    assertThat(sent()).isEmpty();

    connection.write(block, () -> {});

    assertThat(sent()).hasSize(12 * (PREAMBLE_BYTES + 4096));
  }

  @Test
  void aLongPayloadLeavesWholeWhereverItsPartsAre() throws IOException {
    byte[] bytes = new byte[700_000];
    new Random(1).nextBytes(bytes);
    List<ByteBuffer> parts =
        List.of(
            ByteBuffer.wrap(bytes, 0, 100),
            ByteBuffer.allocateDirect(900).put(bytes, 100, 900).flip(),
            ByteBuffer.wrap(bytes, 1000, bytes.length - 1000).asReadOnlyBuffer());

    connection.write(Frame.of(FrameType.PING, 1, new byte[0]), () -> {});
    connection.send(new Frame(FrameType.PEER_REQUEST, 2, new byte[0], parts));

    byte[] sent = sent();
    assertThat(Arrays.copyOfRange(sent, 2 * PREAMBLE_BYTES, sent.length)).isEqualTo(bytes);
  }

  private byte[] sent() throws IOException {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (ByteBuf next = channel.readOutbound(); next != null; next = channel.readOutbound()) {
      next.readBytes(all, next.readableBytes());
      next.release();
    }
    return all.toByteArray();
  }
}
