package io.kurve.core.unit;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CountTest {
  @Test
  void onlyOneIsSingular() {
    assertThat(Count.of(0, "disk")).isEqualTo("0 disks");
    assertThat(Count.of(1, "disk")).isEqualTo("1 disk");
    assertThat(Count.of(21, "disk")).isEqualTo("21 disks");
  }

  @Test
  void theNounFollowsTheTotalAndTheVerbThePart() {
    assertThat(Count.outOf(0, 1, "disk", "is", "are")).isEqualTo("0 of 1 disk is");
    assertThat(Count.outOf(1, 3, "disk", "is", "are")).isEqualTo("1 of 3 disks is");
    assertThat(Count.outOf(2, 3, "disk", "is", "are")).isEqualTo("2 of 3 disks are");
  }
}
