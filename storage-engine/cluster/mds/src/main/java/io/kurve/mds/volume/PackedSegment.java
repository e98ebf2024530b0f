package io.kurve.mds.volume;

import io.kurve.core.id.ChunkId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.SegmentMap;
import java.util.Arrays;
import java.util.List;

/**
 * A segment in a tenth of the heap that its record takes, and without references for the garbage
 * collector to follow. Each copyset is its number in the {@link CopysetTally}, in groups of seven
 * bits; a negative byte is followed by a higher group.
 */
final class PackedSegment {
  private static final int MAX_BYTES_PER_NUMBER = 5;

  private final long firstChunk;
  private final int count;
  private final byte[] packed;

  PackedSegment(ChunkId firstChunk, int[] numbers) {
    byte[] bytes = new byte[numbers.length * MAX_BYTES_PER_NUMBER];
    int length = 0;
    for (int number : numbers) {
      int rest = number;
      for (; rest > Byte.MAX_VALUE; rest >>= 7) {
        bytes[length++] = (byte) (rest | 0x80);
      }
      bytes[length++] = (byte) rest;
    }
    this.firstChunk = firstChunk.value();
    this.count = numbers.length;
    this.packed = Arrays.copyOf(bytes, length);
  }

  ChunkId firstChunk() {
    return new ChunkId(firstChunk);
  }

  int[] numbers() {
    int[] numbers = new int[count];
    int index = 0;
    int shift = 0;
    for (byte group : packed) {
      numbers[index] |= (group & 0x7f) << shift;
      if (group < 0) {
        shift += 7;
      } else {
        index++;
        shift = 0;
      }
    }
    return numbers;
  }

  SegmentRecord unpack(VolumeId volume, long index, CopysetTally tally) {
    int[] numbers = numbers();
    CopysetId[] copysets = new CopysetId[count];
    Arrays.setAll(copysets, chunk -> tally.id(numbers[chunk]));
    return new SegmentRecord(new SegmentMap(volume, index, firstChunk(), List.of(copysets)));
  }
}
