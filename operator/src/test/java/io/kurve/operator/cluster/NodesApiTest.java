package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kurve.core.metadata.Maintenance.StopAnswer;
import io.kurve.core.metadata.Maintenance.StopRefusal;
import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.Pods;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Nodes that are deleted, reinstalled, added and drained. */
@Tag("long")
class NodesApiTest extends WorldFixture {

  @Test
  void onlyInACloudDoFullLocalDisksWarnOfNodeUpgrades() {
    world.engine.usedBytesPerDisk = 56L << 30;
    ready();
    assertThat(world.cluster().getStatus().conditions())
        .noneMatch(one -> one.type().equals(ClusterConditions.NODE_UPGRADES_SAFE));

    world.patch(Node.class, world.node(2), "{'spec':{'providerID':'gce://project/zone/two'}}");
    world.settle();
    assertThat(world.condition(ClusterConditions.NODE_UPGRADES_SAFE).message())
        .contains("disks of " + world.node(2) + " hold more", "GKE");

    world.engine.usedBytesPerDisk = 55L << 30;
    world.settle();
    assertThat(world.condition(ClusterConditions.NODE_UPGRADES_SAFE).holds()).isTrue();
  }

  @Test
  void theAutoscalerEvictsNoPodOfTheNodeAndAnEarlierKeeperIsNotRestartedForThat() {
    world.admission =
        pod -> {
          if (pod.getMetadata().getName().contains("keeper")) {
            pod.getMetadata().getAnnotations().remove(Keepers.AUTOSCALER_EVICTS);
          }
        };
    world.forbidden = request -> request.matches("PATCH .*/pods/.*");
    ready();
    List<String> before = world.podUids();

    world.forbidden = _ -> false;
    world.passes(1);

    assertThat(world.podUids()).isEqualTo(before);
    assertThat(List.of(PodRole.KEEPER, PodRole.VOLUME_HOST, PodRole.DISK_AGENT))
        .flatMap(world::pods)
        .map(pod -> pod.getMetadata().getAnnotations().get(Keepers.AUTOSCALER_EVICTS))
        .hasSize(9)
        .containsOnly("false");
  }

  @Test
  void aDeletedNodeIsRebuiltOnlyWithAMajorityAndLosesNothingWhenItReturns() {
    ready();
    leave(2);
    leave(3);
    aMinutePasses();
    assertThat(world.engine.draining).isEmpty();

    comeBack(2);
    world.passes(2);
    assertThat(world.engine.draining).hasSize(1);
    assertThat(world.admin.resources(KurveDisk.class).list().getItems()).hasSize(2);

    comeBack(3);
    world.dying = true;
    world.passes(4);
    assertThat(state(3)).isEqualTo(KurveDisk.State.Active);
    assertThat(world.engine.draining).isEmpty();
    assertThat(world.engine.orders).isEmpty();
  }

  @Test
  void anEmptyDiskIsFormattedAgainOnlyOnAnotherMachine() {
    ready();
    world.engine.offline.add(diskName(2));
    world.disksOf(2).clear();
    plug(2);
    aMinutePasses();
    assertThat(state(2)).isEqualTo(KurveDisk.State.Failed);

    world.change("{'replaceNodes':false}");
    world.deleteNode(2);
    world.addNode(2);
    aMinutePasses();
    assertThat(world.engine.orders).isEmpty();

    world.change("{'replaceNodes':null}");
    world.passes(1);
    assertThat(world.engine.orders).containsExactly("format " + world.serial(2));
  }

  @Test
  void aReplacementGetsTheDiskAndTheMemberButASpotNodeGetsNeither() {
    ready();
    world.change("{'chunkservers':{'maxNodes':3}}");
    for (int node : List.of(4, 5)) {
      world.addNode(node);
      plug(node);
    }
    world.patch(
        Node.class, world.node(4), "{'metadata':{'labels':{'karpenter.sh/capacity-type':'spot'}}}");
    world.passes(2);
    assertThat(world.engine.orders).isEmpty();

    leave(3);
    world.broken = pod -> pod.endsWith("etcd-2");
    world.admin.resource(world.pods(PodRole.ETCD).getLast()).withGracePeriod(0).delete();
    aMinutePasses();
    assertThat(world.engine.orders).containsExactly("format " + world.serial(5));
    world.patch(
        PersistentVolume.class,
        "data-" + world.name + "-etcd-2",
        "{'metadata':{'finalizers':null}}");
    world.passes(1);
    assertThat(
            world
                .owned()
                .of(PersistentVolume.class, PodRole.ETCD)
                .getLast()
                .getSpec()
                .getNodeAffinity()
                .toString())
        .contains(world.node(5));
  }

