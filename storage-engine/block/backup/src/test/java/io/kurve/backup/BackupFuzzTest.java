package io.kurve.backup;

import static org.assertj.core.api.Assertions.assertThatCode;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.Ancestry;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.object.Bucket;
import io.kurve.core.security.WrappedKey;
import io.kurve.core.unit.Geometry;
import io.kurve.testkit.golden.FuzzSeeds;
import io.kurve.testkit.golden.GoldenFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** A target of {@code build/fuzz}: a bucket's objects, as if each had a matching hash. */
public final class BackupFuzzTest {
  private static final String NAME = "object";
  private static final Place SEGMENT = new Place(1, 0);
  private static final Part.Id PACK =
      new Part.Id(ObjectKind.PACK, 0, new BackupId("0".repeat(32)), "");

  @Test
  void changedInputsAreDecodedOrRefused() {
    assertThatCode(() -> seeds().mutate(BackupFuzzTest::fuzzerTestOneInput))
        .doesNotThrowAnyException();
  }

  public static void fuzzerInitialize(String[] corpus) throws IOException {
    seeds().writeTo(Path.of(corpus[0]));
  }

  public static void fuzzerTestOneInput(byte[] input) {
    decodeOrRefuse(() -> FileSystemLabels.of(Manifest.decode(NAME, withHash(input)).toBackup()));
    decodeOrRefuse(() -> WrappedKey.parseText(Base64.getUrlEncoder().encodeToString(input)));
    decodeOrRefuse(() -> slices(input));
    decodeOrRefuse(() -> metadata(input));
    decodeOrRefuse(() -> Description.read(new Decoder(NAME, input, ObjectKind.START)));
    decodeOrRefuse(() -> RangeTable.read(new Decoder(NAME, input, ObjectKind.TABLE)));
    decodeOrRefuse(() -> liveBlocks(input));
    decodeOrRefuse(() -> payload(Optional.empty(), input, ObjectKind.PACK, Geometry.BLOCK_BYTES));
    decodeOrRefuse(() -> payload(Rig.KEY, input, ObjectKind.PACK, Geometry.BLOCK_BYTES));
    decodeOrRefuse(() ->
        BlockIndex.decode(payload(Optional.empty(), input, ObjectKind.INDEX, 2 * Bitmaps.BYTES)));
  }

  private static List<BitSet> liveBlocks(byte[] input) {
    BlockIndex index = new BlockIndex(new BitSet(), new BitSet());
    return GenerationTable.read(new Decoder(NAME, input, ObjectKind.TABLE), SEGMENT)
        .generations()
        .stream()
        .map(generation -> new Overlay(generation, index, index.covered()).live())
        .toList();
  }

  /** Allocates each slice, as a restore does. */
  private static long slices(byte[] input) {
    SliceIndex.Reader reader = new SliceIndex.Reader(new BackupName("files", "a"));
    reader.accept(new Place(0, 0), input);
    return reader.index().within(0, SliceIndex.SIZE_BYTES).stream()
        .mapToLong(entry -> ByteBuffer.allocate(entry.slice().length()).capacity())
        .sum();
  }

  private static Object metadata(byte[] input) {
    try {
      return MetadataCopies.decode(
          new MetadataCopies.Copy(PACK.owner(), NAME),
          withHash(input),
          Optional.empty(),
          64 * Rig.MIB);
    } catch (KurveException failure) {
      if (failure.code() != ErrorCode.NO_SPACE && failure.code() != ErrorCode.REFUSED) {
        throw failure;
      }
      return failure;
    }
  }

  private static void decodeOrRefuse(Supplier<Object> decoder) {
    try {
      var _ = decoder.get();
    } catch (KurveException failure) {
      if (!Decoder.isUnreadable(failure)) {
        throw failure;
      }
    }
  }

  private static byte[] payload(
      Optional<EncryptionKey> key, byte[] input, ObjectKind kind, int length) {
    return new Payload(key).decode(NAME, PACK, new Decoder(NAME, input, kind).body(), length);
  }

  /** Replaces the hash at the end of a record. */
  private static byte[] withHash(byte[] input) {
    int length = Math.max(0, input.length - Sha256.BYTES);
    byte[] record = Arrays.copyOf(input, length + Sha256.BYTES);
    ByteBuffer.wrap(record).put(length, HexFormat.of().parseHex(Sha256.hex(record, length)));
    return record;
  }

  private static FuzzSeeds seeds() {
    Rig rig = new Rig();
    rig.backUp("a", 0);
    rig.backUp("b", Rig.MIB);
    FileSystemLabels labels =
        new FileSystemLabels(
            1,
            Rig.GIB,
            SharedFileSystem.CacheMode.BACK,
            Optional.of(Bucket.parse("http://127.0.0.1:1/bucket/prefix")),
            List.of(new Ancestry.Ancestor(rig.cluster.id(), new UUID(1, 2), 3)));
    new MetadataCopies(rig.repository(rig.bucket), rig.cluster.id())
        .add(new byte[100], Optional.empty(), 1);
    List<byte[]> objects = new ArrayList<>();
    objects.add(manifest(rig.list().getFirst().description().orElseThrow(), labels));
    objects.add(new GoldenFile(BackupFuzzTest.class, "slice-index-v2.hex").read());
    rig.keys(".*").forEach(key -> objects.add(rig.get(key)));
    return new FuzzSeeds(objects);
  }

  /** Of a file system's backup or recovery point. */
  private static byte[] manifest(Description plain, FileSystemLabels labels) {
    Description labelled =
        new Description(
            plain.format(),
            plain.id(),
            plain.name(),
            plain.source(),
            plain.shape(),
            plain.volumeCreated(),
            plain.started(),
            labels.addTo(Map.of()),
            plain.keyId(),
            plain.parent(),
            plain.resumed());
    return Manifest.signed(labelled, plain.started(), 0, RangeTable.EMPTY, Optional.empty())
        .encode();
  }
}
