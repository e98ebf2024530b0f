package io.kurve.chunkserver.store;

import io.kurve.chunkserver.store.SlotStore.Slot;
import io.kurve.core.disk.Disk;
import io.kurve.core.id.StoreId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The table of slot headers on the disk. */
final class SlotHeaders {
  private static final int HEADERS_A_READ = 256;

  private static final Logger log = LoggerFactory.getLogger(SlotHeaders.class);

  private final Disk disk;
  private final StoreLayout layout;
  private final StoreId store;

  SlotHeaders(Disk disk, StoreLayout layout, StoreId store) {
    this.disk = disk;
    this.layout = layout;
    this.store = store;
  }

  void write(Slot slot, boolean inUse) throws IOException {
    ByteBuffer page = ByteBuffer.allocate(Page.BYTES);
    new SlotHeader(store, slot, inUse).encode(page);
    disk.write(layout.headerOffset(slot.number()), page);
  }

  /** Why the header does not say that this slot is in use; empty when it does. */
  Optional<String> problem(Slot slot) {
    ByteBuffer page = ByteBuffer.allocate(Page.BYTES);
    try {
      disk.read(layout.headerOffset(slot.number()), page);
    } catch (IOException e) {
      return Optional.of("it can't be read: " + e.getMessage());
    }
    return problem(slot, page);
  }

  /**
   * As {@link #problem(Slot)} for many slots, with long reads in the order of the disk.
   *
   * @param slots by number; null where a slot is not in use
   */
  void check(@Nullable Slot[] slots, Problems problems) throws IOException {
    ByteBuffer pages = Disk.allocateAligned(HEADERS_A_READ * Page.BYTES);
    for (int next = 0; next < slots.length; ) {
      if (slots[next] == null) {
        next++;
        continue;
      }
      int first = next;
      next = Math.min(first + HEADERS_A_READ, slots.length);
      while (slots[next - 1] == null) {
        next--;
      }
      boolean read = readAll(first, pages.clear().limit((next - first) * Page.BYTES));
      for (int number = first; number < next; number++) {
        Slot slot = slots[number];
        if (slot != null) {
          ByteBuffer page = pages.slice((number - first) * Page.BYTES, Page.BYTES);
          Optional<String> problem = read ? problem(slot, page) : problem(slot);
          if (problem.isPresent()) {
            problems.found(slot, problem.get());
          }
        }
      }
    }
  }

  @FunctionalInterface
  interface Problems {
    void found(Slot slot, String why) throws IOException;
  }

  private boolean readAll(int first, ByteBuffer pages) {
    try {
      disk.read(layout.headerOffset(first), pages);
      return true;
    } catch (IOException e) {
      log.warn("{}: reading slot headers one by one: {}", disk.name(), e.getMessage());
      return false;
    }
  }

  private Optional<String> problem(Slot slot, ByteBuffer page) {
    Optional<SlotHeader> found = SlotHeader.decode(page);
    if (found.isEmpty()) {
      return Optional.of("its checksum does not match");
    }
    return found.get().equals(new SlotHeader(store, slot, true))
        ? Optional.empty()
        : Optional.of("it says " + found.get());
  }
}
