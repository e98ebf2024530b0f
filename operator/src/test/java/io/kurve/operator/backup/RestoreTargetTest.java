package io.kurve.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.testkit.volume.VolumeFixture;
import java.util.List;
import org.junit.jupiter.api.Test;

class RestoreTargetTest {
  private static final String NAME = "restore-0123456789abcdef0123456789abcdef";

  private static boolean isPartial(String volume) {
    return new RestoreTarget(NAME, "shop", "data")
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
}
