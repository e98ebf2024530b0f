package io.kurve.crypto;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HexFormat;
import org.junit.jupiter.api.Test;

final class HkdfTest {
  private static final byte[] SECRET = HexFormat.of().parseHex("0b".repeat(22));

  @Test
  void matchesTestCase3OfRfc5869() {
    assertThat(HexFormat.of().formatHex(Hkdf.derive(SECRET, "", 42)))
        .isEqualTo(
            "8da4e775a563c18f715f802a063c5a31b8a11f5c5ee1879ec3454e5f3c738d2d9d201395faa4b61a96c8");
  }

  @Test
  void eachPurposeHasItsOwnKey() {
    assertThat(Hkdf.derive(SECRET, "blocks", 32)).isNotEqualTo(Hkdf.derive(SECRET, "slices", 32));
  }
}