  @Test
  void oneNodeIsHeldRolledAndGrownOneMemberAtATime() {
    world.deleteNode(2);
    world.deleteNode(3);
    world.engine.replicas = 1;
    world.engine.poolReplicas.put("default", 1);
    world.apply("etcd: {members: 1}, mds: {replicas: 1}, pool: {replicas: 1},");
    world.settle();
    assertThat(world.owned().all(PodDisruptionBudget.class))
        .hasSize(4)
        .allMatch(budget -> budget.getStatus().getDisruptionsAllowed() == 0);

    String first = world.pods(PodRole.MDS).getFirst().getMetadata().getUid();
    world.change("{'etcd':{'members':3},'mds':{'replicas':3},'pool':{'replicas':3}}");
    world.passes(4);
    assertThat(world.condition(ClusterConditions.UP_TO_DATE).reason())
        .isEqualTo(Reason.TooFewNodes);
    assertThat(world.podUids()).doesNotContain(first);

    world.broken = pod -> pod.endsWith("etcd-1");
    world.addNode(2);
    world.addNode(3);
    world.passes(5);
    assertThat(world.pods(PodRole.ETCD)).hasSize(2);
    assertThat(world.pods(PodRole.MDS)).hasSize(1);

    world.broken = _ -> false;
    world.admin.resource(world.pods(PodRole.ETCD).getLast()).withGracePeriod(0).delete();
    world.dying = true;
    world.settle();
    assertThat(world.pods(PodRole.ETCD)).hasSize(3);
    assertThat(world.pods(PodRole.MDS)).hasSize(3);
    assertThat(world.engine.poolReplicas).containsEntry("default", 3);
    assertThat(world.owned().all(PodDisruptionBudget.class)).hasSize(3);
  }

  @Test
  void volumeHostsAndMetaserversRestartOnlyAfterEtcdHasGrownAndTheOnlyMdsIsBack() {
    world.engine.serve(1, "files", Optional.empty());
    world.apply("etcd: {members: 1}, mds: {replicas: 1},");
    world.settle();
    List<String> clients = clientUids();

    world.broken = pod -> pod.endsWith("etcd-1") || pod.endsWith("mds-0");
    world.change("{'etcd':{'members':3},'mds':{'replicas':3}}");
    world.passes(4);
    assertThat(world.pods(PodRole.ETCD)).hasSize(2);
    assertThat(clientUids()).as("while etcd has two members").isEqualTo(clients);

    world.broken = pod -> pod.endsWith("mds-0");
    world.admin.resource(world.pods(PodRole.ETCD).getLast()).withGracePeriod(0).delete();
    world.passes(12);
    assertThat(world.pods(PodRole.MDS)).singleElement().matches(pod -> !Pods.isReady(pod));
    assertThat(clientUids()).as("while the only MDS restarts").isEqualTo(clients);

    world.broken = _ -> false;
    world.admin.resource(world.pods(PodRole.MDS).getFirst()).withGracePeriod(0).delete();
    world.settle();
    assertThat(clientUids()).doesNotContainAnyElementsOf(clients);
    assertThat(world.pods(PodRole.MDS)).hasSize(3);
  }

