package io.kurve.chunkserver.layer;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.id.VolumeId;
import io.kurve.core.unit.Geometry;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ExtentSlotsTest {
  private static final VolumeId VOLUME = new VolumeId(1);

  private final ExtentSlots slots = new ExtentSlots(VOLUME);

  private record Range(long place, int count) {}

  @Test
  void aWholePieceIsAlignedIfItsSlotHasSuchARange() {
    slots.add(slots.next(0));
    slots.take(0, 1);
    assertThat(slots.lowestFit(63)).isOne();
    assertThat(slots.lowestFit(64)).isEqualTo(64);

    slots.take(127, Geometry.BLOCKS_PER_CHUNK - 127);
    assertThat(slots.lowestFit(64)).isOne();
  }

  @Test
  void earlierSearchesNeverChangeAPlace() {
    Random random = new Random(1);
    List<Range> taken = new ArrayList<>();
    for (int step = 0; step < 2000; step++) {
      int count = 1 + random.nextInt(Pieces.BLOCKS);
      ExtentSlots restarted = new ExtentSlots(VOLUME);
      slots.all().values().forEach(restarted::add);
      taken.forEach(range -> restarted.take(range.place(), range.count()));

      long place = slots.lowestFit(count);

      assertThat(place).as("step %d", step).isEqualTo(restarted.lowestFit(count));
      if (place == Extent.NO_PLACE) {
        slots.add(slots.next(step));
      } else if (taken.isEmpty() || random.nextInt(5) < 3) {
        slots.take(place, count);
        taken.add(new Range(place, count));
      } else {
        Range freed = taken.remove(random.nextInt(taken.size()));
        slots.release(freed.place(), freed.count(), new SlotEdits());
      }
    }
    assertThat(slots.all()).hasSizeGreaterThan(1);
  }
}
