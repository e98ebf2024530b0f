package io.kurve.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class FrameCipherTest {
  private static final int FRAME = FrameCipher.FRAME_BYTES + FrameCipher.TAG_BYTES;
  private static final String DIGEST = "11".repeat(Part.DIGEST_BYTES);

  private final FrameCipher pack = cipher(ObjectKind.PACK, 0, DIGEST);

  private static FrameCipher cipher(ObjectKind kind, long firstBlock, String digest) {
    return new FrameCipher(
        Rig.KEY.orElseThrow(), new Part.Id(kind, firstBlock, new BackupId("0".repeat(32)), digest));
  }

  private static ByteBuffer twoFramesOfZeros(FrameCipher cipher) {
    return cipher.encrypt(ByteBuffer.allocate(2 * FrameCipher.FRAME_BYTES));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 65535, 65536, 65537, 200_000})
  void anyLengthIsDecrypted(int length) {
    byte[] data = new byte[ObjectKind.HEADER_BYTES + length];
    new Random(1).nextBytes(data);
    ByteBuffer plain = ByteBuffer.wrap(data, ObjectKind.HEADER_BYTES, length);

    assertThat(pack.decrypt(pack.encrypt(plain))).contains(plain);
  }

  /** Encrypted zeros are the key stream, which repeats if a nonce does. */
  @Test
  void d5NoNonceRepeatsForAnOwner() {
    List<Long> keyStreams =
        Stream.of(pack, cipher(ObjectKind.PACK, 1, DIGEST), cipher(ObjectKind.INDEX, 0, ""))
            .map(FrameCipherTest::twoFramesOfZeros)
            .flatMap(frames -> Stream.of(frames.getLong(0), frames.getLong(FRAME)))
            .toList();

    assertThat(keyStreams).as("the key streams").hasSize(6).doesNotHaveDuplicates();
  }

  @Test
  void d5APackIsBoundToItsBlockListAndLength() {
    ByteBuffer encrypted = twoFramesOfZeros(pack);

    assertThat(cipher(ObjectKind.PACK, 0, "22".repeat(Part.DIGEST_BYTES)).decrypt(encrypted))
        .isEmpty();
    for (int length : new int[] {0, FRAME, FRAME + 1, 2 * FRAME - 1}) {
      assertThat(pack.decrypt(encrypted.duplicate().limit(length))).isEmpty();
    }
  }
}
