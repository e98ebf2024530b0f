package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.DaemonSet;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.kurve.core.metadata.ClusterInspection;
import io.kurve.core.metadata.DiskAgent.Obstacle;
import io.kurve.core.metadata.DiskAgent.ObstacleKind;
import io.kurve.core.metadata.Maintenance.StopAnswer;
import io.kurve.core.metadata.Maintenance.StopRefusal;
import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.KurveDisk.State;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.Pods;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Pods are replaced and nodes drained, one stop at a time. */
class RollsApiTest extends WorldFixture {
  @Test
  void rule35ARollTakesOnePodAtATimeAndNoChunkserverWithoutThePermit() {
    ready();
    world.engine.permit = new StopAnswer.Refused(StopRefusal.NO_MAJORITY, "a replica lags");
    world.patch(KurveCluster.class, world.name, "{'spec':{'image':'kurve:2'}}");
    for (int i = 0; i < 8; i++) {
      world.reconciliation();
      world.reconciliation();
      assertThat(world.owned().all(Pod.class))
          .filteredOn(Pod::isMarkedForDeletion)
          .hasSizeLessThan(2);
      world.kubernetesActs();
    }
    assertThat(world.condition(ClusterConditions.UP_TO_DATE).message()).contains("a replica lags");
    assertThat(world.cluster().getStatus().versions())
        .containsEntry("mds", List.of("kurve:2"))
        .containsEntry("chunkserver", List.of("kurve:1"));

    world.engine.permit = new StopAnswer.Permitted(Duration.ofMinutes(1));
    world.engine.orders.clear();
    world.settle();
    assertThat(world.engine.orders)
        .isEqualTo(
            Stream.of(1, 2, 3)
                .map(world::node)
                .flatMap(node -> Stream.of("permit " + node, "end " + node))
                .toList());
  }

  @ParameterizedTest
  @Tag("long")
  @ValueSource(strings = {"", "failureDomainLabel: world,"})
  void rule35AfterTheFirstChunkserverARollTakesOneNodeAtATime(String spec) {
    plugDisks(1, 1, 2);
    world.apply(spec);
    world.settle();
    world.change("{'image':'kurve:2'}");

    List<List<String>> steps = new ArrayList<>();
    for (int i = 0; i < 40 && !world.reconciliation(); i++) {
      List<String> stopped = nodesOfStoppedChunkservers();
      if (!stopped.isEmpty()) {
        steps.add(stopped);
      }
      world.kubernetesActs();
    }

    assertThat(steps)
        .containsExactly(
            List.of(world.node(1)),
            List.of(world.node(1), world.node(1)),
            List.of(world.node(2), world.node(2)),
            List.of(world.node(3)));
  }

  @Test
  @Tag("long")
  void rule35ARollThatLosesTheEvictionToADrainDeletesNoChunkserver() {
    plugDisks(2);
    ready();
    world.change("{'chunkservers':{'nonRoot':true}}");
    world.passes(2);
    assertThat(world.engine.orders).containsExactly("permit " + world.node(1));
    world.kubernetesActs();
    world.engine.beforePermit =
        () ->
            assertThat(world.admin.pods().resource(chunkserversOn(3).getFirst()).evict()).isTrue();

    world.reconciliation();

    assertThat(nodesOfStoppedChunkservers()).containsExactly(world.node(3));
  }

  @Test
  @Tag("long")
  void anImageThatBreaksOnlyChunkserversStopsAtOneOfThem() {
    plugDisks(1, 1);
    ready();
    world.broken = pod -> pod.contains("chunkserver");
    world.change("{'image':'kurve:bad'}");
    world.passes(20);

    assertThat(world.pods(PodRole.CHUNKSERVER)).filteredOn(pod -> !Pods.isReady(pod)).hasSize(1);
  }

  private void plugDisks(int... nodes) {
    for (int i = 0; i < nodes.length; i++) {
      world.plug(
          nodes[i], FakeEngine.disk(world.serial(4 + i), Optional.empty(), Optional.empty()));
    }
  }

  private List<String> nodesOfStoppedChunkservers() {
    return world.pods(PodRole.CHUNKSERVER).stream()
        .filter(Pod::isMarkedForDeletion)
        .map(pod -> pod.getSpec().getNodeName())
        .toList();
  }

  private List<Pod> chunkserversOn(int node) {
    return world.pods(PodRole.CHUNKSERVER).stream()
        .filter(pod ->
            world.node(node).equals(pod.getSpec().getNodeName()) && !pod.isMarkedForDeletion())
        .toList();
  }

