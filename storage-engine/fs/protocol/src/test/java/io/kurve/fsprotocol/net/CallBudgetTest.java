package io.kurve.fsprotocol.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.fsprotocol.FileLimits;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class CallBudgetTest {
  private final CallBudget budget = new CallBudget();

  @Test
  void stalledFileSystemsLeaveSpaceForOthersAndGiveTheirsBack() {
    CompletableFuture<Boolean> stalled = new CompletableFuture<>();
    assertThat(admittedSlices(1, stalled)).isEqualTo(8);
    assertThat(admittedSlices(2, stalled)).isEqualTo(3);
    assertThat(admittedSlices(3, stalled)).isEqualTo(1);

    stalled.completeExceptionally(new IllegalStateException("fenced"));
    assertThat(admittedSlices(3, new CompletableFuture<>())).isEqualTo(8);
  }

  private int admittedSlices(long fileSystem, CompletableFuture<Boolean> end) {
    for (int count = 0; ; count++) {
      try {
        var _ = budget.run(fileSystem, FileLimits.BLOCK_BYTES, () -> end);
      } catch (KurveException e) {
        assertThat(e.code()).isEqualTo(ErrorCode.OVERLOAD);
        return count;
      }
    }
  }
}
