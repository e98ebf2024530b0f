package io.kurve.objectstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.objectstore.UploadWindow.Permit;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class UploadWindowTest {
  private static final int MIB = 1 << 20;

  private Duration now = Duration.ZERO;
  private final UploadWindow window = new UploadWindow(() -> now.toNanos());

  private List<CompletableFuture<Permit>> ask(int uploads, int bytes) {
    return Stream.generate(() -> window.acquire(bytes)).limit(uploads).toList();
  }

  @ParameterizedTest
  @ValueSource(ints = {MIB / 8, MIB, 4 * MIB})
  void everyUploadEndsInTimeOnAnUplinkOf200KilobytesASecond(int bytes) {
    List<CompletableFuture<Permit>> left = new ArrayList<>(ask(200, bytes));
    Map<CompletableFuture<Permit>, Integer> sent = new HashMap<>();
    while (!left.isEmpty()) {
      List<CompletableFuture<Permit>> active =
          left.stream().filter(CompletableFuture::isDone).toList();
      assertThat(active).isNotEmpty();
      now = now.plusSeconds(1);
      for (CompletableFuture<Permit> upload : active) {
        if (sent.merge(upload, 200_000 / active.size(), Integer::sum) >= bytes) {
          assertThat(now.minusNanos(upload.join().startNanos())).isLessThan(Duration.ofSeconds(30));
          window.succeeded(upload.join());
          left.remove(upload);
        }
      }
    }
  }

  @Test
  void oneQuickUploadOpensTheWindow() {
    List<CompletableFuture<Permit>> uploads = ask(32, 4 * MIB);
    now = now.plusMillis(100);
    window.succeeded(uploads.getFirst().join());

    assertThat(uploads).allMatch(CompletableFuture::isDone);
  }

  @Test
  void aTimeoutFailsTheWaitersAndLeavesOneUploadAtATime() {
    List<CompletableFuture<Permit>> uploads = ask(3, 4 * MIB);
    window.failed(uploads.getFirst().join(), new IOException("refused"));
    now = now.plusMinutes(2);
    window.failed(uploads.get(1).join(), new IOException("timeout"));

    assertThatThrownBy(uploads.getLast()::join).hasRootCauseMessage("timeout");
    assertThat(ask(2, MIB)).map(CompletableFuture::isDone).containsExactly(true, false);
  }
}
