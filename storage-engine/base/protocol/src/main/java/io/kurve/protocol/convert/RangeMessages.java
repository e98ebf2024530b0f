package io.kurve.protocol.convert;

import static io.kurve.core.unit.Geometry.BLOCK_BYTES;

import io.kurve.core.metadata.ByteRange;
import io.kurve.protocol.v1.BlockRanges;
import java.util.ArrayList;
import java.util.List;

/**
 * Ascending ranges of whole blocks as run lengths. A short range near its predecessor takes two
 * bytes, so a segment in which every other block has changed takes 256 KiB.
 *
 * <pre>
 *   blocks   . . . # # . #
 *   runs     3     2   1 1      skipped, included, skipped, included
 * </pre>
 */
public final class RangeMessages {
  private RangeMessages() {}

  public static BlockRanges ranges(List<ByteRange> ranges) {
    BlockRanges.Builder message = BlockRanges.newBuilder();
    long end = 0;
    for (ByteRange range : ranges) {
      if (range.offset() < end
          || range.offset() % BLOCK_BYTES != 0
          || range.length() % BLOCK_BYTES != 0) {
        throw new IllegalArgumentException(range + " is out of order or not in whole blocks");
      }
      message.addRuns((range.offset() - end) / BLOCK_BYTES).addRuns(range.length() / BLOCK_BYTES);
      end = range.end();
    }
    return message.build();
  }

  public static List<ByteRange> ranges(BlockRanges message) {
    if (message.getRunsCount() % 2 != 0) {
      throw new BadMessage("the last block range has no length");
    }
    return Ids.checked(() -> {
      List<ByteRange> ranges = new ArrayList<>(message.getRunsCount() / 2);
      long end = 0;
      for (int i = 0; i < message.getRunsCount(); i += 2) {
        long offset = after(end, message.getRuns(i));
        end = after(offset, message.getRuns(i + 1));
        ranges.add(new ByteRange(offset, end - offset));
      }
      return List.copyOf(ranges);
    });
  }

  private static long after(long offset, long blocks) {
    if (blocks < 0) {
      throw new BadMessage("a run of " + Long.toUnsignedString(blocks) + " blocks is too long");
    }
    return Math.addExact(offset, Math.multiplyExact(blocks, BLOCK_BYTES));
  }
}
