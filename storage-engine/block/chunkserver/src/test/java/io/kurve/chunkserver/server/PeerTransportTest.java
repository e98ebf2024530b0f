package io.kurve.chunkserver.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.chunkserver.copyset.Samples;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreGeneration;
import io.kurve.core.id.StoreId;
import io.kurve.protocol.data.PeerHandler;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class PeerTransportTest {
  private static final PeerHandler.Sender LEADER =
      new PeerHandler.Sender(
          new ReplicaId(new ChunkserverId(2), new StoreId(new UUID(0, 2))), new StoreGeneration(1));

  private final PeerTransport transport = new PeerTransport();
  private final List<String> told = new ArrayList<>();

  /** Its leader would wait five minutes before it tries to install again. */
  @Test
  void whoAsksBeforeTheReplicasRunHearsSoAtOnce() {
    receive();
    assertThat(told).containsExactly("refused: this chunkserver has not started its replicas yet");
    told.clear();
    transport.receiver((_, _, _, request, responder) -> responder.reply(request));
    receive();
    assertThat(told).containsExactly("3 bytes");
  }

  private void receive() {
    transport.received(
        LEADER,
        Samples.COPYSET,
        1,
        ByteBuffer.allocate(3),
        Duration.ofMinutes(5),
        new PeerHandler.PeerResponder() {
          @Override
          public void reply(ByteBuffer reply) {
            told.add(reply.remaining() + " bytes");
          }

          @Override
          public void refuse(String why) {
            told.add("refused: " + why);
          }
        });
  }
}
