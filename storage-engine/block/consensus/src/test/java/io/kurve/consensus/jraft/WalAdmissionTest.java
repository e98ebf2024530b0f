package io.kurve.consensus.jraft;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.testkit.failure.HaltingFaultHandler;
import org.junit.jupiter.api.Test;

final class WalAdmissionTest {
  private final InMemoryGroupLogs logs = new InMemoryGroupLogs(new HaltingFaultHandler());
  private final WalAdmission admission = new WalAdmission(logs, 85);

  @Test
  void rule09ProposalsLeaveRoomForWhatOtherLeadersSend() {
    logs.space(0, 1000);
    long proposed = 0;
    while (admission.enterProposal(10)) {
      proposed += 10;
    }
    assertThat(proposed).isEqualTo(250);
    assertThat(admission.enter(600)).isTrue();
    assertThat(admission.enter(10)).as("85 % of it are taken").isFalse();
    admission.leaveProposal(10);
    assertThat(admission.enterProposal(10)).isTrue();
  }

  @Test
  void aSingleProposalNeedsNoMoreThanRoomInTheLog() {
    logs.space(0, 1000);
    assertThat(admission.enterProposal(800)).isTrue();
    assertThat(admission.enterProposal(10)).isFalse();
    admission.leaveProposal(800);
    logs.space(100, 1000);
    assertThat(admission.enterProposal(800)).isFalse();
    assertThat(admission.enterProposal(10)).as("what was refused is not counted").isTrue();
  }
}
