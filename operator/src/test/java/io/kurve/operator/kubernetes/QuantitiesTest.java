package io.kurve.operator.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QuantitiesTest {

  @ParameterizedTest
  @CsvSource({
    "1, 1Mi",
    "1G, 953Mi",
    "2048Mi, 2Gi",
    "999999999Mi, 999999999Mi",
    "1000000000Mi, 976562Gi",
    "1100T, 1024454Gi",
    "1Pi, 1024Ti"
  })
  void everySizeOfAClaimBecomesOneThatAKurveVolumeAccepts(String claim, String shown) {
    long bytes = Quantities.volumeSize(Quantities.bytes(claim));

    assertThat(Quantities.of(bytes)).isEqualTo(shown);
    assertThat(Quantities.bytes(shown)).as("it is not taken for a growth").isEqualTo(bytes);
  }
}
