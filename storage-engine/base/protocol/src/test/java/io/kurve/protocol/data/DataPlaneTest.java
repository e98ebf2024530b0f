package io.kurve.protocol.data;

import static io.kurve.protocol.data.DataPlane.blocks;
import static io.kurve.protocol.data.DataPlane.call;
import static io.kurve.protocol.data.DataPlane.request;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.checksum.BlockChecksum;
import io.kurve.core.data.DataReply;
import io.kurve.core.data.DataRequest;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.unit.Geometry;
import io.kurve.testkit.network.SlowRelay;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DataPlaneTest {
  @TempDir Path folder = Path.of("/");
  private DataPlane plane;

  @BeforeEach
  void start() {
    plane = new DataPlane(folder);
  }

  @AfterEach
  void stop() throws Exception {
    plane.close();
  }

  @Test
  void carriesEachOperationWithAllItsFields() throws Exception {
    BlockingQueue<DataRequest> received = new LinkedBlockingQueue<>();
    DataServer server =
        plane.server((request, responder) -> {
          received.add(request);
          responder.reply(DataPlane.echo(request));
        });
    DataClient client = plane.client(plane.client());
    List<DataRequest.Operation> operations =
        List.of(
            new DataRequest.Read(blocks(3), blocks(256)),
            DataPlane.write(blocks(1), blocks(256)),
            new DataRequest.WriteZeroes(0, Geometry.CHUNK_BYTES),
            new DataRequest.Discard(blocks(4095), blocks(1)));
    for (DataRequest.Operation operation : operations) {
      DataRequest sent = request(operation);
      DataReply reply = call(client, server.address(), sent);
      assertSame(sent, received.take());
      if (operation instanceof DataRequest.Read read) {
        DataReply.Data data = (DataReply.Data) reply;
        assertThat(data.data()).isEqualTo(DataPlane.bytes(read.length(), read.offset()));
        assertThat(data.checksums()).hasSize(256);
      } else {
        assertThat(reply).isEqualTo(new DataReply.Done());
      }
    }
  }

  @Test
  void aRequestThatAsksForTurnAfterTurnKeepsNoOtherOneOut() throws Exception {
    AtomicInteger arrived = new AtomicInteger();
    CompletableFuture<Void> polls = new CompletableFuture<>();
    DataServer server =
        plane.server((request, responder) -> {
          arrived.incrementAndGet();
          new Runnable() {
            @Override
            public void run() {
              if (arrived.get() == 2) {
                responder.reply(DataPlane.echo(request));
              } else if (responder.nextTurn(this)) {
                polls.complete(null);
              }
            }
          }.run();
        });
    DataClient client = plane.client(plane.client());
    CompletableFuture<DataReply> first = new CompletableFuture<>();
    client.send(server.address(), request(new DataRequest.Read(0, blocks(1))), first::complete);
    polls.get(10, TimeUnit.SECONDS);
    client.send(server.address(), request(new DataRequest.Read(0, blocks(1))), _ -> {});
    assertThat(first.get(10, TimeUnit.SECONDS)).isInstanceOf(DataReply.Data.class);
  }

  @Test
  void longAndShortAnswersFromLentMemoryKeepTheirBytes() throws Exception {
    DataServer server =
        plane.server((request, responder) -> {
          DataReply.Data data = (DataReply.Data) DataPlane.echo(request);
          ByteBuffer room = responder.buffer(data.data().remaining());
          responder.reply(new DataReply.Data(room.put(data.data()).flip(), data.checksums()));
        });
    DataClient client = plane.client(plane.client());
    Map<DataRequest.Read, CompletableFuture<DataReply>> answers = new LinkedHashMap<>();
    for (int i = 0; i < 60; i++) {
      DataRequest.Read read =
          new DataRequest.Read(blocks(i), blocks(i % 3 == 0 ? 128 : 1 + i % 17));
      CompletableFuture<DataReply> answer = new CompletableFuture<>();
      answers.put(read, answer);
      client.send(server.address(), request(read), reply -> answer.complete(reply.kept()));
    }
    for (var answer : answers.entrySet()) {
      assertThat(((DataReply.Data) answer.getValue().get(10, TimeUnit.SECONDS)).data())
          .isEqualTo(DataPlane.bytes(answer.getKey().length(), answer.getKey().offset()));
    }
  }

  private static void assertSame(DataRequest sent, DataRequest received) {
    assertThat(received.context()).isEqualTo(sent.context());
    assertThat(received.address()).isEqualTo(sent.address());
    if (sent.operation() instanceof DataRequest.Write write
        && received.operation() instanceof DataRequest.Write arrived) {
      assertThat(arrived.data()).isEqualTo(write.data());
      assertThat(arrived.checksums()).isEqualTo(write.checksums());
      assertThat(arrived.expected()).isEqualTo(write.expected());
      assertThat(arrived.offset()).isEqualTo(write.offset());
    } else {
      assertThat(received.operation()).isEqualTo(sent.operation());
    }
  }

  @Test
  void carriesDirectBuffersAndComparesAndFailures() throws Exception {
    DataReply.Failed failure =
        new DataReply.Failed(ErrorCode.NOT_LEADER, Optional.of(DataPlane.REPLICA), "ask there");
    DataServer server =
        plane.server((request, responder) -> {
          if (request.operation() instanceof DataRequest.Write write
              && write.expected().isPresent()) {
            responder.reply(new DataReply.Mismatch(write.expected().get() + 1));
          } else {
            responder.reply(failure);
          }
        });
    DataClient client = plane.client(plane.client());
    DataRequest.Write plain = DataPlane.write(0, blocks(1));
    ByteBuffer direct = ByteBuffer.allocateDirect(blocks(1)).put(plain.data().duplicate()).flip();
    DataRequest.Write compare =
        new DataRequest.Write(0, direct, plain.checksums(), Optional.of(-5));
    assertThat(call(client, server.address(), request(compare)))
        .isEqualTo(new DataReply.Mismatch(-4));
    assertThat(call(client, server.address(), request(plain))).isEqualTo(failure);
  }

  @Test
  void answersInAnyOrderAndFromAnyThread() throws Exception {
    List<DataResponder> held = new ArrayList<>();
    CompletableFuture<Boolean> all = new CompletableFuture<>();
    DataServer server =
        plane.server((request, responder) -> {
          held.add(responder);
          if (held.size() == 64) {
            all.complete(true);
          }
        });
    DataClient client = plane.client(plane.client());
    List<CompletableFuture<DataReply>> answers = new ArrayList<>();
    for (int i = 0; i < 64; i++) {
      CompletableFuture<DataReply> answer = new CompletableFuture<>();
      answers.add(answer);
      client.send(
          server.address(),
          request(
              DataPlane.STORE, i + 1, new DataRequest.Read(0, blocks(1)), Duration.ofSeconds(10)),
          answer::complete);
    }
    assertThat(all.get(10, TimeUnit.SECONDS)).isTrue();
    for (int i = 63; i >= 0; i--) {
      held.get(i).reply(new DataReply.Mismatch(i));
      assertThat(answers.get(i).get(10, TimeUnit.SECONDS)).isEqualTo(new DataReply.Mismatch(i));
    }
  }

  @Test
  void aLostConnectionLeavesWritesUnknownAndReadsUnavailable() throws Exception {
    BlockingQueue<DataRequest> received = new LinkedBlockingQueue<>();
    DataServer server = plane.server((request, responder) -> received.add(request));
    DataClient client = plane.client(plane.client());
    HostAndPort address = server.address();
    CompletableFuture<DataReply> write = new CompletableFuture<>();
    CompletableFuture<DataReply> read = new CompletableFuture<>();
    client.send(
        address,
        request(DataPlane.write(0, blocks(1))),
        reply -> {
          write.complete(reply);
          throw new IllegalStateException("a faulty callback must not cost the read its answer");
        });
    client.send(address, request(new DataRequest.Read(0, blocks(1))), read::complete);
    received.take();
    received.take();
    server.close();
    assertThat(code(write.get(10, TimeUnit.SECONDS))).isEqualTo(ErrorCode.UNKNOWN_OUTCOME);
    assertThat(code(read.get(10, TimeUnit.SECONDS))).isEqualTo(ErrorCode.UNAVAILABLE);
    assertThat(code(call(client, address, request(DataPlane.write(0, blocks(1))))))
        .isEqualTo(ErrorCode.UNAVAILABLE);
  }

  /** Half of it may have gone out, and the next frame would be taken for the rest. */
  @Test
  void aConnectionIsClosedWhenAFrameCannotBeWritten() throws Exception {
    ByteBuffer tooLong = ByteBuffer.allocate(Geometry.MAX_REQUEST_BYTES + 1);
    DataServer server =
        plane.server(
            (request, responder) -> responder.reply(new DataReply.Data(tooLong, new int[0])));
    DataRequest read =
        request(DataPlane.STORE, 1, new DataRequest.Read(0, blocks(1)), Duration.ofHours(1));
    DataReply answer = call(plane.client(plane.client()), server.address(), read);
    assertThat(code(answer)).isEqualTo(ErrorCode.UNAVAILABLE);
    assertThat(((DataReply.Failed) answer).why()).contains("closed by the server");
  }

  /** As long as a look-up may take, others are served by the same network thread. */
  @Test
  void aNameServerThatIsSilentHoldsNobodyUp() throws Exception {
    DataServer server =
        plane.server((request, responder) -> responder.reply(DataPlane.echo(request)));
    DataClient client = plane.client(plane.client());
    DataRequest read = request(new DataRequest.Read(0, blocks(1)));
    CompletableFuture<DataReply> named = new CompletableFuture<>();
    try (ServerSocket names = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      HostAndPort byName =
          new HostAndPort(NamesByPort.name(names.getLocalPort()), server.address().port());
      client.send(byName, read, named::complete);
      try (Socket _ = names.accept()) {
        assertThat(call(client, server.address(), read)).isInstanceOf(DataReply.Data.class);
        assertThat(named).isNotDone();
      }
    }
    assertThat(named.get(10, TimeUnit.SECONDS)).isInstanceOf(DataReply.Data.class);
  }

  @Test
  void aStoreThatMovedLeavesNoLinkBehind() throws Exception {
    DataClient client = plane.client(plane.client());
    DataRequest read = DataPlane.request(new DataRequest.Read(0, DataPlane.blocks(1)));
    for (int move = 0; move < 3; move++) {
      DataServer server =
          plane.server((request, responder) -> responder.reply(DataPlane.echo(request)));
      HostAndPort address = server.address();
      assertThat(DataPlane.call(client, address, read)).isInstanceOf(DataReply.Data.class);
      server.close();
      // It notices at the latest when it asks there again.
      assertThat(DataPlane.call(client, address, read)).isInstanceOf(DataReply.Failed.class);
    }
    assertThat(client.linkCount()).isEqualTo(1);
  }

  @Test
  void requestsEndWithTheirTime() throws Exception {
    DataServer server = plane.server((request, responder) -> {});
    DataClient client = plane.client(plane.client());
    DataRequest write =
        request(DataPlane.STORE, 1, DataPlane.write(0, blocks(1)), Duration.ofSeconds(1));
    assertThat(code(call(client, server.address(), write))).isEqualTo(ErrorCode.UNKNOWN_OUTCOME);
  }

  @Test
  void rule18AnotherStoreAtTheAddressIsRefusedWithBothNames() throws Exception {
    DataServer server = plane.server((request, responder) -> {});
    DataClient client = plane.client(plane.client());
    StoreId other = new StoreId(new UUID(5, 6));
    DataReply.Failed failed =
        (DataReply.Failed)
            call(
                client,
                server.address(),
                request(other, 1, new DataRequest.Read(0, blocks(1)), Duration.ofSeconds(5)));
    assertThat(failed.code()).isEqualTo(ErrorCode.REFUSED);
    assertThat(failed.why()).contains(other.toString()).contains(DataPlane.STORE.toString());
  }

  @Test
  void rule17ABlockDamagedOnItsWayIsNeverHandledAndAReadsChecksumsComeAsTheyAre() throws Exception {
    List<DataRequest> handled = new ArrayList<>();
    DataServer server =
        plane.server((request, responder) -> {
          if (request.operation() instanceof DataRequest.Read read) {
            responder.reply(
                new DataReply.Data(DataPlane.bytes(read.length(), 1), new int[] {12345}));
          } else {
            handled.add(request);
          }
        });
    DataClient client = plane.client(plane.client());
    DataRequest.Write write = DataPlane.write(0, blocks(2));
    write.data().put(blocks(1) + 17, (byte) (write.data().get(blocks(1) + 17) ^ 4));
    DataReply.Failed refused = (DataReply.Failed) call(client, server.address(), request(write));
    assertThat(refused.code()).isEqualTo(ErrorCode.UNAVAILABLE);
    assertThat(refused.why()).contains("block 1");
    assertThat(handled).isEmpty();
    DataReply.Data damaged =
        (DataReply.Data)
            call(client, server.address(), request(new DataRequest.Read(0, blocks(1))));
    assertThat(damaged.checksums())
        .as("for the client's core to find")
        .containsExactly(12345)
        .isNotEqualTo(BlockChecksum.ofBlocks(damaged.data()));
    assertThat(mismatches("server")).isEqualTo(1);
  }

  private double mismatches(String side) {
    Double value =
        plane.registry.getSampleValue(
            "kurve_wire_checksum_mismatches_total", new String[] {"side"}, new String[] {side});
    return value == null ? -1 : value;
  }

  @Test
  void moreThanTheServerTakesAtOnceIsOverload() throws Exception {
    DataServerConfig narrow =
        new DataServerConfig(
            DataPlane.ANY_PORT,
            1,
            4,
            1024,
            blocks(3),
            Duration.ofSeconds(5),
            Duration.ofSeconds(60));
    BlockingQueue<DataResponder> held = new LinkedBlockingQueue<>();
    DataServer server =
        plane.server(narrow, (request, responder) -> held.add(responder), Optional.empty());
    DataClient client = plane.client(plane.client());
    CompletableFuture<DataReply> first = new CompletableFuture<>();
    client.send(
        server.address(),
        request(new DataRequest.Read(0, blocks(2))),
        reply -> first.complete(reply.kept()));
    DataResponder responder = held.take();
    assertThat(code(call(client, server.address(), request(new DataRequest.Read(0, blocks(2))))))
        .isEqualTo(ErrorCode.OVERLOAD);
    responder.reply(new DataReply.Mismatch(1));
    assertThat(first.get(10, TimeUnit.SECONDS)).isEqualTo(new DataReply.Mismatch(1));
  }

  private static ErrorCode code(DataReply reply) {
    return ((DataReply.Failed) reply).code();
  }

  @Test
  @Tag("long")
  void everyOneOfManySmallWritesIsAnswered() throws Exception {
    DataServer server = plane.server((request, responder) -> responder.reply(new DataReply.Done()));
    DataClient client = plane.client(plane.client());
    DataRequest request = request(DataPlane.write(0, blocks(1)));
    long best = Long.MAX_VALUE;
    for (int round = 0; round < 20; round++) {
      long[] nanos = new long[500];
      for (int i = 0; i < nanos.length; i++) {
        long start = System.nanoTime();
        assertThat(call(client, server.address(), request)).isEqualTo(new DataReply.Done());
        nanos[i] = System.nanoTime() - start;
      }
      Arrays.sort(nanos);
      best = Math.min(best, nanos[nanos.length / 2]);
    }
    System.out.printf("4 KiB write and its reply, p50 of the best round: %d us%n", best / 1000);
  }

  @Test
  void aHandshakeMayTakeLongerThanItsRequestsWait() throws Exception {
    DataServer server =
        plane.server((request, responder) -> responder.reply(DataPlane.echo(request)));
    Duration connectTime = Duration.ofMillis(500);
    DataClient client =
        plane.client(
            plane.client(),
            new DataClientConfig(
                1, 16, connectTime, connectTime, connectTime, Duration.ofSeconds(5)));
    DataRequest read = request(new DataRequest.Read(0, blocks(1)));
    try (SlowRelay relay = new SlowRelay(server.address().port(), connectTime.multipliedBy(2))) {
      DataReply reply = call(client, relay.address(), read);
      for (int i = 0; i < 9 && reply instanceof DataReply.Failed; i++) {
        reply = call(client, relay.address(), read);
      }
      assertThat(reply).isInstanceOf(DataReply.Data.class);
    }
  }
}
