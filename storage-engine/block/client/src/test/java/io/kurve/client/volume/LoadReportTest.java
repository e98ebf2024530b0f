package io.kurve.client.volume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.kurve.client.volume.FakeChunkservers.Fate;
import io.kurve.core.metadata.IoLoad;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** The load that goes to the MDS with each renewal, every ten seconds here. */
class LoadReportTest {
  private final TestVolume test = new TestVolume();

  private IoLoad nextReport() {
    int before = test.mds.loads.size();
    while (test.mds.loads.size() == before) {
      assertThat(test.loop.runNext()).isTrue();
    }
    return test.mds.loads.getLast();
  }

  @Test
  void aReportCoversTheReadsAndWritesSinceThePreviousOne() {
    test.write(0, test.bytes(8192));
    var _ = nextReport();
    test.chunkservers.script = (_, _) -> new Fate.Deliver(Duration.ofMillis(20));
    for (int i = 0; i < 30; i++) {
      test.write(0, test.bytes(8192));
    }
    for (int i = 0; i < 10; i++) {
      var _ = test.read(0, 4096);
    }
    test.end(test.volume.discard(0, 1 << 20));

    IoLoad load = nextReport();

    assertThat(load.writes().requestsPerSecond()).isCloseTo(3, withinPercentage(1));
    assertThat(load.writes().bytesPerSecond()).isCloseTo(3 * 8192, withinPercentage(1));
    assertThat(load.writes().meanLatencySeconds()).isBetween(0.02, 0.041);
    assertThat(load.reads().requestsPerSecond()).isCloseTo(1, withinPercentage(1));
    assertThat(load.reads().bytesPerSecond()).isCloseTo(4096, withinPercentage(1));
    assertThat(load.longestWait()).isZero();
    assertThat(nextReport()).isEqualTo(IoLoad.IDLE);
  }

  @Test
  void aStalledVolumeDoesNotLookIdle() {
    test.chunkservers.script = (_, _) -> new Fate.Lose();
    CompletionStage<Void> write = test.volume.write(0, ByteBuffer.allocate(4096));
    var _ = nextReport();

    IoLoad load = nextReport();

    assertThat(write).isNotDone();
    assertThat(load.writes()).isEqualTo(IoLoad.Flow.NONE);
    assertThat(load.longestWait()).isBetween(Duration.ofSeconds(20), Duration.ofSeconds(21));
  }
}
