package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.ClusterState.Phase;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.PodRole;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** When {@code spec.formatVersion} raises a cluster's format, and what the status says. */
@Tag("long")
class FormatsApiTest extends WorldFixture {

  @Test
  void theFormatRisesOnlyOnRequestAndAfterTheRollout() {
    world.engine.format = 1;
    ready();
    assertThat(world.engine.format).isOne();
    assertThat(world.condition(ClusterConditions.FORMAT_UP_TO_DATE).message())
        .contains("format 1", "spec.formatVersion");
    assertThat(world.cluster().getStatus().formatVersion())
        .as("a field that the previous operator can't read")
        .isNull();

    world.change("{'image':'kurve:2','formatVersion':4}");
    for (int pass = 0; pass < 3; pass++) {
      world.reconciliation();
      world.kubernetesActs();
    }
    assertThat(world.engine.format).isOne();
    assertThat(world.condition(ClusterConditions.FORMAT_UP_TO_DATE).message())
        .contains("rollout is not complete");

    world.settle();
    assertThat(world.engine.format).isEqualTo(4);
    assertThat(world.cluster().getStatus().formatVersion()).isEqualTo(4);
    assertThat(world.condition(ClusterConditions.FORMAT_UP_TO_DATE).holds()).isTrue();
  }

  @Test
  void etcdIsUpgradedOnlyOnceNoEarlierReleaseCanRunTheCluster() {
    world.engine.format = 3;
    world.apply("image: 'kurve:0',");
    world.settle();
    assertThat(world.pods(PodRole.ETCD))
        .hasSize(3)
        .noneMatch(pod -> pod.getSpec().toString().contains("KURVE_ETCD_VERSION"));

    world.change("{'formatVersion':4}");
    world.settle();
    assertThat(world.pods(PodRole.ETCD))
        .hasSize(3)
        .allMatch(pod -> pod.getSpec().toString().contains("KURVE_ETCD_VERSION"));
  }

  @Test
  void fileSystemsAreUpgradedOnlyOnRequestAndAfterTheCluster() {
    world.engine.format = 2;
    ready();
    world.engine.serve(3, "old-files", Optional.empty());
    world.settle();
    assertThat(world.condition(ClusterConditions.FILE_SYSTEMS_UP_TO_DATE).message())
        .contains("old-files", "set spec.fileSystems.formatVersion to 3");

    world.change("{'fileSystems':{'formatVersion':2}}");
    world.settle();
    assertThat(world.condition(ClusterConditions.FILE_SYSTEMS_UP_TO_DATE).message())
        .contains("the cluster's format is too old");
    assertThat(world.engine.fileSystems.values()).map(SharedFileSystem::format).containsExactly(1);

    world.change("{'formatVersion':4}");
    world.settle();
    assertThat(world.condition(ClusterConditions.FILE_SYSTEMS_UP_TO_DATE).holds()).isTrue();
    assertThat(world.engine.fileSystems.values()).map(SharedFileSystem::format).containsExactly(2);
  }

  @Test
  void fileSystemFormatThreeWaitsForClusterFormatFour() {
    world.engine.format = 3;
    ready();
    world.engine.serve(3, "old-files", Optional.empty());
    world.change("{'fileSystems':{'formatVersion':3}}");
    world.settle();
    assertThat(world.condition(ClusterConditions.FILE_SYSTEMS_UP_TO_DATE).message())
        .contains("old-files", "set spec.formatVersion to 4");

    world.change("{'formatVersion':4}");
    world.settle();
    assertThat(world.condition(ClusterConditions.FILE_SYSTEMS_UP_TO_DATE).holds()).isTrue();
    assertThat(world.engine.fileSystems.values()).map(SharedFileSystem::format).containsExactly(3);
  }

  @Test
  void theStatusSaysWhyAnUpgradeWaits() {
    world.engine.format = 1;
    ready();
    world.change("{'formatVersion':4}");

    world.engine.outdatedDisk = Optional.of("cs-3");
    assertThat(world.reconciliation()).isFalse();
    assertThat(world.cluster().getStatus().phase()).isEqualTo(Phase.Updating);
    assertThat(world.cluster().getStatus().message()).contains("format 1 to 4", "cs-3 is outdated");

    world.engine.mdsIsOld = () -> true;
    world.reconciliation();
    assertThat(world.condition(ClusterConditions.FORMAT_UP_TO_DATE).reason())
        .isEqualTo(Reason.RollWaits);

    world.engine.mdsIsOld = () -> false;
    world.change("{'formatVersion':null}");
    world.settle();
    assertThat(world.engine.format).isOne();
  }

  @Test
  void theFormatCannotBeLowered() {
    world.apply("formatVersion: 4,");
    world.settle();
    assertThatThrownBy(() -> world.change("{'formatVersion':1}"))
        .hasMessageContaining("can't be lowered");

    world.change("{'formatVersion':null}");
    world.change("{'formatVersion':1}");
    world.reconciliation();
    assertThat(world.engine.format).isEqualTo(4);
    assertThat(world.cluster().getStatus().message()).contains("can't be lowered to 1");
  }

  @Test
  void aManifestWithFormat2WorksOnANewCluster() {
    world.apply("formatVersion: 2,");
    world.settle();
    assertThat(world.cluster().getStatus().formatVersion()).isEqualTo(4);
    assertThat(world.condition(ClusterConditions.FORMAT_UP_TO_DATE).holds()).isTrue();
  }

  @Test
  void anUpgradeToFormat2CompletesAndNamesWhatFormat3Adds() {
    world.engine.format = 1;
    ready();
    world.change("{'formatVersion':2}");
    world.settle();
    assertThat(world.engine.format).isEqualTo(2);
    assertThat(world.condition(ClusterConditions.FORMAT_UP_TO_DATE).holds()).isTrue();
    assertThat(world.condition(ClusterConditions.FORMAT_UP_TO_DATE).message())
        .contains("format 2", "rate limits");
  }
}
