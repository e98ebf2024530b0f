package io.kurve.blockdev.mount;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.metadata.MountService.Warmed;
import io.kurve.testkit.log.Conditions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
final class WarmupsTest {
  private static final Path PATH = Path.of("/data");

  private final AtomicLong nanos = new AtomicLong();
  private final AtomicLong runs = new AtomicLong();
  private final CompletableFuture<Thread> firstThread = new CompletableFuture<>();
  private final CompletableFuture<Boolean> mayEnd = new CompletableFuture<>();

  /** Each run reports its number as its bytes. */
  private final Warmups warmups =
      new Warmups(
          (_, progress) -> {
            firstThread.complete(Thread.currentThread());
            var _ = mayEnd.join();
            progress.accept(runs.incrementAndGet());
          },
          Duration.ofMillis(1),
          nanos::get);

  private long bytesAtTheEnd() {
    AtomicLong bytes = new AtomicLong();
    Conditions.await(
        "the warm-up has ended",
        Duration.ofSeconds(30),
        () -> {
          Warmed state = warmups.poll(PATH);
          bytes.set(state.bytes());
          return state.done();
        });
    return bytes.get();
  }

  @ParameterizedTest
  @CsvSource({"9, 1", "10, 2"})
  void aResultIsReportedOnceAndOnlyWithinTenSecondsOfAPoll(int secondsWithoutPoll, long run)
      throws InterruptedException {
    assertThat(warmups.poll(PATH).done()).isFalse();
    nanos.addAndGet(Duration.ofHours(1).toNanos());
    assertThat(warmups.poll(PATH).done()).isFalse();
    mayEnd.complete(true);
    firstThread.join().join();

    nanos.addAndGet(Duration.ofSeconds(secondsWithoutPoll).toNanos());
    assertThat(bytesAtTheEnd()).isEqualTo(run);
    assertThat(bytesAtTheEnd()).isEqualTo(run + 1);
  }
}
