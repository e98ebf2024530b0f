package io.kurve.chunkserver.store;

import io.kurve.chunkserver.store.SlotStore.CopysetControl;
import io.kurve.chunkserver.store.SlotStore.Slot;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.testkit.disk.SyntheticDisk;
import java.io.IOException;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.IntFunction;

/** Makes a synthetic disk look like a store that has many chunks, without allocating them. */
public final class FilledStore {
  private final SyntheticDisk disk;
  private final StoreLayout layout;

  /** Formats the disk, in the newest format. */
  public FilledStore(SyntheticDisk disk) {
    this.disk = disk;
    this.layout = StoreFixture.format(disk, FormatRequest.of(StoreFixture.IDENTITY));
    try (ChunkStore store = open()) {
      store.raiseFormat(ClusterFormat.NEWEST);
    }
  }

  public StoreLayout layout() {
    return layout;
  }

  public ChunkStore open() {
    return StoreFixture.open(disk);
  }

  /**
   * From now on, only the WAL, the control areas and the superblocks are stored.
   *
   * @param slots by number, for the headers
   */
  public void fill(List<CopysetControl> controls, IntFunction<Slot> slots) throws IOException {
    NavigableMap<CopysetKey, CopysetControl> byKey = new TreeMap<>();
    controls.forEach(control -> byKey.put(control.copyset(), control));
    new ControlAreas(disk, layout, StoreFixture.STORE).write(0, new ControlImage(1, 0, byKey));
    disk.storeNothingIn(layout.checksums());
    disk.storeNothingIn(layout.slots());
    disk.generate(
        layout.headers(),
        (offset, pages) -> {
          int first = (int) ((offset - layout.headers().offset()) / Page.BYTES);
          for (int n = 0; n < pages.remaining() / Page.BYTES; n++) {
            new SlotHeader(StoreFixture.STORE, slots.apply(first + n), true)
                .encode(pages.slice(n * Page.BYTES, Page.BYTES));
          }
        });
  }
}
