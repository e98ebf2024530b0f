package io.kurve.chunkserver.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.chunkserver.copyset.Samples;
import io.kurve.chunkserver.service.ServiceWorld.Answer;
import io.kurve.core.data.DataReply;
import io.kurve.core.data.DataRequest;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import org.junit.jupiter.api.Test;

final class ReadPollingTest {
  private final ServiceWorld world = new ServiceWorld().ready(10);
  private final ArrayDeque<Runnable> turns = new ArrayDeque<>();

  ReadPollingTest() {
    world.write(1, 101, 0, 7);
    world.log.applyAll();
    world.network = turns::add;
  }

  private Answer read() {
    return world.send(ServiceWorld.id(2), 101, new DataRequest.Read(0, 4096));
  }

  private static void assertRight(Answer read) {
    assertThat(((DataReply.Data) read.get()).data()).isEqualTo(Samples.filled(1, 7));
  }

  @Test
  void aBlockThatComesSoonIsServedWithoutAnotherThread() {
    Answer read = read();
    turns.remove().run();
    assertThat(read.pending()).isTrue();
    world.store.cacheAll();
    turns.remove().run();
    assertRight(read);
    assertThat(turns).isEmpty();
  }

  @Test
  void readsThatComeTogetherAllGoToThePool() {
    Answer first = read();
    Answer second = read();
    turns.remove().run();
    assertThat(turns).isEmpty();
    world.loop.runUntilIdle();
    assertRight(first);
    assertRight(second);
  }

  @Test
  void aChunkThatIsNotThereIsNotWaitedFor() {
    Answer read = world.send(ServiceWorld.id(2), 102, new DataRequest.Read(0, 4096));
    assertThat(((DataReply.Data) read.get()).data()).isEqualTo(ByteBuffer.allocate(4096));
  }

  @Test
  void oneTryThatPaysEndsTheReluctance() {
    ReadPolling polling = new ReadPolling();
    for (int n = 0; n < 4; n++) {
      polling.wasInVain();
    }
    assertThat(polling.isWorthATry()).isFalse();
    polling.paid();
    assertThat(polling.isWorthATry()).isTrue();
  }

  @Test
  void aSlowDiskIsPolledSeldom() {
    int polled = 0;
    for (int n = 0; n < 200; n++) {
      Answer read = read();
      world.loop.advance(ReadPolling.LONGEST.plusNanos(1));
      if (!turns.isEmpty()) {
        polled++;
        turns.remove().run();
      }
      world.loop.runUntilIdle();
      assertRight(read);
    }
    assertThat(polled).isEqualTo(4 + 3);
  }
}
