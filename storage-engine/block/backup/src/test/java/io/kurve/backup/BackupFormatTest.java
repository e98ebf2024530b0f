package io.kurve.backup;

import static io.kurve.backup.Rig.DATA;
import static io.kurve.backup.Rig.GIB;
import static io.kurve.backup.Rig.MIB;
import static io.kurve.core.failure.Stages.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Volume;
import io.kurve.testkit.golden.GoldenFile;
import io.kurve.testkit.volume.VolumeFixture;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The golden files are whole buckets: for each object, its key and its content, each after its
 * length.
 */
final class BackupFormatTest {
  private static final byte[] METADATA =
      "an export of the metadata".getBytes(StandardCharsets.US_ASCII);

  private static Rig written(boolean encrypted) {
    Rig rig =
        new Rig(
            VolumeFixture.builder()
                .sizeBytes(2L << 40)
                .formatted(Optional.of(new Volume.Formatted("ext4", "uuid"))));
    rig.key = encrypted ? Rig.KEY : Optional.empty();
    rig.backUp("a", 0, (1L << 40) + GIB + MIB);
    rig.snapshot("b", 4096, MIB);
    BackupCreator.Request request =
        new BackupCreator.Request(Rig.named("b").name(), Map.of("k", "v"), rig.key, false);
    FaultyBucket dying = rig.view().at("PUT.*/001\\.0\\..*", FaultyBucket::kill);
    assertThat(Rig.isKilled(() -> rig.create(dying, rig.cluster, request))).isTrue();
    rig.create(rig.bucket, rig.cluster, request);
    new MetadataCopies(rig.repository(rig.bucket), rig.cluster.id()).add(METADATA, rig.key, 1);
    return rig;
  }

  private static GoldenFile golden(boolean encrypted, int format) {
    return new GoldenFile(
        BackupFormatTest.class,
        "bucket-%s-v%d.hex".formatted(encrypted ? "encrypted" : "plain", format));
  }

  /** A release of zstd that compresses differently needs new golden files beside these. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void format2IsWritten(boolean encrypted) {
    Rig rig = written(encrypted);
    ByteBuffer dump = ByteBuffer.allocate(1 << 16);
    for (String key : rig.keys(".*")) {
      dump.putInt(key.length())
          .put(key.getBytes(StandardCharsets.US_ASCII))
          .putInt(rig.get(key).length)
          .put(rig.get(key));
    }
    golden(encrypted, 2).assertWrites(Arrays.copyOf(dump.array(), dump.position()));
  }

  @ParameterizedTest
  @CsvSource({"false, 1", "true, 1", "false, 2", "true, 2"})
  void d6EachFormatIsRead(boolean encrypted, int format) {
    Rig rig = new Rig();
    rig.key = encrypted ? Rig.KEY : Optional.empty();
    load(rig, golden(encrypted, format));
    assertThat(rig.delete(rig.bucket, "a").warnings()).isEmpty();

    MemoryVolume restored = rig.restore(Rig.named("b"));

    assertThat(restored.blocks)
        .isEqualTo(Map.of(0L, 1L, (1L << 40) + GIB + MIB, 2L, 4096L, 3L, MIB, 4L));
    BackupVolume mounted =
        new BackupVolume(
            rig.repository(rig.bucket), Rig.named("b"), rig.key, new AttachmentId(1), Rig.QUIET);
    assertThat(restored.blocks)
        .allSatisfy((offset, number) ->
            assertThat(BackupVolumeTest.numberAt(mounted, offset)).isEqualTo(number));
    assertThat(restored.record.sizeBytes()).isEqualTo(2L << 40);
    assertThat(restored.record.formatted()).contains(new Volume.Formatted("ext4", "uuid"));
    assertThat(rig.backups().list(Optional.empty(), Map.of("k", "v"))).hasSize(1);
    MetadataCopies copies = new MetadataCopies(rig.repository(rig.bucket), rig.cluster.id());
    assertThat(copies.read(copies.find(Optional.empty()), rig.key, Rig.GIB)).isEqualTo(METADATA);
  }

  @Test
  void d6Format1IsNoParentAndIsSweptBesideFormat2() {
    Rig rig = written(true);
    rig.keys(".*").forEach(key -> await(rig.bucket.delete(key)));
    load(rig, golden(true, 1));
    rig.keys(".*/metadata/.*").forEach(key -> await(rig.bucket.delete(key)));

