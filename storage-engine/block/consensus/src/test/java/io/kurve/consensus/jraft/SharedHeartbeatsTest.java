package io.kurve.consensus.jraft;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.consensus.RaftTransport;
import io.kurve.consensus.jraft.SharedHeartbeats.Heartbeat;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetGeneration;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreId;
import io.kurve.testkit.golden.GoldenFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class SharedHeartbeatsTest {
  private static final ReplicaId PEER = new ReplicaId(new ChunkserverId(2), store(2));
  private static final ReplicaId SELF = new ReplicaId(new ChunkserverId(1), store(1));
  private static final Duration DEADLINE = Duration.ofMillis(500);

  private final BlockingQueue<Runnable> waiting = new LinkedBlockingQueue<>();
  private final Wire wire = new Wire();
  private final SharedHeartbeats heartbeats = new SharedHeartbeats(wire, waiting::add);

  private static StoreId store(int number) {
    return new StoreId(new UUID(0, number));
  }

  private static CopysetKey copyset(long id) {
    return new CopysetKey(new CopysetId(id), new CopysetGeneration(1));
  }

  private static ByteBuffer bytes(String text) {
    return ByteBuffer.wrap(text.getBytes(StandardCharsets.US_ASCII));
  }

  private static String text(ByteBuffer bytes) {
    return StandardCharsets.US_ASCII.decode(bytes.duplicate()).toString();
  }

  /** What one of them was told, in the end. */
  private static final class Told implements RaftTransport.Answer {
    final List<String> all = new ArrayList<>();

    @Override
    public void reply(ByteBuffer reply) {
      all.add(text(reply));
    }

    @Override
    public void failed(String why) {
      all.add("failed: " + why);
    }
  }

  private record Sent(int kind, ByteBuffer request, RaftTransport.Answer answer) {}

  private static final class Wire implements RaftTransport {
    final List<Sent> sent = new ArrayList<>();

    @Override
    public void send(
        ReplicaId target,
        CopysetKey copyset,
        int kind,
        List<ByteBuffer> request,
        Duration deadline,
        Answer answer) {
      assertThat(target).isEqualTo(PEER);
      assertThat(deadline).isEqualTo(DEADLINE);
      sent.add(new Sent(kind, LoopbackNetwork.joined(request), answer));
    }

    @Override
    public boolean connected(ReplicaId target) {
      return true;
    }

    @Override
    public void receiver(Receiver receiver) {
      throw new AssertionError("not of heartbeats");
    }
  }

  private Told send(long copyset) {
    Told told = new Told();
    heartbeats.send(PEER, new Heartbeat(copyset(copyset), bytes("beat" + copyset), DEADLINE, told));
    return told;
  }

  private void flush() throws InterruptedException {
    Runnable flush = waiting.poll(10, TimeUnit.SECONDS);
    assertThat(flush).isNotNull();
    flush.run();
  }

  /** A peer whose replicas answer with their copyset's number, but for some. */
  private static ByteBuffer answered(ByteBuffer request, Set<Long> late) {
    List<ByteBuffer> reply = new ArrayList<>();
    boolean sound =
        SharedHeartbeats.received(
            SELF,
            request,
            (sender, copyset, kind, one, responder) -> {
              assertThat(sender).isEqualTo(SELF);
              assertThat(kind).isEqualTo(MessageKind.APPEND_ENTRIES.number());
              assertThat(text(one)).isEqualTo("beat" + copyset.id().value());
              if (!late.contains(copyset.id().value())) {
                responder.reply(bytes("well " + copyset.id().value()));
              }
            },
            reply::add);
    assertThat(sound).isTrue();
    return reply.getFirst();
  }

  @Test
  void theyTravelTogetherAndEachGetsItsOwnAnswer() throws Exception {
    List<Told> told = List.of(send(7), send(8), send(9));
    assertThat(wire.sent).isEmpty();
    flush();
    assertThat(wire.sent).hasSize(1);
    Sent sent = wire.sent.getFirst();
    assertThat(sent.kind()).isEqualTo(SharedHeartbeats.KIND);
    new GoldenFile(getClass(), "raft-heartbeats-request.hex").assertWrites(bytesOf(sent.request()));
    ByteBuffer reply = answered(sent.request(), Set.of(8L));
    new GoldenFile(getClass(), "raft-heartbeats-reply.hex").assertWrites(bytesOf(reply));
    sent.answer().reply(reply);
    assertThat(told.get(0).all).containsExactly("well 7");
    assertThat(told.get(2).all).containsExactly("well 9");

    assertThat(told.get(1).all).as("it could not be answered at once").isEmpty();
    assertThat(wire.sent).hasSize(2);
    assertThat(wire.sent.getLast().kind()).isEqualTo(MessageKind.APPEND_ENTRIES.number());
    assertThat(text(wire.sent.getLast().request())).isEqualTo("beat8");
    wire.sent.getLast().answer().reply(bytes("well 8"));
    assertThat(told.get(1).all).containsExactly("well 8");
  }

  private static byte[] bytesOf(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.duplicate().get(bytes);
    return bytes;
  }

  @Test
  void oneThatIsAloneTravelsAsEver() throws Exception {
    Told told = send(7);
    flush();
    assertThat(wire.sent).hasSize(1);
    assertThat(wire.sent.getFirst().kind()).isEqualTo(MessageKind.APPEND_ENTRIES.number());
    wire.sent.getFirst().answer().reply(bytes("well"));
    assertThat(told.all).containsExactly("well");
  }

  @Test
  void eachIsToldWhenThePeerIsAway() throws Exception {
    List<Told> told = List.of(send(7), send(8));
    flush();
    wire.sent.getFirst().answer().failed("no connection");
    assertThat(told)
        .allSatisfy(one -> assertThat(one.all).containsExactly("failed: no connection"));
  }

  @Test
  void aPeerThatDoesNotKnowThemTogetherGetsThemAlone() throws Exception {
    for (byte[] strange : List.of(new byte[0], new byte[] {1, 8}, new byte[] {2, 0, 0, 0, 9})) {
      wire.sent.clear();
      List<Told> told = List.of(send(7), send(8));
      flush();
      wire.sent.getFirst().answer().reply(ByteBuffer.wrap(strange));
      assertThat(told).allSatisfy(one -> assertThat(one.all).isEmpty());
      assertThat(wire.sent).extracting(Sent::kind).containsExactly(SharedHeartbeats.KIND, 1, 1);
    }
  }

  @Test
  void garbledOnesAreRefused() {
    Set<Long> none = new TreeSet<>();
    for (byte[] garbled :
        List.of(new byte[2], new byte[] {0, 0, 0, 1, 5}, new byte[] {0, 0, 9, 9})) {
      assertThat(
              SharedHeartbeats.received(
                  SELF,
                  ByteBuffer.wrap(garbled),
                  (_, copyset, _, _, _) -> none.add(copyset.id().value()),
                  _ -> {
                    throw new AssertionError("nobody is to be answered");
                  }))
          .isFalse();
    }
    assertThat(none).isEmpty();
  }

  @Test
  void timersMeet() {
    assertThat(AlignedTimers.aligned(1003, 197)).isEqualTo(197);
    assertThat(AlignedTimers.aligned(1003, 230)).isEqualTo(197);
    assertThat(AlignedTimers.aligned(1000, 199)).isEqualTo(200);
    assertThat(AlignedTimers.aligned(1080, 200)).isEqualTo(120);
    assertThat(AlignedTimers.aligned(-1080, 200)).isEqualTo(180);
    assertThat(AlignedTimers.aligned(1090, 60)).as("short ones keep their time").isEqualTo(60);
  }

  @Test
  void electionsOfOnePeerBeginTogetherNeverEarlyAndHardlyEverWithAnotherPeers() {
    Set<Long> moments = new HashSet<>();
    Set<Long> others = new HashSet<>();
    for (long now = -5000; now < 5000; now++) {
      long delay = AlignedTimers.scattered(1, now, 1234);
      assertThat(delay).isBetween(1234L, 1434L);
      moments.add(now + delay);
      others.add(now + AlignedTimers.scattered(2, now, 1234));
    }

    assertThat(moments).hasSizeBetween(100, 102);
    moments.retainAll(others);
    assertThat(moments).hasSizeLessThan(5);
  }
}
