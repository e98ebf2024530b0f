package io.kurve.metaserver.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.KurveException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Nothing stays open when an assignment ends while its file system is being opened. */
final class AttemptTest {
  private final Attempt attempt = new Attempt(new CompletableFuture<>());
  private final CompletableFuture<String> opening = new CompletableFuture<>();
  private final List<String> closed = new ArrayList<>();

  private String acquire() {
    return attempt.acquire(
        opening, volume -> CompletableFuture.runAsync(() -> closed.add(volume), Runnable::run));
  }

  @Test
  void aVolumeThatOpensAfterTheAttemptIsClosed() {
    attempt.over().complete(true);
    assertThatThrownBy(this::acquire).isInstanceOf(KurveException.class);

    opening.complete("late");

    assertThat(closed).containsExactly("late");
  }

  @Test
  void aVolumeThatOpensInTimeBelongsToTheCaller() {
    opening.complete("prompt");
    attempt.over().complete(true);

    assertThat(acquire()).isEqualTo("prompt");
    assertThat(closed).isEmpty();
  }
}