    assertThat(rig.create(rig.bucket, "a").description().orElseThrow().format())
        .as("the existing backup")
        .isEqualTo(1);
    assertThat(rig.backUp("c", 8192).description().orElseThrow().parent())
        .as("the parent")
        .isEmpty();
    assertThat(rig.backUp("d", 0).description().orElseThrow().parent()).isPresent();
    assertThat(rig.delete(rig.bucket, "a").warnings()).isEmpty();
    assertThat(rig.delete(rig.bucket, "c").warnings()).isEmpty();

    rig.assertRestores("b", "d");
    rig.assertSoundAndCollectable();
  }

  /** A release that cannot read a volume's records deletes none of its objects. */
  @Test
  void d6RecordsHaveAVersionThatStopsEarlierReleases() {
    Rig rig = written(false);

    assertThat(rig.keys(".*(start|manifest)")).isNotEmpty().allMatch(key -> rig.get(key)[4] == 2);
    assertThat(rig.keys(".*/metadata/.*")).isNotEmpty().allMatch(key -> rig.get(key)[4] == 1);
  }

  @Test
  void theResumePointIsWrittenAndRead() {
    GoldenFile golden = new GoldenFile(BackupFormatTest.class, "resume-point-v2.hex");
    BackupId backup = new BackupId("ab".repeat(16));
    ResumePoint point = new ResumePoint(1030, 9);

    golden.assertWrites(Arrays.copyOf(point.encode(backup, new VolumeId(7)), 70));
    byte[] block = Arrays.copyOf(golden.read(), 4096);
    assertThat(ResumePoint.decode(block, backup, new VolumeId(7))).contains(point);
    assertThat(ResumePoint.decode(block, backup, new VolumeId(8))).isEmpty();
  }

  private static void load(Rig rig, GoldenFile golden) {
    ByteBuffer dump = ByteBuffer.wrap(golden.read());
    while (dump.hasRemaining()) {
      rig.put(new String(field(dump), StandardCharsets.US_ASCII), field(dump));
    }
  }

  private static byte[] field(ByteBuffer dump) {
    byte[] field = new byte[dump.getInt()];
    dump.get(field);
    return field;
  }

  @Test
  void encryptedObjectsHideTheirContent() {
    for (boolean encrypted : List.of(false, true)) {
      Rig rig = written(encrypted);
      String copy =
          new String(rig.get(rig.keys(".*/metadata/.*").getFirst()), StandardCharsets.ISO_8859_1);
      String zstdMagic = HexFormat.of().formatHex(rig.get(rig.keys(DATA).getFirst()), 6, 10);
      assertThat(copy.contains("an export")).isEqualTo(!encrypted);
      assertThat(zstdMagic.equals("28b52ffd")).isEqualTo(!encrypted);
    }
  }

  @Test
  void aKeyIgnoresItsLineBreakAndMustNotBeShort() {
    assertThat(Rig.key("0123456789abcdef\r\n").orElseThrow().id())
        .isEqualTo(Rig.key("0123456789abcdef").orElseThrow().id());
    Rig.assertFails(
        ErrorCode.INVALID_ARGUMENT, "16 to 4096 bytes", () -> Rig.key("0123456789abcde\n"));
    Rig.assertFails(ErrorCode.INVALID_ARGUMENT, "32 hexadecimal", () -> new BackupId("12"));
  }
}
