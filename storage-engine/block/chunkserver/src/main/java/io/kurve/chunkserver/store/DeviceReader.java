package io.kurve.chunkserver.store;

import io.kurve.chunkserver.store.SlotStore.DeviceCheck;
import io.kurve.chunkserver.store.SlotStore.Slot;
import io.kurve.core.checksum.BlockChecksum;
import io.kurve.core.disk.Disk;
import io.kurve.core.unit.Geometry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks blocks past the cache. The kernel writes dirty pages back before such a read, so the read
 * sees the latest writes, and what clients have in the cache stays there.
 */
final class DeviceReader {
  private static final Logger log = LoggerFactory.getLogger(DeviceReader.class);

  /** Clients' requests wait behind each read (ADR 043). */
  private static final int RUN_BLOCKS = 64;

  private static final int ENTRY_BYTES = StoreLayout.CHECKSUM_ENTRY_BYTES;

  private final Disk disk;
  private final StoreLayout layout;
  private final ChecksumTable table;

  /** Guards the buffers, which a store that is never scrubbed does not need. */
  private final ReentrantLock lock = new ReentrantLock();

  private @Nullable Buffers buffers;

  private record Buffers(ByteBuffer blocks, ByteBuffer entries) {}

  DeviceReader(Disk disk, StoreLayout layout, ChecksumTable table) {
    this.disk = disk;
    this.layout = layout;
    this.table = table;
  }

  DeviceCheck check(Slot slot, int firstBlock, int count) {
    lock.lock();
    try {
      if (buffers == null) {
        buffers =
            new Buffers(
                Disk.allocateAligned(RUN_BLOCKS * Geometry.BLOCK_BYTES),
                Disk.allocateAligned(StoreLayout.CHECKSUM_BYTES_A_SLOT));
      }
      return new Check(buffers, slot, firstBlock, count).run();
    } finally {
      lock.unlock();
    }
  }

  /** What the table says of each block of a check. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Entries(byte[] kinds, int[] checksums) {
    boolean isWritten(int n) {
      return kinds[n] == ChecksumTable.WRITTEN;
    }
  }

  private final class Check {
    private final Buffers buffers;
    private final Slot slot;
    private final int firstBlock;
    private final int count;
    private final BitSet suspects = new BitSet();
    private long readBytes;

    Check(Buffers buffers, Slot slot, int firstBlock, int count) {
      this.buffers = buffers;
      this.slot = slot;
      this.firstBlock = firstBlock;
      this.count = count;
    }

    DeviceCheck run() {
      Entries entries = readEntries();
      for (int n = 0; n < count; n++) {
        suspects.set(firstBlock + n, entries.kinds()[n] == ChecksumTable.DAMAGED);
      }
      for (int n = 0; n < count; n += RUN_BLOCKS) {
        checkRun(entries, n, Math.min(n + RUN_BLOCKS, count));
      }
      if (count > 1 && !suspects.isEmpty()) {
        forgetRewritten(entries, readEntries());
      }
      return new DeviceCheck(suspects, readBytes);
    }

    private Entries readEntries() {
      long offset = layout.checksumOffset(slot.number(), firstBlock);
      int skipped = (int) (offset % Page.BYTES);
      int bytes = Math.ceilDiv(skipped + count * ENTRY_BYTES, Page.BYTES) * Page.BYTES;
      int[] checksums = new int[count];
      if (!read(offset - skipped, buffers.entries().clear().limit(bytes))) {
        byte[] kinds = new byte[count];
        Arrays.fill(kinds, ChecksumTable.DAMAGED);
        return new Entries(kinds, checksums);
      }
      ByteBuffer stored = buffers.entries().slice(skipped, count * ENTRY_BYTES);
      return new Entries(table.decode(slot, firstBlock, stored, checksums), checksums);
    }

    /** In one read from the first written block to the last. */
    private void checkRun(Entries entries, int from, int to) {
      int[] written = IntStream.range(from, to).filter(entries::isWritten).toArray();
      if (written.length == 0) {
        return;
      }
      int first = written[0];
      int bytes = (written[written.length - 1] - first + 1) * Geometry.BLOCK_BYTES;
      ByteBuffer blocks = buffers.blocks().clear().limit(bytes);
      boolean readable = read(layout.blockOffset(slot.number(), firstBlock + first), blocks);
      for (int n : written) {
        ByteBuffer block = blocks.slice((n - first) * Geometry.BLOCK_BYTES, Geometry.BLOCK_BYTES);
        suspects.set(
            firstBlock + n, !readable || BlockChecksum.of(block) != entries.checksums()[n]);
      }
    }

    /** Spares the caller a second look at each block that a client has written meanwhile. */
    private void forgetRewritten(Entries before, Entries after) {
      for (int n = 0; n < count; n++) {
        if (after.kinds()[n] != ChecksumTable.DAMAGED
            && before.kinds()[n] != ChecksumTable.DAMAGED
            && after.checksums()[n] != before.checksums()[n]) {
          suspects.clear(firstBlock + n);
        }
      }
    }

    private boolean read(long offset, ByteBuffer target) {
      readBytes += target.remaining();
      try {
        disk.readDirect(offset, target);
        return true;
      } catch (IOException e) {
        log.warn("{}: the scrub can't read a part of {}: {}", disk.name(), slot, e.getMessage());
        return false;
      }
    }
  }
}
