package io.kurve.fsclient.cache;

import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class FetchBudgetTest {
  private static int takeAll(FetchBudget.Share share) {
    int blocks = 0;
    while (share.tryTake(BLOCK_BYTES)) {
      blocks++;
    }
    return blocks;
  }

  @Test
  void aStalledMountLeavesSomeOfTheBudgetToOthers() {
    FetchBudget budget = new FetchBudget(256 << 20);
    FetchBudget.Share stalled = budget.newShare();
    assertThat(takeAll(stalled)).isEqualTo(5);
    assertThat(takeAll(budget.newShare())).isEqualTo(2);
    assertThat(takeAll(budget.newShare())).isEqualTo(1);
    assertThat(takeAll(budget.newShare())).isZero();

    stalled.giveBack(5L * BLOCK_BYTES);
    assertThat(takeAll(stalled)).isEqualTo(3);
  }
}
