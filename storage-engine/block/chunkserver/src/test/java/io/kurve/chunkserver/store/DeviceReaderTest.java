package io.kurve.chunkserver.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.chunkserver.store.SlotStore.Slot;
import io.kurve.core.unit.Geometry;
import io.kurve.testkit.disk.ForwardedDisk;
import io.kurve.testkit.disk.VolatileDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class DeviceReaderTest {
  private static final int BLOCK = Geometry.BLOCK_BYTES;
  private static final int ALL = Geometry.BLOCKS_PER_CHUNK;

  private final VolatileDisk disk = StoreFixture.formattedDisk(1);
  private int cachedReads;
  private Runnable afterDirectRead = () -> {};
  private final ChunkStore store =
      StoreFixture.open(
          new ForwardedDisk(disk) {
            @Override
            public void read(long offset, ByteBuffer target) throws IOException {
              cachedReads++;
              super.read(offset, target);
            }

            @Override
            public void readDirect(long offset, ByteBuffer target) throws IOException {
              super.readDirect(offset, target);
              afterDirectRead.run();
            }
          });
  private final Slot slot;

  DeviceReaderTest() throws SlotStore.NoFreeSlot {
    slot = store.allocate(StoreFixture.chunk(101), StoreFixture.COPYSET_A);
    StoreFixture.write(store, slot, 510, StoreFixture.blocks(1, 100));
    StoreFixture.write(store, slot, ALL - 1, StoreFixture.blocks(2, 1));
    cachedReads = 0;
  }

  private int[] suspects(int first, int count) {
    return store.checkDevice(slot, first, count).suspects().stream().toArray();
  }

  @Test
  void itReadsTheTableAndTheWrittenBlocksAndNothingThroughTheCache() {
    SlotStore.DeviceCheck check = store.checkDevice(slot, 0, ALL);

    assertThat(check.suspects().isEmpty()).isTrue();
    assertThat(check.readBytes()).isEqualTo(StoreLayout.CHECKSUM_BYTES_A_SLOT + 101L * BLOCK);
    assertThat(cachedReads).isZero();
  }

  @Test
  void damagedBlocksAndEntriesAreNamedAlsoWhereNothingWasWritten() {
    disk.flipBit(store.layout().blockOffset(slot.number(), 511) + 9, 1);
    disk.flipBit(store.layout().blockOffset(slot.number(), ALL - 1), 1);
    disk.flipBit(store.layout().checksumOffset(slot.number(), 513), 1);
    disk.flipBit(store.layout().checksumOffset(slot.number(), 3000) + 5, 1);

    assertThat(suspects(0, ALL)).containsExactly(511, 513, 3000, ALL - 1);
    assertThat(suspects(512, ALL - 512)).containsExactly(513, 3000, ALL - 1);
    assertThat(suspects(511, 1)).containsExactly(511);
    assertThat(suspects(512, 1)).isEmpty();
  }

  @Test
  void aReadErrorMakesItsRunSuspectAndACheckOfOneBlockTellsThemApart() {
    disk.failReads(store.layout().blockOffset(slot.number(), 520), BLOCK);

    assertThat(suspects(0, ALL)).hasSize(64).contains(520, 521);
    assertThat(suspects(520, 1)).containsExactly(520);
    assertThat(suspects(521, 1)).isEmpty();
  }

  @Test
  void aBlockThatIsWrittenDuringTheCheckIsNoSuspect() {
    afterDirectRead =
        () -> {
          afterDirectRead = () -> {};
          StoreFixture.write(store, slot, 600, StoreFixture.blocks(3, 2));
        };

    assertThat(suspects(0, ALL)).isEmpty();
    assertThat(StoreFixture.read(store, slot, 600, 2)).isEqualTo(StoreFixture.blocks(3, 2));
  }
}
