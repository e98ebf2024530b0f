package io.kurve.protocol.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.telemetry.Tracer;
import io.kurve.protocol.handshake.Role;
import io.kurve.protocol.v1.MetadataGrpc;
import io.kurve.protocol.v1.health.HealthCheckRequest;
import io.kurve.protocol.v1.health.HealthCheckResponse;
import io.kurve.protocol.v1.health.HealthCheckResponse.ServingStatus;
import io.kurve.protocol.v1.health.HealthGrpc;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Health checks of a caller that has no key and sets no deadline. */
final class HealthServiceTest extends ControlFixture {
  private final AtomicBoolean ready = new AtomicBoolean(true);
  private HostAndPort address;
  private ManagedChannel channel;

  @BeforeEach
  void start() {
    address =
        opened(
                ControlServer.start(
                    ANY_PORT, identity(Role.MDS), fake.mds(), ready::get, Tracer.OFF))
            .address();
    channel = NettyChannelBuilder.forAddress(address.host(), address.port()).usePlaintext().build();
    AutoCloseable _ = opened(channel::shutdownNow);
  }

  private HealthCheckResponse check(String service) {
    return HealthGrpc.newBlockingStub(channel)
        .check(HealthCheckRequest.newBuilder().setService(service).build());
  }

  @Test
  void theStatusFollowsTheServersReadiness() {
    assertThat(check("").getStatus()).isEqualTo(ServingStatus.SERVING);
    assertThat(check(MetadataGrpc.SERVICE_NAME).getStatus()).isEqualTo(ServingStatus.SERVING);

    ready.set(false);

    assertThat(check("").getStatus()).isEqualTo(ServingStatus.NOT_SERVING);
    assertThat(check(MetadataGrpc.SERVICE_NAME).getStatus()).isEqualTo(ServingStatus.NOT_SERVING);
  }

  @Test
  void theMethodAndTheBytesAreThoseOfTheStandard() {
    assertThat(HealthGrpc.getCheckMethod().getFullMethodName())
        .isEqualTo("grpc.health.v1.Health/Check");
    assertThat(HexFormat.of().formatHex(check("").toByteArray())).isEqualTo("0801");
    ready.set(false);
    assertThat(HexFormat.of().formatHex(check("").toByteArray())).isEqualTo("0802");
  }

  @Test
  void anUnknownServiceIsNotFound() {
    assertThatThrownBy(() -> check("kurve.v1.DiskAgent"))
        .hasMessageStartingWith("NOT_FOUND")
        .hasMessageContaining(MetadataGrpc.SERVICE_NAME);
  }

  @Test
  void finishedChecksDoNotCountAgainstTheLimit() {
    for (int i = 0; i < 4 * ServerSession.Guard.HEALTH_CHECKS_AT_ONCE; i++) {
      assertThat(check("").getStatus()).isEqualTo(ServingStatus.SERVING);
    }
  }

  @Test
  void unfinishedChecksAreBoundedAndKeepNoClientOut() throws Exception {
    List<CompletableFuture<Status>> ends = new ArrayList<>();
    for (int i = 0; i <= ServerSession.Guard.HEALTH_CHECKS_AT_ONCE; i++) {
      ends.add(beginCheck());
    }

    Object refusal = get(CompletableFuture.anyOf(ends.toArray(CompletableFuture<?>[]::new)));

    assertThat(refusal).asString().contains("the request did not arrive");
    assertThat(get(client(identity(Role.CLI), address).inspection().status())).isNotNull();
    assertThat(ends).filteredOn(CompletableFuture::isDone).hasSize(1);
  }

  /** Sends the headers, and never the request. A unary call would hold its headers back. */
  private CompletableFuture<Status> beginCheck() {
    CompletableFuture<Status> end = new CompletableFuture<>();
    channel
        .newCall(
            HealthGrpc.getCheckMethod().toBuilder().setType(MethodType.BIDI_STREAMING).build(),
            CallOptions.DEFAULT)
        .start(
            new ClientCall.Listener<>() {
              @Override
              public void onClose(Status status, Metadata trailers) {
                end.complete(status);
              }
            },
            new Metadata());
    return end;
  }
}
