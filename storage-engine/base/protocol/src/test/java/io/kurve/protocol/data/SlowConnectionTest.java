package io.kurve.protocol.data;

import static io.kurve.protocol.data.DataPlane.blocks;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.data.DataReply;
import io.kurve.core.data.DataRequest;
import io.kurve.core.failure.ErrorCode;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The timeouts of requests that wait behind others (ADR 233). */
@Tag("slow")
final class SlowConnectionTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final Duration LONG_TIMEOUT = Duration.ofSeconds(30);
  private static final long REPLY_INTERVAL_MILLIS = 100;

  /** The replies to these take longer than the timeout. */
  private static final int QUEUED = 30;

  private final ScheduledExecutorService pacer = Executors.newSingleThreadScheduledExecutor();
  private final Queue<Runnable> replies = new ConcurrentLinkedQueue<>();
  private DataPlane plane;
  private DataClient client;

  @BeforeEach
  void start(@TempDir Path folder) {
    plane = new DataPlane(folder);
    client = plane.client(plane.client());
    var _ =
        pacer.scheduleWithFixedDelay(
            this::sendNextReply, 0, REPLY_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
  }

  @AfterEach
  void stop() throws Exception {
    pacer.close();
    plane.close();
  }

  @Test
  void readsAndWritesWaitWhileEarlierRequestsAreAnswered() {
    DataServer server =
        plane.server((request, responder) -> {
          DataReply reply = DataPlane.echo(request);
          replies.add(() -> responder.reply(reply));
        });
    read(server);

    List<CompletableFuture<DataReply>> answers = new ArrayList<>();
    for (int i = 0; i < QUEUED / 2; i++) {
      answers.add(send(server, new DataRequest.Read(0, blocks(1)), TIMEOUT));
      answers.add(send(server, DataPlane.write(0, blocks(1)), TIMEOUT));
    }

    assertThat(answers).map(CompletableFuture::join).noneMatch(DataReply.Failed.class::isInstance);
  }

  @Test
  void repliesToLaterRequestsExtendNoTimeout() {
    DataServer server =
        plane.server((request, responder) -> {
          if (request.operation() instanceof DataRequest.Read) {
            replies.add(() -> responder.reply(DataPlane.echo(request)));
          }
        });
    read(server);

    CompletableFuture<DataReply> ignored = send(server, DataPlane.write(0, blocks(1)), TIMEOUT);
    for (int i = 0; i < 5 * QUEUED && !ignored.isDone(); i++) {
      read(server);
    }

    assertThat(ignored.getNow(null))
        .isInstanceOfSatisfying(
            DataReply.Failed.class,
            failed -> assertThat(failed.code()).isEqualTo(ErrorCode.UNKNOWN_OUTCOME));
  }

  @Test
  void transfersWaitWhileEarlierCallsAreAnsweredButOtherCallsDoNot() {
    CallHandler handler =
        (_, request) -> {
          CompletableFuture<List<ByteBuffer>> reply = new CompletableFuture<>();
          replies.add(() -> reply.complete(List.of(request)));
          return reply;
        };
    try (DataServer server =
        DataServer.forCalls(
            DataServerConfig.on(DataPlane.ANY_PORT), plane.client(), handler, plane.metrics)) {
      List<ByteBuffer> message = List.of(DataPlane.bytes(100, 1));
      var _ = client.call(server.address(), message, LONG_TIMEOUT).toCompletableFuture().join();

      List<CompletableFuture<ByteBuffer>> transfers = new ArrayList<>();
      for (int i = 0; i < QUEUED; i++) {
        transfers.add(client.transfer(server.address(), message, TIMEOUT).toCompletableFuture());
      }
      CompletableFuture<ByteBuffer> call =
          client.call(server.address(), message, TIMEOUT).toCompletableFuture();

      assertThat(transfers).map(CompletableFuture::join).containsOnly(DataPlane.bytes(100, 1));
      assertThat(call).isCompletedExceptionally();
    }
  }

  private void sendNextReply() {
    Runnable reply = replies.poll();
    if (reply != null) {
      reply.run();
    }
  }

  /** A test begins with a read, which keeps the handshake out of the timeouts under test. */
  private void read(DataServer server) {
    assertThat(send(server, new DataRequest.Read(0, blocks(1)), LONG_TIMEOUT).join())
        .isInstanceOf(DataReply.Data.class);
  }

  private CompletableFuture<DataReply> send(
      DataServer server, DataRequest.Operation operation, Duration timeout) {
    CompletableFuture<DataReply> answer = new CompletableFuture<>();
    client.send(
        server.address(),
        DataPlane.request(DataPlane.STORE, 1, operation, timeout),
        reply -> answer.complete(reply.kept()));
    return answer;
  }
}