  @Test
  @Tag("long")
  void rule35ADrainGetsTheRestOfItsNodeWithThePermitAndACordonGetsNothing() {
    world.plug(2, FakeEngine.disk(world.serial(4), Optional.empty(), Optional.empty()));
    ready();
    world.cordon(2);
    world.plug(2, FakeEngine.disk(world.serial(5), Optional.empty(), Optional.empty()));
    world.reconciliation();
    world.kubernetesActs();
    world.reconciliation();
    assertThat(chunkserversOn(2)).hasSize(2);

    world.engine.permit = new StopAnswer.Refused(StopRefusal.NO_MAJORITY, "a replica lags");
    world.owned().delete(chunkserversOn(2).getFirst());
    world.kubernetesActs();
    world.kubernetesActs();
    world.reconciliation();
    assertThat(world.condition(ClusterConditions.UP_TO_DATE).message()).contains("a replica lags");

    world.engine.permit = new StopAnswer.Permitted(Duration.ofMinutes(1));
    world.owned().delete(chunkserversOn(3).getFirst());
    world.reconciliation();
    assertThat(chunkserversOn(2)).hasSize(1);

    world.kubernetesActs();
    world.kubernetesActs();
    world.reconciliation();
    assertThat(chunkserversOn(2)).isEmpty();
  }

  @Test
  @Tag("long")
  void rule35TheBudgetNamesHowManyStayAndLetsOnlyTheDeadGoBesides() {
    ready();
    Supplier<String> budget =
        () ->
            world.owned().of(PodDisruptionBudget.class, PodRole.CHUNKSERVER).stream()
                .map(one ->
                    one.getSpec().getMinAvailable().getIntVal()
                        + " "
                        + one.getSpec().getUnhealthyPodEvictionPolicy())
                .findFirst()
                .orElseThrow();
    assertThat(budget.get()).isEqualTo("2 IfHealthyBudget");
    world.broken = _ -> true;
    world.owned().delete(chunkserversOn(1).getFirst());
    world.kubernetesActs();
    world.kubernetesActs();
    world.reconciliation();
    assertThat(budget.get()).isEqualTo("2 AlwaysAllow");
    runsAndIsNotReady(chunkserversOn(2).getFirst());
    world.reconciliation();
    assertThat(budget.get()).isEqualTo("2 IfHealthyBudget");
    world
        .admin
        .nodes()
        .withName(world.node(2))
        .editStatus(node -> {
          node.getStatus().getConditions().getFirst().setStatus("Unknown");
          return node;
        });
    world.reconciliation();
    assertThat(budget.get())
        .as("its kubelet is silent, and it serves")
        .isEqualTo("2 IfHealthyBudget");

    world.engine.offline.add(Owned.name(world.disk(2, world.serial(2))));
    world.reconciliation();
    assertThat(budget.get()).isEqualTo("2 AlwaysAllow");
  }

  private void runsAndIsNotReady(Pod pod) {
    pod.getStatus().getConditions().getFirst().setStatus("False");
    world.admin.resource(pod).updateStatus();
  }

  @Test
  @Tag("long")
  void aRollReplacesAChunkserverThatNeverGetsReadyThoughTheBudgetIsClosed() {
    world.plug(2, FakeEngine.disk(world.serial(4), Optional.empty(), Optional.empty()));
    ready();
    for (Pod pod : chunkserversOn(2)) {
      runsAndIsNotReady(pod);
    }
    world.patch(KurveCluster.class, world.name, "{'spec':{'chunkservers':{'nonRoot':true}}}");
    world.settle();
  }

  @Test
  @Tag("long")
  void aRollTakesNoPodFromACordonedNode() {
    ready();
    world.cordon(1);
    world.patch(KurveCluster.class, world.name, "{'spec':{'image':'kurve:2'}}");
    world.reconciliation();
    world.kubernetesActs();
    world.reconciliation();
    assertThat(world.condition(ClusterConditions.UP_TO_DATE).message()).contains("cordoned");
    assertThat(world.owned().all(Pod.class)).allMatch(Pods::isReady);
  }

  @Test
  @Tag("long")
  void aDiskThatItsAgentCannotReadHasFailedOnlyIfTheMdsMissesIt() {
    ready();
    world
        .disksOf(1)
        .set(
            0,
            FakeEngine.disk(
                world.serial(1),
                Optional.of(new Obstacle(ObstacleKind.UNREADABLE, "it does not answer")),
                Optional.empty()));
    world.reconciliation();
    assertThat(world.disk(1, world.serial(1)).getStatus().state()).isEqualTo(State.Active);
    world.engine.registered.clear();
    world.reconciliation();
    assertThat(world.disk(1, world.serial(1)).getStatus().state()).isEqualTo(State.Failed);
    assertThat(world.engine.orders).isEmpty();
  }

  @Test
  @Tag("long")
  void aBadImageStopsAtItsFirstPodAndIsTakenBack() {
    badImage(pod -> !pod.contains("disk-agent")); // no I/O waits for that one
  }

  @Test
  @Tag("long")
  void soDoesOneInWhichOnlyEtcdAndKeepersWork() {
    badImage(pod -> !pod.matches(".*(disk-agent|etcd|keeper).*"));
  }

