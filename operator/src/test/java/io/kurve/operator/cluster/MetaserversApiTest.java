package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.apps.DaemonSet;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.Pods;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class MetaserversApiTest extends WorldFixture {
  private static final String SMALL = "etcd: {members: 1}, mds: {replicas: 1},";

  @Test
  void theyStartWithTheFirstFileSystemHaveTheSettingsOfRecoveryPointsAndStay() {
    world.apply(SMALL + "fileSystems: {recoveryPoints: 6, recoveryPointKeySecret: points},");
    world.settle();
    assertThat(world.owned().all(Deployment.class)).isEmpty();
    assertThat(world.owned().of(PodDisruptionBudget.class, PodRole.METASERVER)).isEmpty();
    BooleanSupplier mdsRuns = world.engine.mdsRuns;
    world.engine.mdsRuns = () -> false;
    world.reconciliation();
    assertThat(world.condition(ClusterConditions.METASERVERS_READY).holds())
        .as("also while the MDS is down")
        .isTrue();
    world.engine.mdsRuns = mdsRuns;

    world.engine.fileSystems.put(
        7L, FileSystemFixture.of(7, SharedFileSystem.State.CREATING, Optional.empty(), List.of()));
    world.settle();
    assertThat(images(PodRole.METASERVER)).containsExactly("kurve:1");
    world.engine.fileSystems.clear();
    world.settle();

    PodSpec pod =
        world
            .owned()
            .of(Deployment.class, PodRole.METASERVER)
            .getFirst()
            .getSpec()
            .getTemplate()
            .getSpec();
    assertThat(pod.getContainers().getFirst().getArgs())
        .endsWith(
            "--recovery-points",
            "6",
            "--recovery-point-key-file",
            "/etc/kurve-encryption/encryption-key");
    assertThat(pod.getVolumes())
        .anyMatch(volume ->
            volume.getSecret() != null && volume.getSecret().getSecretName().equals("points"));
  }

  @Test
  @Tag("long")
  void theyFollowTheMdsToAnImageThatHasThemAndBack() {
    world.engine.mdsIsOld = () -> images(PodRole.MDS).contains("kurve:old");
    world.apply(SMALL + "image: 'kurve:old', fileSystems: {metaservers: 2},");
    world.settle();
    assertThat(world.condition(ClusterConditions.METASERVERS_READY).reason())
        .isEqualTo(Reason.ImageTooOld);
    assertThat(world.owned().all(Deployment.class)).isEmpty();

    changeImage("kurve:1", () -> !images(PodRole.METASERVER).isEmpty());
    assertThat(images(PodRole.MDS)).containsExactly("kurve:1");
    assertThat(images(PodRole.METASERVER)).containsExactly("kurve:1", "kurve:1");
    assertThat(world.owned().of(PodDisruptionBudget.class, PodRole.METASERVER))
        .map(budget -> budget.getStatus().getDisruptionsAllowed())
        .containsExactly(1);

    changeImage(
        "kurve:old",
        () -> {
          assertThat(images(PodRole.METASERVER)).doesNotContain("kurve:old");
          return images(PodRole.METASERVER).isEmpty();
        });
    assertThat(world.owned().of(PodDisruptionBudget.class, PodRole.METASERVER)).isEmpty();
  }

  @Test
  @Tag("long")
  void aBrokenOneIsReportedAndAMountHoldsUpTheDeletionButADeadNodesCacheDoesNot() {
    world.apply(SMALL + "fileSystems: {metaservers: 1},");
    world.settle();
    world.broken = pod -> pod.matches(".*(metaserver-|cache-cleaner-3).*");
    world.patch(
        KurveCluster.class,
        world.name,
        "{'spec':{'roles':{'metaserver':{'resources':{'requests':{'cpu':'1'}}}}}}");
    world.reconciliation();
    world.kubernetesActs();
    world.reconciliation();
    assertThat(world.condition(ClusterConditions.UP_TO_DATE).message())
        .contains("metaservers", "its final log line");
    assertThat(world.condition(ClusterConditions.METASERVERS_READY).holds())
        .as("the old one serves")
        .isTrue();

    world.engine.serve(
        7, world.name, Optional.empty(), new SharedFileSystem.Session(1, "a", Duration.ZERO));
    world.admin.resource(world.cluster()).delete();
    world.reconciliation();
    assertThat(world.condition(ClusterConditions.DELETION_BLOCKED).message())
        .contains("is mounted on a");

    world.engine.fileSystems.clear();
    for (int i = 0; i < 3; i++) {
      assertThat(world.reconciliation()).isFalse();
      world.kubernetesActs();
    }
    assertThat(world.pods(PodRole.CACHE_CLEANER))
        .as("a retained cluster keeps what was never uploaded")
        .hasSize(3)
        .allMatch(pod ->
            pod.getSpec()
                .getContainers()
                .getFirst()
                .getCommand()
                .getLast()
                .contains("/mnt/*/read;"));
    assertThat(world.reconciliation()).isFalse();
    world.later = Duration.ofMinutes(3);
    assertThat(world.reconciliation()).isTrue();
    assertThat(world.owned().all(Deployment.class)).isEmpty();
    assertThat(world.owned().all(DaemonSet.class)).isEmpty();
  }

  private void changeImage(String image, BooleanSupplier done) {
    world.patch(KurveCluster.class, world.name, "{'spec':{'image':'" + image + "'}}");
    for (int i = 0; i < 12 && !done.getAsBoolean(); i++) {
      world.reconciliation();
      world.kubernetesActs();
    }
    assertThat(done.getAsBoolean()).as("the change to %s has ended", image).isTrue();
  }

  private List<String> images(PodRole role) {
    return world.pods(role).stream().map(pod -> Pods.image(pod.getSpec())).toList();
  }
}
