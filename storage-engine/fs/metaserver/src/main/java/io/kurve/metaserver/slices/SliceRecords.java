package io.kurve.metaserver.slices;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.metaserver.store.Transaction;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;

/**
 * The records of the data volume, in the file system's store.
 *
 * <pre>
 * F0 | id u64 | token u64 | part u8  ->  version u8 | length u32 | CRC32C u32 | (first u32, count u32) ...
 * F1 | group u32                     ->  version u8 | a bit for each taken block, without trailing zeros
 * </pre>
 *
 * A slice of more than 256 runs has several parts. A group is 4,096 blocks, and has no record while
 * all of them are free.
 */
final class SliceRecords {
  private static final byte SLICES = (byte) 0xf0;
  private static final byte GROUPS = (byte) 0xf1;
  private static final byte VERSION = 1;
  private static final int PART_HEADER_BYTES = 9;
  private static final int RUNS_PER_PART = 256;
  private static final int MAX_PARTS = FileLimits.BLOCK_BYTES / Run.BLOCK_BYTES / RUNS_PER_PART;
  private static final int GROUP_BLOCKS = 4096;
  private static final int GROUPS_PER_SCAN = 256;

  /** Where a slice lies, and what tells it from another content. */
  record Placement(int length, int checksum, List<Run> runs) {}

  /** Taken blocks, and the group with which to go on. */
  record TakenBlocks(List<Run> runs, OptionalInt nextGroup) {}

  private SliceRecords() {}

  static Optional<Placement> find(Transaction transaction, SliceId slice) {
    List<Run> runs = new ArrayList<>();
    Placement placement = null;
    for (Transaction.Entry part :
        transaction.scan(key(slice, 0), key(slice, MAX_PARTS), MAX_PARTS)) {
      ByteBuffer in = body(part.value());
      placement = new Placement(in.getInt(), in.getInt(), runs);
      while (in.hasRemaining()) {
        runs.add(new Run(in.getInt(), in.getInt()));
      }
    }
    return Optional.ofNullable(placement);
  }

  static void add(Transaction transaction, SliceId slice, Placement placement) {
    List<Run> runs = placement.runs();
    for (int part = 0; part < parts(placement); part++) {
      List<Run> share =
          runs.subList(part * RUNS_PER_PART, Math.min(runs.size(), (part + 1) * RUNS_PER_PART));
      ByteBuffer out = ByteBuffer.allocate(PART_HEADER_BYTES + share.size() * 2 * Integer.BYTES);
      out.put(VERSION).putInt(placement.length()).putInt(placement.checksum());
      share.forEach(run -> out.putInt(run.first()).putInt(run.count()));
      transaction.put(key(slice, part), out.array());
    }
    mark(transaction, runs, true);
  }

  static void remove(Transaction transaction, SliceId slice, Placement placement) {
    for (int part = 0; part < parts(placement); part++) {
      transaction.delete(key(slice, part));
    }
    mark(transaction, placement.runs(), false);
  }

  static List<SliceId> list(Transaction transaction, Optional<SliceId> after, int limit) {
    List<SliceId> slices = new ArrayList<>();
    byte[] from = after.map(slice -> key(slice, MAX_PARTS)).orElse(new byte[] {SLICES});
    while (slices.size() < limit) {
      List<Transaction.Entry> parts =
          transaction.scan(from, new byte[] {GROUPS}, limit - slices.size());
      if (parts.isEmpty()) {
        break;
      }
      for (Transaction.Entry part : parts) {
        ByteBuffer key = ByteBuffer.wrap(part.key()).position(1);
        SliceId slice = SliceId.newBuilder().setId(key.getLong()).setToken(key.getLong()).build();
        if (key.get() == 0) {
          slices.add(slice);
        }
        from = key(slice, MAX_PARTS);
      }
    }
    return slices;
  }

  static TakenBlocks takenBlocks(Transaction transaction, int firstGroup) {
    List<Transaction.Entry> groups =
        transaction.scan(groupKey(firstGroup), new byte[] {GROUPS + 1}, GROUPS_PER_SCAN);
    List<Run> runs = new ArrayList<>();
    int group = firstGroup;
    for (Transaction.Entry entry : groups) {
      group = ByteBuffer.wrap(entry.key()).getInt(1);
      BitSet bits = BitSet.valueOf(body(entry.value()));
      for (int first = bits.nextSetBit(0); first >= 0; ) {
        int end = bits.nextClearBit(first);
        runs.add(new Run(group * GROUP_BLOCKS + first, end - first));
        first = bits.nextSetBit(end);
      }
    }
    return new TakenBlocks(
        runs, groups.size() < GROUPS_PER_SCAN ? OptionalInt.empty() : OptionalInt.of(group + 1));
  }

  private static void mark(Transaction transaction, List<Run> runs, boolean taken) {
    Map<Integer, BitSet> groups = new TreeMap<>();
    for (Run run : runs) {
      for (int block = run.first(); block < run.end(); block++) {
        groups
            .computeIfAbsent(block / GROUP_BLOCKS, group -> bitsOf(transaction, group))
            .set(block % GROUP_BLOCKS, taken);
      }
    }
    groups.forEach((group, bits) -> {
      byte[] bytes = bits.toByteArray();
      if (bits.isEmpty()) {
        transaction.delete(groupKey(group));
      } else {
        transaction.put(
            groupKey(group), ByteBuffer.allocate(1 + bytes.length).put(VERSION).put(bytes).array());
      }
    });
  }

  private static BitSet bitsOf(Transaction transaction, int group) {
    byte[] stored = transaction.get(groupKey(group));
    return stored == null ? new BitSet() : BitSet.valueOf(body(stored));
  }

  private static int parts(Placement placement) {
    return Math.max(1, Math.ceilDiv(placement.runs().size(), RUNS_PER_PART));
  }

  private static ByteBuffer body(byte[] value) {
    if (value[0] != VERSION) {
      throw new KurveException(
          ErrorCode.UNSUPPORTED,
          "a record of the data volume has version %d, but this metaserver reads only version %d"
              .formatted(value[0], VERSION),
          "upgrade the metaserver");
    }
    return ByteBuffer.wrap(value).position(1);
  }

  private static byte[] key(SliceId slice, int part) {
    return ByteBuffer.allocate(2 + 2 * Long.BYTES)
        .put(SLICES)
        .putLong(slice.getId())
        .putLong(slice.getToken())
        .put((byte) part)
        .array();
  }

  private static byte[] groupKey(int group) {
    return ByteBuffer.allocate(1 + Integer.BYTES).put(GROUPS).putInt(group).array();
  }
}
