package io.kurve.crypto;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

final class GcmTest {
  private static final byte[] PLAIN = "the only copy".getBytes(UTF_8);
  private static final byte[] OWNER = "volume 7".getBytes(UTF_8);

  private final Gcm gcm = new Gcm(new byte[Gcm.KEY_BYTES]);

  @Test
  void opensTestCase14OfTheSpecification() {
    byte[] sealed =
        HexFormat.of()
            .parseHex(
                "00".repeat(12)
                    + "cea7403d4d606b6e074ec5d3baf39d18"
                    + "d0d1c8a799996bf0265b98b5d48ab919");

    assertThat(gcm.open(sealed, new byte[0])).contains(new byte[16]);
  }

  @Test
  void eachSealHasANewNonce() {
    byte[] first = gcm.seal(PLAIN, OWNER);
    byte[] second = gcm.seal(PLAIN, OWNER);

    assertThat(first).hasSize(PLAIN.length + Gcm.OVERHEAD_BYTES).isNotEqualTo(second);
    assertThat(gcm.open(first, OWNER)).contains(PLAIN);
    assertThat(gcm.open(second, OWNER)).contains(PLAIN);
  }

  @Test
  void refusesEveryAlteredOrTruncatedMessage() {
    byte[] sealed = gcm.seal(PLAIN, OWNER);
    for (int i = 0; i < sealed.length; i++) {
      byte[] altered = sealed.clone();
      altered[i] ^= 1;
      assertThat(gcm.open(altered, OWNER)).isEmpty();
      assertThat(gcm.open(Arrays.copyOf(sealed, i), OWNER)).isEmpty();
    }
  }

  @Test
  void refusesAnotherKeyAndOtherAssociatedData() {
    byte[] sealed = gcm.seal(PLAIN, OWNER);

    assertThat(gcm.open(sealed, "volume 8".getBytes(UTF_8))).isEmpty();
    assertThat(new Gcm(Hkdf.derive(OWNER, "other", Gcm.KEY_BYTES)).open(sealed, OWNER)).isEmpty();
  }

  @Test
  void appendsToBuffersAndLeavesTheSourcesAlone() {
    ByteBuffer plain = ByteBuffer.wrap(PLAIN).asReadOnlyBuffer();
    ByteBuffer sealed = ByteBuffer.allocateDirect(100).position(5);
    ByteBuffer opened = ByteBuffer.allocateDirect(100).position(3);

    gcm.seal(plain, OWNER, sealed);
    sealed.flip().position(5);

    assertThat(gcm.open(sealed, new byte[0], opened)).isFalse();
    assertThat(opened.position()).isEqualTo(3);
    assertThat(gcm.open(sealed, OWNER, opened)).isTrue();
    assertThat(opened.flip().position(3)).isEqualTo(plain);
    assertThat(sealed.remaining()).isEqualTo(PLAIN.length + Gcm.OVERHEAD_BYTES);
  }

  @Test
  void refusesAShortKeyAndAShortTarget() {
    assertThatThrownBy(() -> new Gcm(new byte[16])).isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> gcm.seal(ByteBuffer.wrap(PLAIN), OWNER, ByteBuffer.allocate(20)))
        .isInstanceOf(IllegalArgumentException.class);
  }
}
