package io.kurve.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.backup.spi.Slices;
import io.kurve.core.failure.ErrorCode;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Whoever can write to a bucket can give any object a matching hash. */
final class ForgedLengthsTest {
  private static final Place SEGMENT = new Place(1, 0);
  private static final BackupId OWNER = new BackupId("0".repeat(32));
  private static final Part PART =
      new Part(new Part.Id(ObjectKind.PACK, 0, OWNER, "0".repeat(32)), "0".repeat(64));

  @ParameterizedTest
  @CsvSource({
    "2147483647, BAD_STORE, can hold",
    "1073741824, NO_SPACE, -Xmx6g",
    "100000000, BAD_STORE, decompressed to",
    "-1, BAD_STORE, negative"
  })
  void aCopyOfTheMetadataWithAWrongLengthIsRefused(int length, ErrorCode code, String text) {
    Rig rig = new Rig();
    MetadataCopies copies = new MetadataCopies(rig.repository(rig.bucket), rig.cluster.id());
    MetadataCopies.Copy copy = copies.add(new byte[100], Optional.empty(), 1);
    rig.forge(
        copy.key(),
        content -> ByteBuffer.wrap(content).putInt(ObjectKind.HEADER_BYTES + 1, length));

    Rig.assertFails(code, text, () -> copies.read(copy, Optional.empty(), Rig.GIB));
  }

  @ParameterizedTest
  @CsvSource({
    "6, 2147483647, impossible end",
    "14, -1, number of slices",
    "14, 76000000, length or offset",
    "34, 0, length or offset",
    "42, 2147483647, length or offset"
  })
  void anIndexOfSlicesWithAWrongNumberIsRefused(int position, int value, String text) {
    ByteBuffer range = range(index(1), 0).putInt(position, value);

    Rig.assertFails(ErrorCode.BAD_STORE, text, () -> read(List.of(range)));
  }

  /** 74,899 entries just reach a third range. 700,000 entries make the buffer grow. */
  @ParameterizedTest
  @ValueSource(ints = {74_899, 700_000})
  void anIndexOfSeveralRangesNeedsThemAll(int count) {
    SliceIndex index = index(count);
    List<ByteBuffer> ranges =
        IntStream.range(0, 19).mapToObj(number -> range(index, number)).toList();

    SliceIndex read = read(ranges);
    assertThat(IntStream.range(0, count).filter(n -> !read.entry(n).equals(index.entry(n))).count())
        .isZero();
    Rig.assertFails(ErrorCode.BAD_STORE, "truncated", () -> read(ranges.subList(0, 2)));
  }

  @Test
  void aSegmentsTableStaysWithinItsSegment() {
    assertRefused("leave their segment", List.of(generation(new BlockSpan(0, Integer.MAX_VALUE))));
    assertRefused("overlap", List.of(generation(new BlockSpan(0, 2), new BlockSpan(1, 3))));
    assertRefused("too many", Collections.nCopies(17, generation()));
  }

  @Test
  void aPackIsNeverAsLargeAsItsSegment() {
    Rig.assertFails(
        ErrorCode.BAD_STORE,
        "more blocks",
        () ->
            new Payload(Optional.empty())
                .decode("pack", PART.id(), ByteBuffer.allocate(1), 1 << 30));
  }

  private static Generation generation(BlockSpan... spans) {
    return new Generation(
        0, PART, Stream.of(spans).map(span -> new Generation.Pack(span, PART)).toList());
  }

  private static void assertRefused(String text, List<Generation> generations) {
    Decoder in = new Decoder("table", new GenerationTable(generations).encode(), ObjectKind.TABLE);
    Rig.assertFails(ErrorCode.BAD_STORE, text, () -> GenerationTable.read(in, SEGMENT));
  }

  private static SliceIndex index(int count) {
    return SliceIndex.empty()
        .with(IntStream.range(0, count).mapToObj(id -> new Slices.Slice(id, 1, 10)).toList())
        .orElseThrow();
  }

  private static ByteBuffer range(SliceIndex index, int number) {
    ByteBuffer range = ByteBuffer.allocate(Place.RANGE_BYTES);
    index.copyTo(new Place(0, number).offset(), range);
    return range;
  }

  private static SliceIndex read(List<ByteBuffer> ranges) {
    SliceIndex.Reader reader = new SliceIndex.Reader(new BackupName("files", "a"));
    for (int number = 0; number < ranges.size(); number++) {
      byte[] range = new byte[Place.RANGE_BYTES];
      ranges.get(number).get(0, range);
      reader.accept(new Place(0, number), range);
    }
    return reader.index();
  }
}
