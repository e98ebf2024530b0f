package io.kurve.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kurve.operator.api.KurveRestore;
import io.kurve.testkit.volume.VolumeFixture;
import java.util.List;
import org.junit.jupiter.api.Test;

class RestoreTargetTest {
  private static final String NAME = "restore-0123456789abcdef0123456789abcdef";

  private static boolean isPartial(String volume) {
    return new RestoreTarget(NAME, "shop", "data", false)
        .isPartial(VolumeFixture.builder().name(volume).build());
  }

  @Test
  void theStagedVolumesOfBothKindsArePartial() {
    String shortened = NAME.substring(0, 30);

    assertThat(
            List.of(
                "restoring-" + NAME + "-0123",
                "restoring-" + shortened + "-0123-data",
                "restoring-restoring-" + shortened + "-0123"))
        .allMatch(RestoreTargetTest::isPartial);
    assertThat(List.of(NAME, "restoring-restore-f123456789abcdef012345-0123-data"))
        .noneMatch(RestoreTargetTest::isPartial);
  }

  @Test
  void r4OnlyTheOperatorsNamespaceKeepsAndTakesOverClaims() {
    KurveRestore child = restore("labels: {kurve.io/parent-restore: p}");
    KurveRestore successor = restore("annotations: {kurve.io/restore: " + NAME + "}");

    assertThat(RestoreTarget.of(child, "own").keepsClaim()).as("a child keeps its claim").isTrue();
    assertThat(RestoreTarget.of(successor, "own"))
        .isEqualTo(new RestoreTarget(NAME, "own", "data", true));
    assertThat(RestoreTarget.of(child, "kurve-system").keepsClaim()).isFalse();
    assertThat(RestoreTarget.of(successor, "kurve-system").volume()).isNotEqualTo(NAME);
  }

  private static KurveRestore restore(String metadata) {
    return new KubernetesSerialization()
        .unmarshal(
            "metadata: {uid: u, namespace: own, " + metadata + "}\nspec: {source: {claim: data}}",
            KurveRestore.class);
  }
}