  @Test
  void rule63TheOnlyDisksOfThreeNodesLeaveAfterTheirNodesVolumesAndBeforeTheOnlyMember() {
    world.disksOf(2).clear();
    world.disksOf(3).clear();
    world.plug(1, FakeEngine.disk(world.serial(7), Optional.empty(), Optional.empty()));
    world.engine.replicas = 1;
    world.engine.poolReplicas.put("default", 1);
    world.apply("etcd: {members: 1}, mds: {replicas: 1}, pool: {replicas: 1},");
    world.settle();
    world.engine.permit = new StopAnswer.Refused(StopRefusal.NO_MAJORITY, "the only replica");
    startOperatorOn(1);
    world.passes(1);
    assertThat(openBudgets()).containsExactly("mds");

    assertThat(holdsOperator()).as("the operator is held before the drain").isTrue();

    world.stage(1, "database");
    world.cordon(1);
    world.passes(1);
    assertThat(openBudgets()).as("while a volume is staged").containsExactly("mds");

    world.stage(1);
    world.passes(1);
    assertThat(openBudgets()).containsExactly("chunkserver", "mds");
    assertThat(world.admin.pods().resource(world.pods(PodRole.CHUNKSERVER).getFirst()).evict())
        .isTrue();
    world.passes(5);
    assertThat(world.pods(PodRole.CHUNKSERVER)).noneMatch(Pods::isReady);
    assertThat(openBudgets()).containsExactly("etcd", "mds");

    assertThat(holdsOperator()).as("the operator is held until etcd has left").isTrue();
    assertThat(world.admin.pods().resource(world.pods(PodRole.ETCD).getFirst()).evict()).isTrue();
    world.passes(3);
    assertThat(holdsOperator()).isFalse();
  }

  @Test
  void theOnlyMetaserverCanLeaveWhileAnUpgradeWaits() {
    world.engine.serve(1, "files", Optional.empty());
    world.apply("fileSystems: {metaservers: 1},");
    world.settle();
    world.cordon(1);
    world.cordon(2);
    world.passes(1);
    assertThat(openBudgets()).doesNotContain("metaserver");

    world.change("{'image':'kurve:2'}");
    world.cordon(3);
    world.passes(1);

    assertThat(openBudgets()).contains("metaserver");
  }

  private void startOperatorOn(int node) {
    world.create(
        "{apiVersion: v1, kind: Pod, metadata: {name: operator, namespace: %s, labels: {app.kubernetes.io/name: kurve, app.kubernetes.io/component: operator}}, spec: {nodeName: %s, containers: [{name: kurve, image: kurve}]}}"
            .formatted(world.name, world.node(node)));
    world
        .admin
        .pods()
        .inNamespace(world.name)
        .withName("operator")
        .subresource("status")
        .patch(
            PatchContext.of(PatchType.JSON_MERGE),
            "{\"status\":{\"conditions\":[{\"type\":\"Ready\",\"status\":\"True\"}]}}");
  }

  private boolean holdsOperator() {
    return world.owned().named(PodDisruptionBudget.class, "kurve-operator-only-node").isPresent();
  }

  private List<String> openBudgets() {
    return world.owned().all(PodDisruptionBudget.class).stream()
        .filter(budget -> budget.getStatus().getDisruptionsAllowed() > 0)
        .map(budget -> Owned.label(budget, Owned.ROLE))
        .toList();
  }

  private List<String> clientUids() {
    return Stream.of(PodRole.VOLUME_HOST, PodRole.METASERVER)
        .flatMap(role -> world.pods(role).stream())
        .map(pod -> pod.getMetadata().getUid())
        .toList();
  }

  private void plug(int node) {
    world.plug(node, FakeEngine.disk(world.serial(node), Optional.empty(), Optional.empty()));
  }

  private void leave(int node) {
    world.deleteNode(node);
    world.engine.offline.add(diskName(node));
  }

  private void comeBack(int node) {
    world.addNode(node);
    world.engine.offline.remove(diskName(node));
    world.pods(PodRole.CHUNKSERVER).stream()
        .filter(pod -> !Pods.isReady(pod))
        .forEach(world.owned()::delete);
  }

  private void aMinutePasses() {
    world.passes(2);
    world.later = world.later.plusMinutes(1);
    world.passes(1);
  }

  private String diskName(int node) {
    return world.node(node) + "-" + world.serial(node);
  }

  private KurveDisk.State state(int node) {
    return world.disk(node, world.serial(node)).getStatus().state();
  }
}
