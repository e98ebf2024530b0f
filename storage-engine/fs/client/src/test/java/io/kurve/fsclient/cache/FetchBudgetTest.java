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
    FetchBudget.Share stalled = budget.newShare(true);
    assertThat(takeAll(stalled)).isEqualTo(5);
    assertThat(takeAll(budget.newShare(true))).isEqualTo(2);
    assertThat(takeAll(budget.newShare(true))).isEqualTo(1);
    assertThat(takeAll(budget.newShare(true))).isZero();

    stalled.giveBack(5L * BLOCK_BYTES);
    assertThat(takeAll(stalled)).isEqualTo(3);
  }

  @Test
  void aMountFetchesTwiceAsMuchFromABucketAsFromAMetaserver() {
    assertThat(takeAll(new FetchBudget(1 << 30).newShare(true))).isEqualTo(16);
    assertThat(takeAll(new FetchBudget(1 << 30).newShare(false))).isEqualTo(8);
  }
}
