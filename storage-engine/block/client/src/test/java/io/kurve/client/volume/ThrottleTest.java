package io.kurve.client.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.client.BlockVolume;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.RateLimits;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Rate limits in simulated time. Leases are renewed every ten seconds here. */
class ThrottleTest {
  private final TestVolume test = new TestVolume();
  private int completed;

  private OpenVolume open(long iops, long bytesPerSecond) {
    test.write(0, new byte[4096]);
    test.end(test.volume.close());
    test.mds.limits = new RateLimits(iops, bytesPerSecond);
    return test.open(AccessMode.EXCLUSIVE, VolumeLimits.defaults());
  }

  private void keepReading(OpenVolume volume, int bytes) {
    var _ =
        volume
            .read(0, ByteBuffer.allocate(bytes))
            .thenRun(() -> {
              completed++;
              keepReading(volume, bytes);
            });
  }

  @ParameterizedTest
  @CsvSource({
    "50, 0, 4096, 1500",
    "0, 81920, 8192, 300",
    "5, 81920, 4096, 150",
    "50, 40960, 4096, 300",
    "0, 4096, 6144, 20"
  })
  void theLowerLimitHoldsWithinFivePercent(long iops, long bandwidth, int bytes, int expected) {
    OpenVolume volume = open(iops, bandwidth);
    test.loop.advance(Duration.ofMinutes(1));
    for (int i = 0; i < 8; i++) {
      keepReading(volume, bytes);
    }

    test.loop.advance(Duration.ofSeconds(30));

    assertThat(completed).isBetween(expected, expected * 105 / 100);
    assertThat(test.mds.loads.getLast().throttled()).isTrue();
  }

  @Test
  void removingALimitFreesARequestThatWouldWaitForMinutes() {
    OpenVolume volume = open(0, 4096);
    test.end(volume.write(0, ByteBuffer.allocate(1 << 20)));
    CompletionStage<Void> delayed = volume.write(0, ByteBuffer.allocate(4096));
    test.loop.advance(Duration.ofSeconds(15));
    assertThat(delayed).isNotDone();

    test.mds.limits = RateLimits.NONE;
    test.loop.advance(Duration.ofSeconds(6));

    assertThat(delayed).isCompleted();
    test.loop.advance(Duration.ofSeconds(30));
    assertThat(test.mds.loads.getLast().throttled()).isFalse();
  }

  @Test
  void d2ADelayedWriteHasNoNumberAndAFenceEndsIt() {
    OpenVolume volume = open(1, 0);
    test.end(volume.write(0, ByteBuffer.allocate(4096)));
    NotedFlight flight = new NotedFlight();
    CompletionStage<Void> delayed = volume.write(0, ByteBuffer.allocate(4096), flight);
    test.loop.advance(Duration.ofMillis(500));

    volume.abort("detached by force");
    test.loop.advance(Duration.ofSeconds(2));

    assertThat(flight.first).as("the number of the delayed write").isZero();
    assertThat(TestVolume.failureOf(delayed)).isEqualTo(ErrorCode.FENCED);
  }

  @Test
  void d2ClosingCompletesTheDelayedWrites() {
    OpenVolume volume = open(1, 0);
    test.end(volume.write(0, ByteBuffer.allocate(4096)));
    CompletionStage<Void> delayed = volume.write(0, ByteBuffer.allocate(4096));

    test.end(volume.close());

    assertThat(delayed).isCompleted();
  }

  @Test
  void d2AResentWriteAndAFlushAreNotDelayed() {
    NotedFlight flight = new NotedFlight();
    test.end(test.volume.write(0, ByteBuffer.allocate(4096), flight));
    test.mds.limits = new RateLimits(1, 0);
    BlockVolume next = ResumeTest.resume(test, flight.highest, flight.first);
    test.end(next.read(8192, ByteBuffer.allocate(4096)));
    CompletionStage<Void> delayed = next.read(8192, ByteBuffer.allocate(4096));

    test.end(next.write(0, ByteBuffer.allocate(4096), new NotedFlight(flight.first)));
    test.end(next.flush());

    assertThat(delayed).isNotDone();
  }
}
