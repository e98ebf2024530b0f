package io.kurve.crypto;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.security.Security;
import java.util.Arrays;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class XtsTest {
  private static final HexFormat HEX = HexFormat.of();

  private final Xts xts =
      new Xts(
          HEX.parseHex(
              "2718281828459045235360287471352662497757247093699959574966967627"
                  + "3141592653589793238462643383279502884197169399375105820974944592"));

  /** Vectors 10 to 14, with the first and the last 16 bytes of each ciphertext. */
  @ParameterizedTest
  @CsvSource({
    "ff, 1c3b3a102f770386e4836c99e370cf9b, c4f36ffda9fcea70b9c6e693e148c151",
    "ffff, 77a31251618a15e6b92d1d66dffe7b50, a4f9e27b42af8100cb9d59cef9645803",
    "ffffff, e387aaa58ba483afa7e8eb469778317e, 2263a1eef52dd6888c309f5a7d712826",
    "ffffffff, bf53d2dade78e822a4d949a9bc6766b0, 4c82f335abb152c4a93411373aaa8220",
    "ffffffffff, 64497e5a831e4a932c09be3e5393376d, d609d273ad5b0d59631c531f6a0a57b9"
  })
  void ruleS12MatchesTheVectorsOfIeee1619(String unit, String first, String last) {
    byte[] data = counting(512);

    xts.encrypt(Long.parseLong(unit, 16), data, 0, data.length);
    assertThat(HEX.formatHex(data)).startsWith(first).endsWith(last);

    xts.decrypt(Long.parseLong(unit, 16), data, 0, data.length);
    assertThat(data).isEqualTo(counting(512));
  }

  @Test
  void encryptsTheSameUnitAgainWithTheSameResult() {
    byte[] first = counting(4096);
    byte[] second = new byte[4100];
    System.arraycopy(first, 0, second, 3, first.length);

    xts.encrypt(0, first, 0, 4096);
    xts.encrypt(0, second, 3, 4096);

    assertThat(Arrays.copyOfRange(second, 3, 4099)).isEqualTo(first);
    assertThat(second).startsWith(0, 0, 0).endsWith(0);
  }

  @Test
  void leavesTheProviderUnregistered() {
    assertThat(Security.getProvider("AmazonCorrettoCryptoProvider")).isNull();
  }

  @Test
  void refusesAShortKey() {
    assertThatThrownBy(() -> new Xts(new byte[32])).isInstanceOf(IllegalArgumentException.class);
  }

  private static byte[] counting(int length) {
    byte[] bytes = new byte[length];
    for (int i = 0; i < length; i++) {
      bytes[i] = (byte) i;
    }
    return bytes;
  }
}
