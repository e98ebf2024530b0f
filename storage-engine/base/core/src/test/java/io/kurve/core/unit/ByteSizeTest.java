package io.kurve.core.unit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ByteSizeTest {

  @ParameterizedTest
  @CsvSource({
    "4096, 4096",
    "512B, 512",
    "512 bytes, 512",
    "4k, 4096",
    "64M, 67108864",
    "64MiB, 67108864",
    "64Mi, 67108864",
    "64mb, 67108864",
    "1 GiB, 1073741824",
    "1.5G, 1610612736",
    "+.5gi, 536870912",
    "0.1Ki, 103",
    "1e9, 1000000000",
    "1.5E3, 1500",
    "1Pi, 1125899906842624",
    "1E, 1152921504606846976"
  })
  void sizesAreReadAsKubernetesAndPeopleWriteThem(String text, long bytes) {
    assertThat(ByteSize.parse(text).bytes()).isEqualTo(bytes);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "Gi", "-1G", "1.5", "1,5G", "1.2.3G", "1iB", "1GG", "8Ei", "1e99"})
  void whatIsNoSizeIsQuoted(String text) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ByteSize.parse(text))
        .withMessageContaining("'" + text + "'");
  }
}
