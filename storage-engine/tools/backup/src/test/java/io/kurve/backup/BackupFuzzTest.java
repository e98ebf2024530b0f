package io.kurve.backup;

import static org.assertj.core.api.Assertions.assertThatCode;

import io.kurve.core.failure.KurveException;
import io.kurve.core.unit.Geometry;
import io.kurve.testkit.golden.FuzzSeeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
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
    decodeOrRefuse(() -> Manifest.decode(NAME, withHash(input)).toBackup());
    decodeOrRefuse(() -> Description.read(new Decoder(NAME, input, ObjectKind.START)));
    decodeOrRefuse(() -> RangeTable.read(new Decoder(NAME, input, ObjectKind.TABLE)));
    decodeOrRefuse(() -> GenerationTable.read(new Decoder(NAME, input, ObjectKind.TABLE), SEGMENT));
    decodeOrRefuse(() -> payload(Optional.empty(), input, ObjectKind.PACK, Geometry.BLOCK_BYTES));
    decodeOrRefuse(() -> payload(Rig.KEY, input, ObjectKind.PACK, Geometry.BLOCK_BYTES));
    decodeOrRefuse(() ->
        BlockIndex.decode(payload(Optional.empty(), input, ObjectKind.INDEX, 2 * Bitmaps.BYTES)));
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
    List<byte[]> objects = new ArrayList<>();
    rig.keys(".*").forEach(key -> objects.add(rig.get(key)));
    return new FuzzSeeds(objects);
  }
}
