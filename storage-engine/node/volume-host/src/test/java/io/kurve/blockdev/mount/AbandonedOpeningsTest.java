package io.kurve.blockdev.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class AbandonedOpeningsTest {
  private final AbandonedOpenings abandoned = new AbandonedOpenings();

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aFileSystemAtItsLimitIsRefusedUntilAnOpeningEnds(boolean opens) {
    for (int i = 1; i < AbandonedOpenings.MAX_PER_FILE_SYSTEM; i++) {
      abandoned.add(1, new CompletableFuture<>());
    }
    CompletableFuture<Boolean> last = new CompletableFuture<>();
    abandoned.add(1, last);

    assertThatThrownBy(() -> abandoned.requireBelowLimit(1, "shared"))
        .isInstanceOfSatisfying(
            KurveException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.UNAVAILABLE))
        .hasMessageContaining("shared");
    assertThatCode(() -> abandoned.requireBelowLimit(2, "other")).doesNotThrowAnyException();

    boolean _ =
        opens ? last.complete(true) : last.completeExceptionally(new IllegalStateException());
    assertThatCode(() -> abandoned.requireBelowLimit(1, "shared")).doesNotThrowAnyException();
  }
}
