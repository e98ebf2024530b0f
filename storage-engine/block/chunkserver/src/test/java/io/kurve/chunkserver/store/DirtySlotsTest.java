package io.kurve.chunkserver.store;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class DirtySlotsTest {
  private final DirtySlots dirty = new DirtySlots();

  @Test
  void aBusySlotDoesNotTakeTheTurnOfOthers() {
    dirty.written(0, 10);
    dirty.written(2, 4);
    dirty.written(3, 6);
    assertThat(dirty.turn(10)).containsExactly(0);
    dirty.written(0, 10);
    assertThat(dirty.turn(10)).containsExactly(2, 3);
    assertThat(dirty.turn(10)).containsExactly(0);
    assertThat(dirty.turn(10)).isEmpty();
  }

  @Test
  void whatWasTooMuchIsMadeUpForAndNothingIsSavedUp() {
    assertThat(dirty.turn(10)).isEmpty();
    dirty.written(0, 25);
    dirty.written(1, 1);
    assertThat(dirty.turn(10)).containsExactly(0);
    assertThat(dirty.turn(10)).isEmpty();
    assertThat(dirty.turn(10)).containsExactly(1);
  }

  @Test
  void aFullSlotIsWrittenBackByItsWriterWhateverTheSizeOfTheWrites() {
    assertThat(dirty.written(0, 128)).isTrue();
    assertThat(dirty.written(1, 32)).isFalse();
    assertThat(dirty.written(2, 32)).isFalse();
    assertThat(dirty.written(1, 32)).isTrue();

    assertThat(dirty.turn(1000)).containsExactly(2);
  }

  @Test
  void scatteredWritesLeaveABoundedNumberOfDirtyBlocks() {
    int slots = DirtySlots.MOST_IN_ALL;
    for (int slot = 0; slot < slots; slot++) {
      dirty.written(slot, 1);
      assertThat(dirty.excess()).isEmpty();
    }
    dirty.written(slots, 3);

    assertThat(dirty.excess()).containsExactly(0, 1, 2);
    assertThat(dirty.excess()).isEmpty();
  }

  @Test
  void aSyncLeavesNothingToWriteBack() {
    dirty.written(0, 63);
    dirty.synced();

    assertThat(dirty.turn(10)).isEmpty();
    assertThat(dirty.written(0, 1)).isFalse();
  }
}
