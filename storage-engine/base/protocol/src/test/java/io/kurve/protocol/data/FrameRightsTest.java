package io.kurve.protocol.data;

import static io.kurve.protocol.frame.FrameType.CALL_REQUEST;
import static io.kurve.protocol.frame.FrameType.DATA_REQUEST;
import static io.kurve.protocol.frame.FrameType.PEER_REQUEST;
import static io.kurve.protocol.frame.FrameType.PING;
import static io.kurve.protocol.frame.FrameType.REPLICA_REQUEST;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.security.CertificateRole;
import io.kurve.protocol.frame.Frame;
import io.kurve.protocol.frame.FrameConnection;
import io.kurve.protocol.frame.FrameType;
import io.kurve.protocol.handshake.Peer;
import io.kurve.protocol.handshake.Role;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Every role sends every type of frame after the handshake. */
final class FrameRightsTest {
  @ParameterizedTest
  @EnumSource
  void ruleS2ACertificateSendsOnlyTheFramesOfItsRole(CertificateRole role) {
    Set<FrameType> expected =
        switch (role) {
          case ADMIN, MDS, CLIENT, NODE -> Set.of(PING, DATA_REQUEST, CALL_REQUEST);
          case METASERVER -> Set.of(PING, DATA_REQUEST);
          case CHUNKSERVER -> Set.of(PING, PEER_REQUEST, REPLICA_REQUEST);
          case DISK_AGENT -> Set.of();
        };

    for (Role claimed : Role.values()) {
      assertThat(received(claimed, Optional.of(role))).hasSameElementsAs(expected);
    }
  }

  @ParameterizedTest
  @EnumSource
  void ruleS2APlainCallerSendsTheFramesOfEarlierReleases(Role role) {
    assertThat(received(role, Optional.empty()))
        .hasSameElementsAs(
            role == Role.CHUNKSERVER
                ? Set.of(PING, DATA_REQUEST, CALL_REQUEST, PEER_REQUEST, REPLICA_REQUEST)
                : Set.of(PING, DATA_REQUEST, CALL_REQUEST));
  }

  private static Set<FrameType> received(Role role, Optional<CertificateRole> certificate) {
    Peer peer = new Peer(role, Optional.empty(), Optional.empty(), "test", certificate);
    Set<FrameType> received = EnumSet.noneOf(FrameType.class);
    for (FrameType type : FrameType.values()) {
      EmbeddedChannel channel = new EmbeddedChannel();
      AcceptedConnection server =
          new AcceptedConnection(FrameConnection.install(channel), peer, Duration.ofMinutes(1)) {
            @Override
            void receive(ChannelHandlerContext context, Frame frame) {
              received.add(frame.type());
            }
          };
      channel.pipeline().addFirst(server); // Before the decoder, which takes only bytes.

      var _ = channel.writeInbound(Frame.of(type, 1, new byte[0]));

      assertThat(channel.isOpen()).as("open after " + type).isEqualTo(received.contains(type));
      var _ = channel.finishAndReleaseAll();
    }
    return received;
  }
}
