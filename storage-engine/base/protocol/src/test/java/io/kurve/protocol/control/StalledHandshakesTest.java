package io.kurve.protocol.control;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.TlsMode;
import io.kurve.protocol.data.DataClient;
import io.kurve.protocol.data.DataClientConfig;
import io.kurve.protocol.data.DataServer;
import io.kurve.protocol.data.DataServerConfig;
import io.kurve.protocol.data.WireMetrics;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import io.kurve.protocol.v1.SessionGrpc;
import io.kurve.protocol.v1.health.HealthCheckRequest;
import io.kurve.protocol.v1.health.HealthCheckResponse.ServingStatus;
import io.kurve.protocol.v1.health.HealthGrpc;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Callers without a key or certificate begin handshakes and health checks, and never go on. */
final class StalledHandshakesTest extends RolesFixture {
  private static final int STALLED = 256;

  /** The header of a TLS handshake record, without its 200 bytes. */
  private static final ByteBuffer TLS_RECORD =
      ByteBuffer.wrap(new byte[] {0x16, 3, 1, 0, (byte) 200});

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void ruleS10AnOpenAndAHealthCheckSucceedDuring256StalledHandshakes(boolean tls) throws Exception {
    Identity self = tls ? certified(CertificateRole.MDS, TlsMode.REQUIRED) : identity(Role.MDS);
    HostAndPort mds = opened(ControlServer.start(ANY_PORT, self, fake.mds())).address();
    stallSockets(mds, tls ? TLS_RECORD : US_ASCII.encode("PRI * HTTP/2.0"));
    stallCalls(mds, SessionGrpc.getOpenMethod(), ServerSession.Guard.HANDSHAKES_AT_ONCE);
    stallCalls(mds, HealthGrpc.getCheckMethod(), ServerSession.Guard.HEALTH_CHECKS_AT_ONCE);

    assertThat(client(node(tls), mds).metadata().open("demo", "a", "1", AccessMode.EXCLUSIVE))
        .succeedsWithin(Duration.ofSeconds(20))
        .isEqualTo(Samples.OPENED);
    assertThat(
            HealthGrpc.newBlockingStub(stranger(mds))
                .check(HealthCheckRequest.getDefaultInstance())
                .getStatus())
        .isEqualTo(ServingStatus.SERVING);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void ruleS10FramesAreServedDuring256StalledHandshakes(boolean tls) throws Exception {
    WireMetrics metrics = new WireMetrics(new CollectorRegistry());
    DataServer server =
        opened(
            DataServer.forCalls(
                DataServerConfig.on(ANY_PORT),
                tls
                    ? certified(CertificateRole.METASERVER, TlsMode.REQUIRED)
                    : identity(Role.CLIENT),
                (_, request) -> CompletableFuture.completedStage(List.of(request)),
                metrics));
    stallSockets(server.address(), tls ? TLS_RECORD : US_ASCII.encode("KRVF"));
    DataClient client = opened(new DataClient(DataClientConfig.defaults(), node(tls), metrics));

    assertThat(get(client.call(server.address(), US_ASCII.encode("echo"), Duration.ofSeconds(20))))
        .isEqualTo(US_ASCII.encode("echo"));
  }

  private Identity node(boolean tls) {
    return tls ? certified(CertificateRole.NODE, TlsMode.REQUIRED) : identity(Role.VOLUME_HOST);
  }

  private void stallSockets(HostAndPort server, ByteBuffer beginning) throws IOException {
    byte[] bytes = new byte[beginning.remaining()];
    beginning.duplicate().get(bytes);
    for (int i = 0; i < STALLED; i++) {
      opened(new Socket(server.host(), server.port())).getOutputStream().write(bytes);
    }
  }

  /** Returns when the server has seen all calls, and so has displaced all beyond its limit. */
  private <A, B> void stallCalls(HostAndPort server, MethodDescriptor<A, B> method, int limit)
      throws InterruptedException {
    ManagedChannel channel = stranger(server);
    // A unary call would hold its headers back until the request.
    MethodDescriptor<A, B> streaming =
        method.toBuilder().setType(MethodDescriptor.MethodType.BIDI_STREAMING).build();
    CountDownLatch ended = new CountDownLatch(STALLED - limit);
    for (int i = 0; i < STALLED; i++) {
      channel
          .newCall(
              streaming, CallOptions.DEFAULT.withDeadlineAfter(ServerSession.LONGEST_HANDSHAKE))
          .start(
              new ClientCall.Listener<>() {
                @Override
                public void onClose(Status status, Metadata trailers) {
                  ended.countDown();
                }
              },
              new Metadata());
    }
    assertThat(ended.await(60, TimeUnit.SECONDS)).isTrue();
  }

  private ManagedChannel stranger(HostAndPort server) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(server.host(), server.port()).usePlaintext().build();
    AutoCloseable _ = opened(channel::shutdownNow);
    return channel;
  }
}
