package io.kurve.protocol.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.protocol.handshake.ClusterKey;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import io.kurve.protocol.v1.Challenge;
import io.kurve.protocol.v1.Hello;
import io.kurve.protocol.v1.SessionGrpc;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a control server gives to those who have not proven yet who they are. */
class HandshakeLimitsTest {
  /**
   * Calls of this one can be begun without a Hello: the server learns at once that one is to come.
   */
  private static final MethodDescriptor<Hello, Challenge> OPEN =
      SessionGrpc.getOpenMethod().toBuilder()
          .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
          .build();

  private static final int AT_ONCE = 64;

  @TempDir Path folder = Path.of("/");
  private final List<AutoCloseable> open = new ArrayList<>();
  private final FakeControl fake = new FakeControl();

  private record Begun(ClientCall<Hello, Challenge> call, CompletableFuture<Status> end) {}

  private ClusterKey key;
  private HostAndPort address;
  private ManagedChannel stranger;

  @BeforeEach
  void start() {
    key = ClusterKey.create(folder.resolve("cluster.key"));
    ControlServer server =
        ControlServer.start(
            new HostAndPort("127.0.0.1", 0),
            Identity.of(Samples.CLUSTER, key, Role.MDS),
            fake.mds());
    open.add(server);
    address = server.address();
    stranger =
        NettyChannelBuilder.forAddress(address.host(), address.port()).usePlaintext().build();
    open.add(stranger::shutdownNow);
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable closeable : open.reversed()) {
      closeable.close();
    }
  }

  private Begun begin(CallOptions options) {
    CompletableFuture<Status> end = new CompletableFuture<>();
    ClientCall<Hello, Challenge> call = stranger.newCall(OPEN, options);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            end.complete(status);
          }
        },
        new Metadata());
    return new Begun(call, end);
  }

  private static CallOptions within(Duration time) {
    return CallOptions.DEFAULT.withDeadlineAfter(time.toSeconds(), TimeUnit.SECONDS);
  }

  @Test
  void handshakesThatNobodyEndsAreBoundedAndKeepNoMemberOut() throws Exception {
    List<Begun> begun = new ArrayList<>();
    for (int i = 0; i <= AT_ONCE; i++) {
      begun.add(begin(within(ServerSession.LONGEST_HANDSHAKE)));
    }
    CompletableFuture<?> first =
        CompletableFuture.anyOf(begun.stream().map(Begun::end).toArray(CompletableFuture[]::new));
    assertThat(((Status) first.get(10, TimeUnit.SECONDS)).getCode())
        .isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    MdsClient member =
        new MdsClient(
            List.of(address),
            Identity.of(Samples.CLUSTER, key, Role.CLI),
            MdsClientConfig.defaults());
    open.add(member);
    assertThat(begun.stream().filter(each -> each.end().isDone())).hasSize(1);
    assertThat(member.inspection().status().toCompletableFuture().get(10, TimeUnit.SECONDS))
        .isEqualTo(Samples.STATUS);
  }

  @Test
  void aStrangerSaysHowLongItsHandshakeMayTakeAndThatIsNotLong() throws Exception {
    Begun endless = begin(CallOptions.DEFAULT);
    Begun tooLong = begin(within(ServerSession.LONGEST_HANDSHAKE.plusSeconds(30)));
    for (Begun refused : List.of(endless, tooLong)) {
      assertThat(refused.end().get(10, TimeUnit.SECONDS).getCode())
          .isEqualTo(Status.Code.INVALID_ARGUMENT);
    }
  }
}
