package io.kurve.metaserver.tree;

import static io.kurve.metaserver.tree.StoreRig.bytes;
import static io.kurve.metaserver.tree.StoreRig.key;
import static io.kurve.metaserver.tree.StoreRig.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.metaserver.store.Transaction;
import io.kurve.metaserver.volume.SimulatedVolume;
import io.kurve.testkit.golden.GoldenFile;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * A small volume with both superblocks, the free map, two leaves below a root, and a journal with
 * every kind of frame. The file lists its blocks: number u32, length u32, and the bytes without
 * trailing zeros.
 */
final class TreeGoldenTest {
  private static final GoldenFile GOLDEN =
      new GoldenFile(TreeGoldenTest.class, "metadata-volume-v1.hex");

  @Test
  void theVolumeIsWrittenAsBefore() {
    StoreRig rig = new StoreRig();
    TreeStore store = rig.open();
    IntStream.range(0, 6).forEach(number -> rig.await(put(store, key(number), new byte[3000])));
    rig.checkpoint();
    rig.await(
        store.run(transaction -> {
          transaction.delete(key(0));
          transaction.put(key(9), bytes("in the journal"));
          return 0;
        }));
    rig.await(store.close());
    ByteArrayOutputStream image = new ByteArrayOutputStream();
    for (int number = 0; number < StoreRig.LAYOUT.pageOffset(8) / SimulatedVolume.BLOCK; number++) {
      byte[] used = BitSet.valueOf(rig.volume.block(number)).toByteArray();
      if (used.length > 0) {
        image.writeBytes(ByteBuffer.allocate(8).putInt(number).putInt(used.length).array());
        image.writeBytes(used);
      }
    }
    GOLDEN.assertWrites(image.toByteArray());
  }

  @Test
  void theGoldenVolumeOpens() {
    StoreRig rig = new StoreRig();
    for (ByteBuffer image = ByteBuffer.wrap(GOLDEN.read()); image.hasRemaining(); ) {
      byte[] block = new byte[SimulatedVolume.BLOCK];
      int number = image.getInt();
      image.get(block, 0, image.getInt());
      rig.volume.setBlock(number, block);
    }
    List<Transaction.Entry> entries = rig.entries(rig.open());
    assertThat(entries).map(entry -> (int) entry.key()[3]).containsExactly(1, 2, 3, 4, 5, 9);
    assertThat(entries.getLast().value()).isEqualTo(bytes("in the journal"));
    assertThat(rig.loop.nanoTime()).as("the journal was closed").isZero();
  }
}
