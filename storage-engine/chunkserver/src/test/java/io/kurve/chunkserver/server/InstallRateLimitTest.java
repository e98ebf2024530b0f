package io.kurve.chunkserver.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.chunkserver.copyset.Samples;
import io.kurve.core.data.ReplicaMessages.FetchBlocks;
import io.kurve.core.id.ChunkId;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class InstallRateLimitTest {
  private final AtomicLong nanos = new AtomicLong(5);
  private final InstallRateLimit pace = new InstallRateLimit(1 << 20, nanos::get);

  @Test
  void fetchesWaitForThoseBeforeThem() {
    assertThat(pace.take(1 << 20)).isZero();
    assertThat(pace.take(1 << 19)).isEqualTo(Duration.ofSeconds(1));
    assertThat(pace.take(1 << 20)).isEqualTo(Duration.ofMillis(1500));
    nanos.addAndGet(Duration.ofMillis(2500).toNanos());
    assertThat(pace.take(1 << 20)).isZero();
  }

  /** Else it would never be whole under writes that come faster than that. */
  @Test
  void aReplicaThatIsBackDoesNotWait() {
    assertThat(pace.take(1L << 30)).isZero();
    assertThat(fetch(true)).isNotDone();
    assertThat(fetch(false)).as("answers at once that it is not open").isCompletedExceptionally();
  }

  private CompletableFuture<?> fetch(boolean isNew) {
    FetchBlocks blocks = new FetchBlocks(new ChunkId(1), new int[] {0});
    return new RateLimitedReplica(new Endpoints(), pace, _ -> isNew)
        .fetchBlocks(Samples.COPYSET, blocks)
        .toCompletableFuture();
  }

  @Test
  void whatWasNotUsedIsNotSavedUp() {
    nanos.addAndGet(Duration.ofHours(1).toNanos());
    assertThat(pace.take(1 << 20)).isZero();
    assertThat(pace.take(1)).isEqualTo(Duration.ofSeconds(1));
  }
}
