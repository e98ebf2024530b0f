package io.kurve.fsprotocol.net;

import static io.kurve.core.failure.Stages.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.fsprotocol.BucketSlices;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.FileMetadata;
import io.kurve.fsprotocol.SliceStore;
import io.kurve.fsprotocol.v1.Empty;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.MetaserverReply;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.protocol.data.DataServer;
import io.kurve.protocol.data.DataServerConfig;
import io.kurve.protocol.data.WireMetrics;
import io.kurve.protocol.handshake.ClusterKey;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import io.kurve.testkit.object.InMemoryObjectStore;
import io.prometheus.client.CollectorRegistry;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A client and servers on loopback. */
final class MetaserverConnectionTest {
  private static final FileRequest USAGE =
      FileRequest.newBuilder().setGetUsage(Empty.getDefaultInstance()).build();
  private static final SliceId SLICE = SliceId.newBuilder().setId(1).build();

  private final Identity identity =
      Identity.of(
          new ClusterId(UUID.randomUUID()),
          ClusterKey.parse("ab".repeat(32), "the test"),
          Role.CLIENT);
  private final List<DataServer> servers = new ArrayList<>();
  private final AtomicReference<CompletionStage<HostAndPort>> located = new AtomicReference<>();
  private final MetaserverClient client = new MetaserverClient(identity, _ -> located.get());
  private final MetaserverConnection connection = client.connect(7);

  @AfterEach
  void stop() {
    client.close();
    servers.forEach(DataServer::close);
  }

  @Test
  void aFullSliceTravelsBothWays() {
    serve(_ -> reply(1));
    byte[] content = new byte[FileLimits.BLOCK_BYTES];
    new Random(1).nextBytes(content);

    await(connection.put(SLICE, ByteBuffer.wrap(content)));

    assertThat(await(connection.get(SLICE, 0, content.length))).isEqualTo(ByteBuffer.wrap(content));
    assertFails(connection.get(SLICE, 1, content.length), ErrorCode.INVALID_ARGUMENT);
    assertFails(connection.get(SLICE.toBuilder().setId(2).build(), 0, 1), ErrorCode.NOT_FOUND);
  }

  @Test
  void aWaitingCallFollowsTheFileSystemToItsNextMetaserver() throws InterruptedException {
    BlockingQueue<FileRequest> received = new LinkedBlockingQueue<>();
    DataServer first =
        serve(request -> {
          received.add(request);
          return new CompletableFuture<>();
        });
    CompletionStage<FileReply> call = connection.call(USAGE);
    assertThat(received.take()).isEqualTo(USAGE);

    serve(_ -> reply(2));
    first.close();

    assertThat(await(call).getPosition()).isEqualTo(2);
  }

  @Test
  void onlyASlicesContentSharesTheBufferOfItsReply() {
    ByteString value = ByteString.copyFromUtf8("abc");
    MetaserverReply slice = MetaserverReply.newBuilder().setContent(value).build();
    MetaserverReply file =
        MetaserverReply.newBuilder().setFile(FileReply.newBuilder().setValue(value)).build();

    assertThat(parseAndOverwrite(slice).getContent().toStringUtf8()).isEqualTo("xxx");
    assertThat(parseAndOverwrite(file)).isEqualTo(file);
  }

  private static MetaserverReply parseAndOverwrite(MetaserverReply sent) {
    byte[] buffer = sent.toByteArray();
    MetaserverReply parsed = MetaserverConnection.parse(ByteBuffer.wrap(buffer));
    Arrays.fill(buffer, (byte) 'x');
    return parsed;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void callsGoOnWhileTheMdsIsDown(boolean unresponsive) {
    AtomicInteger calls = new AtomicInteger();
    serve(_ -> calls.incrementAndGet() == 2 ? failure(ErrorCode.UNAVAILABLE) : reply(calls.get()));
    assertThat(await(connection.call(USAGE)).getPosition()).isEqualTo(1);

    located.set(unresponsive ? new CompletableFuture<>() : failure(ErrorCode.UNAVAILABLE));

    assertThat(await(connection.call(USAGE)).getPosition()).isEqualTo(3);
  }

  @Test
  void aFenceADeletionAndClosingEndACall() {
    located.set(failure(ErrorCode.NOT_FOUND));
    assertFails(connection.call(USAGE), ErrorCode.NOT_FOUND);

    serve(request ->
        request.getSession() == 1 ? failure(ErrorCode.FENCED) : new CompletableFuture<>());
    assertFails(connection.call(USAGE.toBuilder().setSession(1).build()), ErrorCode.FENCED);

    CompletionStage<FileReply> waiting = connection.call(USAGE);
    connection.close();
    assertFails(waiting, ErrorCode.UNAVAILABLE);
    assertFails(connection.call(USAGE), ErrorCode.UNAVAILABLE);
  }

  private DataServer serve(FileMetadata metadata) {
    SliceStore slices = new BucketSlices(new InMemoryObjectStore(), "");
    MetaserverEndpoint.Served served =
        new MetaserverEndpoint.Served() {
          @Override
          public FileMetadata metadata(long fileSystem) {
            return metadata;
          }

          @Override
          public SliceStore slices(long fileSystem) {
            return slices;
          }
        };
    DataServer server =
        DataServer.forCalls(
            DataServerConfig.on(new HostAndPort("127.0.0.1", 0)),
            identity,
            new MetaserverEndpoint(served),
            new WireMetrics(new CollectorRegistry()));
    servers.add(server);
    located.set(CompletableFuture.completedStage(server.address()));
    return server;
  }

  private static CompletionStage<FileReply> reply(long position) {
    return CompletableFuture.completedStage(FileReply.newBuilder().setPosition(position).build());
  }

  private static <T> CompletionStage<T> failure(ErrorCode code) {
    return CompletableFuture.failedStage(new KurveException(code, "planted", ""));
  }

  private static void assertFails(CompletionStage<?> call, ErrorCode code) {
    assertThatThrownBy(() -> await(call))
        .isInstanceOfSatisfying(
            KurveException.class, failure -> assertThat(failure.code()).isEqualTo(code));
  }
}
