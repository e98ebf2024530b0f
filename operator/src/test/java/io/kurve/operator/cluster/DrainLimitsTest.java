package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.metadata.RebuildLimits;
import io.kurve.operator.cluster.DrainLimits.LoadedNode;
import io.kurve.operator.kubernetes.CloudProvider;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DrainLimitsTest {
  @ParameterizedTest
  @CsvSource({"AWS, 0, 13", "AZURE, 0, 27", "GOOGLE, 0, 55", "GOOGLE, 500, 55", "GOOGLE, 4, 13"})
  void aNodeMayHoldWhatOneDrainRebuilds(CloudProvider cloud, long limitMib, long gib) {
    RebuildLimits limits = new RebuildLimits(limitMib << 20, 0);

    assertThat(List.of(gib, gib + 1))
        .map(
            used -> DrainLimits.of(List.of(new LoadedNode("a", cloud, used << 30)), limits).holds())
        .containsExactly(true, false);
  }

  @Test
  void theWarningNamesAFewNodesTheLimitAndTheRemedy() {
    List<LoadedNode> nodes =
        IntStream.range(0, 6)
            .mapToObj(n -> new LoadedNode("n" + n, CloudProvider.AWS, (long) n << 40))
            .toList();

    assertThat(DrainLimits.of(nodes, RebuildLimits.NONE).message())
        .contains("n1, n2, n3 and 2 more", "13.1 GiB", "15 minutes that EKS", "volumeClaims");
  }
}