  private void badImage(Predicate<String> broken) {
    ready();
    world.broken = broken;
    world.patch(KurveCluster.class, world.name, "{'spec':{'image':'kurve:bad'}}");
    assertThat(world.reconciliation()).as("up to date before Kubernetes has seen it").isFalse();
    for (int i = 0; i < 10; i++) {
      world.reconciliation();
      world.kubernetesActs();
    }
    assertThat(world.owned().all(Pod.class)).filteredOn(pod -> !Pods.isReady(pod)).hasSize(1);
    assertThat(world.condition(ClusterConditions.UP_TO_DATE).message())
        .contains("its final log line");
    if (!broken.test("keeper")) {
      world.owned().delete(world.pods(PodRole.KEEPER).getFirst());
      world.kubernetesActs();
      world.kubernetesActs();
      assertThat(world.pods(PodRole.KEEPER))
          .anyMatch(pod -> Pods.isReady(pod) && Pods.image(pod.getSpec()).equals("kurve:bad"));
    }
    world.owned().delete(world.pods(PodRole.VOLUME_HOST).getFirst());
    world.reconciliation();
    assertThat(world.owned().of(DaemonSet.class, PodRole.VOLUME_HOST))
        .as("though one of them is away")
        .map(set -> Pods.image(set.getSpec().getTemplate().getSpec()))
        .containsExactly("kurve:1");

    world.broken = _ -> false;
    world.patch(KurveCluster.class, world.name, "{'spec':{'image':null}}");
    world.settle();
  }

  @Test
  @Tag("long")
  void volumeHostsAreReplacedLastAndOneThatIsBrokenWaitsForNobody() {
    ready();
    Supplier<List<String>> images =
        () -> world.cluster().getStatus().versions().getOrDefault("volume-host", List.of());
    world.broken = pod -> pod.contains("volume-host");
    world.patch(KurveCluster.class, world.name, "{'spec':{'image':'kurve:2'}}");
    for (int i = 0;
        i < 30 && world.pods(PodRole.VOLUME_HOST).stream().allMatch(Pods::isReady);
        i++) {
      assertThat(world.reconciliation()).isFalse();
      world.kubernetesActs();
    }
    world.reconciliation();
    assertThat(world.cluster().getStatus().versions())
        .containsEntry("chunkserver", List.of("kurve:2"));
    assertThat(world.condition(ClusterConditions.UP_TO_DATE).message())
        .contains("volume hosts", "its final log line");

    world.broken = _ -> false;
    world.engine.permit = new StopAnswer.Refused(StopRefusal.NO_MAJORITY, "a replica lags");
    world.patch(KurveCluster.class, world.name, "{'spec':{'image':null}}");
    world.reconciliation();
    world.kubernetesActs();

    assertThat(world.pods(PodRole.VOLUME_HOST)).hasSize(3).allMatch(Pods::isReady);
    world.reconciliation();
    assertThat(images.get()).containsExactly("kurve:1");
  }

  @Test
  @Tag("long")
  void theWayBackIsOpenWhenAllVolumeHostsAreBrokenAndNoServerCanBeReplaced() {
    ready();
    world.patch(KurveCluster.class, world.name, "{'spec':{'image':'kurve:2'}}");
    world.settle();
    world.broken = pod -> pod.contains("volume-host");
    world.pods(PodRole.VOLUME_HOST).forEach(world.owned()::delete);
    world.kubernetesActs();
    List.of(1, 2, 3).forEach(world::cordon);

    world.patch(KurveCluster.class, world.name, "{'spec':{'image':null}}");
    world.reconciliation();

    assertThat(world.owned().of(DaemonSet.class, PodRole.VOLUME_HOST))
        .map(set -> Pods.image(set.getSpec().getTemplate().getSpec()))
        .containsExactly("kurve:1");
  }

  @Test
  @Tag("long")
  void whileTheBudgetIsClosedNoPermitKeepsADiskFromBeingRebuilt() {
    ready();
    world.engine.troubles = List.of(new ClusterInspection.Reason("COPYSET_DEGRADED", "1", "", ""));
    world.patch(KurveCluster.class, world.name, "{'spec':{'chunkservers':{'nonRoot':true}}}");
    world.reconciliation();
    world.kubernetesActs();
    world.reconciliation();

    assertThat(world.condition(ClusterConditions.UP_TO_DATE).message())
        .contains("PodDisruptionBudget");
    assertThat(world.engine.orders).isEmpty();
  }

  @Test
  @Tag("long")
  void aChunkserverThatGetsReadyInTheLastMomentDoesNotGoPastTheBudget() {
    ready();
    runsAndIsNotReady(chunkserversOn(2).getFirst());
    world.engine.beforePermit =
        () -> {
          Pod pod = chunkserversOn(2).getFirst();
          pod.getStatus().getConditions().getFirst().setStatus("True");
          world.admin.resource(pod).updateStatus();
        };
    world.patch(KurveCluster.class, world.name, "{'spec':{'chunkservers':{'nonRoot':true}}}");
    world.reconciliation();
    world.kubernetesActs();
    world.reconciliation();

    assertThat(world.engine.orders).containsExactly("permit " + world.node(2));
    assertThat(chunkserversOn(2)).hasSize(1);
  }
}
