package io.kurve.mds.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.mds.Tables;
import io.kurve.mds.cluster.ClusterRecord;
import io.kurve.mds.record.RecordCodecTest;
import io.kurve.mds.record.StoredRecord;
import io.kurve.mds.repair.RetiredRecord;
import io.kurve.testkit.golden.GoldenFile;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class MetadataCopyTest {
  private static final GoldenFile GOLDEN =
      new GoldenFile(MetadataCopyTest.class, "metadata-copy-of-two-v1.hex");

  private static MetadataCopy copy() {
    List<StoredRecord> records =
        RecordCodecTest.records()
            .map(arguments -> (StoredRecord) arguments.get()[1])
            .filter(record -> record instanceof ClusterRecord || record instanceof RetiredRecord)
            .toList();
    return new MetadataCopy(12_345, Instant.parse("2026-12-01T02:00:00Z"), records);
  }

  @Test
  void itIsReadAndWrittenAsItsGoldenFile() {
    GOLDEN.assertWrites(copy().encode());
    assertThat(copy().sizeBytes()).isEqualTo(GOLDEN.read().length);
    assertThat(MetadataCopy.decode("f", GOLDEN.read(), Tables.codec())).isEqualTo(copy());
  }

  /** One record of each kind that there was at first, in its version of that time. */
  @Test
  void recordsOfEarlierVersionsAreRead() {
    GoldenFile first = new GoldenFile(MetadataCopyTest.class, "metadata-copy-v1.hex");
    MetadataCopy read = MetadataCopy.decode("f", first.read(), Tables.codec());
    assertThat(read.records()).hasSize(16).containsAll(copy().records());
    assertThat(read.revision()).isEqualTo(copy().revision());
  }

  @Test
  void aFlippedBitOrAMissingByteIsDamage() {
    byte[] good = copy().encode();
    for (int i = 0; i < good.length; i++) {
      byte[] bad = good.clone();
      bad[i] ^= 4;
      assertBad(bad, "f ");
      assertBad(Arrays.copyOf(good, i), "f ");
    }
  }

  @Test
  void aNewerVersionIsRefusedWithTheCure() {
    byte[] newer = copy().encode();
    newer[11]++;
    assertBad(newer, "version 2");
  }

  private static void assertBad(byte[] file, String why) {
    assertThatThrownBy(() -> MetadataCopy.decode("f", file, Tables.codec()))
        .isInstanceOfSatisfying(
            KurveException.class, bad -> assertThat(bad.code()).isEqualTo(ErrorCode.BAD_STORE))
        .hasMessageContaining(why);
  }
}
