package io.kurve.protocol.handshake;

import static org.assertj.core.api.Assertions.assertThatCode;

import com.google.protobuf.InvalidProtocolBufferException;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.StoreId;
import io.kurve.protocol.convert.BadMessage;
import io.kurve.protocol.tls.ServerTransport;
import io.kurve.protocol.v1.Challenge;
import io.kurve.protocol.v1.Proof;
import io.kurve.testkit.golden.FuzzSeeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** A target of {@code build/fuzz}: what either side reads before its peer is authenticated. */
public final class HandshakeFuzzTest {
  private static final ClusterId CLUSTER = new ClusterId(new UUID(1, 2));
  private static final ClusterKey KEY = ClusterKey.parse(ClusterKey.draw(), "test");

  @Test
  void changedInputsAreDecodedOrRefused() {
    assertThatCode(() -> seeds().mutate(HandshakeFuzzTest::fuzzerTestOneInput))
        .doesNotThrowAnyException();
  }

  public static void fuzzerInitialize(String[] corpus) throws IOException {
    seeds().writeTo(Path.of(corpus[0]));
  }

  /** The input cannot know the key, so both sides must refuse it. */
  public static void fuzzerTestOneInput(byte[] input) {
    if (serverAdmits(input) || clientAdmits(input)) {
      throw new AssertionError("a peer without the key was admitted");
    }
  }

  private static boolean serverAdmits(byte[] input) {
    try {
      ServerHandshake server = server();
      Challenge challenge = server.hello(input);
      var _ = server.proof(Proof.newBuilder().setProof(challenge.getProof()).build());
      return true;
    } catch (KurveException | BadMessage refused) {
      return false;
    }
  }

  private static boolean clientAdmits(byte[] input) {
    try {
      ClientHandshake client = client(Optional.empty());
      var _ = client.hello();
      var _ = client.answer(Challenge.parseFrom(input));
      return true;
    } catch (KurveException | InvalidProtocolBufferException refused) {
      return false;
    }
  }

  private static ServerHandshake server() {
    return new ServerHandshake(
        Identity.of(CLUSTER, KEY, Role.MDS), "client", ServerTransport.PLAIN);
  }

  private static ClientHandshake client(Optional<StoreId> target) {
    return new ClientHandshake(
        Identity.of(CLUSTER, KEY, Role.CLIENT), target, "server", /* insideTls= */ false);
  }

  private static FuzzSeeds seeds() {
    byte[] hello = client(Optional.empty()).hello().toByteArray();
    return new FuzzSeeds(
        List.of(
            hello,
            client(Optional.of(new StoreId(new UUID(3, 4)))).hello().toByteArray(),
            server().hello(hello).toByteArray()));
  }
}
