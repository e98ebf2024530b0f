package io.kurve.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class RestoreSlotsTest {
  @Test
  void ruleS10OneNamespaceLeavesASlotForTheOthers() {
    RestoreSlots slots = new RestoreSlots(List.of("shop", "shop", "shop"));

    assertThat(slots.obstacle("shop")).get().asString().contains("into namespace shop");
    assertThat(slots.obstacle("bank")).isEmpty();
  }

  @Test
  void fourJobsRunAtMost() {
    assertThat(new RestoreSlots(List.of("a", "b", "c", "c")).obstacle("d"))
        .contains("waiting for one of 4 other restores to end");
  }
}
