package io.kurve.metaserver.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Claim;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ClusterPointMakerTest {
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void aPointAfterTwoRollbacksNamesTheClaimOfAnyGeneration(long announced) {
    List<Claim> claims =
        List.of(
            new Claim(new VolumeId(9), "other", "logs", List.of()),
            new Claim(new VolumeId(announced), "shop", "files", List.of()));

    assertThat(ClusterPointMaker.claimLabels(claims, 3, List.of(1L, 2L)))
        .isEqualTo(Map.of("kurve.io/namespace", "shop", "kurve.io/claim", "files"));
  }
}
