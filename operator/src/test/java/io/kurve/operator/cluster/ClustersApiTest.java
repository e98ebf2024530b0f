package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.Toleration;
import io.fabric8.kubernetes.api.model.apps.DaemonSet;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.api.model.storage.VolumeAttachment;
import io.kurve.core.metadata.DiskAgent.Obstacle;
import io.kurve.core.metadata.DiskAgent.ObstacleKind;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.api.KurveDisk.State;
import io.kurve.operator.api.KurvePool;
import io.kurve.operator.api.KurveVolume;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.reconcile.DiskOwnership;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A cluster's life, pass by pass. */
class ClustersApiTest extends WorldFixture {
  @Test
  void etcdThenMdsThenDisksThenChunkserversThenThePool() {
    world.apply();
    world.reconciliation();
    assertThat(sets()).containsExactly("etcd");
    assertThat(world.condition(Condition.READY).reason()).isEqualTo(Reason.EtcdStarting);
    world.kubernetesActs();
    world.reconciliation();
    assertThat(sets()).containsExactly("etcd", "mds");
    assertThat(world.disk(1, world.serial(1)).getStatus().state()).isEqualTo(State.Discovered);
    assertThat(world.secretKeys()).contains("bootstrap", "new-etcd");
    world.kubernetesActs();
    world.reconciliation();
    assertThat(sets()).containsExactly("chunkserver", "etcd", "mds");
    assertThat(world.condition(Condition.READY).reason()).isEqualTo(Reason.WaitingForDisks);
    world.settle();

    assertThat(world.cluster().getStatus().conditions())
        .allMatch(one -> one.holds() && one.observedGeneration() == 1);
    assertThat(world.cluster().getStatus().versions())
        .containsEntry("chunkserver", List.of("kurve:1"));
    assertThat(world.disk(1, world.serial(1)).getStatus().state()).isEqualTo(State.Active);
    world.patch(KurvePool.class, world.name, "{'spec':{'volumeDefaults':{'retention':'2d'}}}");
    world.reconciliation();
    assertThat(world.engine.policy.retention()).isEqualTo(Duration.ofDays(2));
  }

  @Test
  void rule28KilledAfterEachWriteItFormatsEachDiskOnceAndOnlyOnRecord() {
    world.engine.beforeFormat =
        store -> {
          assertThat(world.secretKeys()).doesNotContain("bootstrap", "new-etcd");
          assertThat(world.admin.resources(KurveDisk.class).list().getItems())
              .anyMatch(disk ->
                  DiskOwnership.claim(disk)
                      .filter(claim -> claim.storeId().equals(store.toString()))
                      .isPresent());
        };
    world.dying = true;
    world.apply();
    world.settle();
    assertThat(world.deaths).isGreaterThan(40);
    assertThat(world.engine.orders).hasSize(3).doesNotHaveDuplicates();
    assertThat(world.owned().of(StatefulSet.class, PodRole.CHUNKSERVER)).hasSize(3);

    world.patch(
        KurveCluster.class,
        world.name,
        "{'spec':{'deletionPolicy':'Wipe','confirmWipe':'" + world.name + "'}}");
    world.admin.resource(world.cluster()).delete();
    world.settle();
    assertThat(world.engine.orders).filteredOn(order -> order.startsWith("wipe")).hasSize(3);
    assertThat(world.owned().all(Secret.class)).isEmpty();
    assertThat(world.owned().all(DaemonSet.class)).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"FILE_SYSTEM", "MOUNTED"})
  @Tag("long")
  void aConfirmationCountsForWhatADiskHoldsAndOnlyOnce(ObstacleKind kind) {
    String serial = world.serial(4);
    world.plug(
        1,
        FakeEngine.disk(
            serial, Optional.of(new Obstacle(kind, "it has something")), Optional.empty()));
    ready();
    assertThat(world.disk(1, serial).getStatus().state()).isEqualTo(State.Ineligible);

    world.patch(
        KurveDisk.class,
        Owned.name(world.disk(1, serial)),
        "{'spec':{'confirmWipe':'" + serial + "'}}");
    world.reconciliation();
    assertThat(world.engine.orders)
        .isEqualTo(kind.isContent() ? List.of("format " + serial) : List.of());
    assertThat(world.disk(1, serial).getSpec().confirmWipe()).isNull();
  }

  @Test
  @Tag("long")
  void eachObstacleHasItsReasonAndNoneOfThemIsFormatted() {
    for (ObstacleKind kind : ObstacleKind.values()) {
      world.plug(
          1,
          FakeEngine.disk(
              world.serial(10 + kind.ordinal()),
              Optional.of(new Obstacle(kind, "text")),
              Optional.empty()));
    }
    world.engine.shared.add("/dev/" + world.serial(9));
    for (int node : List.of(2, 3)) {
      world.plug(node, FakeEngine.disk(world.serial(9), Optional.empty(), Optional.empty()));
    }
    world.apply();
    world.settle();

    for (ObstacleKind kind : ObstacleKind.values()) {
      assertThat(reason(world.disk(1, world.serial(10 + kind.ordinal()))).name())
          .isEqualToIgnoringCase(kind.name().replace("_", ""));
    }
    assertThat(reason(world.disk(2, world.serial(9)))).isEqualTo(Reason.DuplicateIdentity);
    assertThat(world.engine.orders).hasSize(3);
  }

  @Test
  @Tag("long")
  void besideAnotherDriversVolumesOnlyWhatIsNamedIsTaken() {
    ready();
    world.create(
        "{apiVersion: storage.k8s.io/v1, kind: VolumeAttachment, metadata: {name: %s}, spec: {attacher: other.example, nodeName: %s, source: {persistentVolumeName: any}}}"
            .formatted(world.name, world.node(1)));
    world.plug(1, FakeEngine.disk(world.serial(4), Optional.empty(), Optional.empty()));
    world.reconciliation();
    assertThat(world.engine.orders).isEmpty();

    world.patch(
        KurveCluster.class,
        world.name,
        "{'spec':{'chunkservers':{'devices':[{'serial':'" + world.serial(4) + "'}]}}}");
    world.reconciliation();
    assertThat(world.engine.orders).containsExactly("format " + world.serial(4));
  }

  @Test
  @Tag("long")
  void aDiskThatIsMovedGetsItsChunkserverThereAndIsNotFormatted() {
    ready();
    world.plug(2, world.disksOf(1).removeFirst());
    world.reconciliation();
    assertThat(reason(world.disk(1, world.serial(1)))).isEqualTo(Reason.DiskMissing);
    world.admin.resource(world.disk(1, world.serial(1))).delete();
    world.reconciliation();

    assertThat(world.disk(2, world.serial(1)).getStatus().state()).isEqualTo(State.Active);
    assertThat(world.owned().of(StatefulSet.class, PodRole.CHUNKSERVER)).hasSize(3);
    assertThat(world.engine.orders).isEmpty();
  }

  @Test
  @Tag("long")
  void rule28WhatIsLostIsNamedAndNothingIsMadeAnew() {
    ready();
    String id = world.cluster().getStatus().clusterId();
    world.disksOf(1).set(0, FakeEngine.disk(world.serial(1), Optional.empty(), Optional.empty()));
    world.reconciliation();
    assertThat(reason(world.disk(1, world.serial(1)))).isEqualTo(Reason.WrongContent);
    assertThat(world.condition(ClusterConditions.HEALTHY).message()).contains("it is empty");

    world.broken = _ -> true;
    Stream.of(PodRole.ETCD, PodRole.MDS)
        .flatMap(role -> world.pods(role).stream())
        .forEach(world.owned()::delete);
    world.kubernetesActs();
    world.reconciliation();
    assertThat(world.condition(Condition.READY).reason()).isEqualTo(Reason.MetastoreLost);
    assertThat(world.secretKeys()).doesNotContain("bootstrap", "new-etcd");

    world.owned().all(Secret.class).forEach(world.owned()::delete);
    world.reconciliation();
    assertThat(world.condition(Condition.READY).reason()).isEqualTo(Reason.SecretLost);
    assertThat(world.owned().all(Secret.class)).isEmpty();
    assertThat(world.cluster().getStatus().clusterId()).isEqualTo(id);
    assertThat(world.engine.orders).isEmpty();
  }

  private PodSpec podOf(PodRole role) {
    return world.pods(role).getFirst().getSpec();
  }

  @Test
  @Tag("long")
  void nodesThatAreKeptForStorageGetItAsTheRolesSay() {
    for (int node : List.of(1, 2, 3)) {
      world.patch(
          Node.class,
          world.node(node),
          "{'spec':{'taints':[{'key':'storage','value':'only','effect':'NoSchedule'}]}}");
    }
    world.patch(Node.class, world.node(3), "{'metadata':{'labels':{'fast':'sure'}}}");
    world.apply(
        "etcd: {members: 1}, roles: {chunkserver: {resources: {requests: {cpu: '2'}}, placement:"
            + " {tolerations: [{key: storage, operator: Exists}]}}},");
    world.reconciliation();
    assertThat(world.condition(Condition.READY).reason()).isEqualTo(Reason.TooFewNodes);

    world.patch(
        KurveCluster.class,
        world.name,
        "{'spec':{'roles':{'etcd':{'placement':{'nodeSelector':{'fast':'sure'},'tolerations':[{'key':'storage','value':'only'}]}}}}}");
    world.settle();

    assertThat(world.owned().of(PersistentVolume.class, PodRole.ETCD))
        .singleElement()
        .satisfies(volume ->
            assertThat(volume.getSpec().getNodeAffinity().toString()).contains(world.node(3)));
    assertThat(podOf(PodRole.DISK_AGENT).getTolerations())
        .anyMatch(one -> "storage".equals(one.getKey()));
    assertThat(podOf(PodRole.CHUNKSERVER).getTolerations())
        .filteredOn(one -> one.getTolerationSeconds() == null)
        .map(Toleration::getKey)
        .contains("storage", "node.kubernetes.io/unreachable");
    assertThat(podOf(PodRole.CHUNKSERVER).getContainers().getFirst().getResources().getRequests())
        .containsEntry("cpu", new Quantity("2"))
        .containsKey("memory");
  }

  @Test
  @Tag("long")
  void serversAreSpreadOverTheFailureDomainsAndADiskWithoutOneIsNotTaken() {
    for (int node : List.of(1, 2)) {
      world.patch(Node.class, world.node(node), "{'metadata':{'labels':{'rack':'r" + node + "'}}}");
    }
    world.apply("failureDomainLabel: rack,");
    for (int i = 0; i < 4; i++) {
      world.reconciliation();
      world.kubernetesActs();
    }
    assertThat(reason(world.disk(3, world.serial(3)))).isEqualTo(Reason.NoFailureDomain);

    world.patch(Node.class, world.node(3), "{'metadata':{'labels':{'rack':'r3'}}}");
    world.settle();

    assertThat(world.pods(PodRole.CHUNKSERVER))
        .map(pod -> pod.getMetadata().getAnnotations().get("kurve.io/failure-domain"))
        .containsExactlyInAnyOrder("r1", "r2", "r3");
    for (PodRole role : List.of(PodRole.ETCD, PodRole.MDS)) {
      assertThat(podOf(role).getTopologySpreadConstraints().getFirst().getTopologyKey())
          .isEqualTo("rack");
      assertThat(
              podOf(role)
                  .getAffinity()
                  .getPodAntiAffinity()
                  .getRequiredDuringSchedulingIgnoredDuringExecution())
          .hasSize(1);
      assertThat(world.owned().of(PodDisruptionBudget.class, role))
          .map(budget -> budget.getStatus().getDisruptionsAllowed())
          .containsExactly(1);
    }
    assertThat(
            world
                .admin
                .v1()
                .events()
                .inAnyNamespace()
                .withField("involvedObject.name", world.name)
                .list()
                .getItems())
        .anyMatch(event -> event.getMessage().contains("kubectl get kurvedisks"));
  }

  @ParameterizedTest
  @EnumSource(names = {"OnePoolOnly", "NoSuchCluster"})
  @Tag("long")
  void anotherPoolIsToldThatItIsNone(Reason why) {
    ready();
    String second = world.name + "-second";
    world.create(
        "{apiVersion: kurve.io/v1alpha1, kind: KurvePool, metadata: {name: %s}, spec: {cluster: %s, volumeDefaults: {retention: 5m}}}"
            .formatted(second, why == Reason.OnePoolOnly ? world.name : "''"));
    world.reconciliation();

    assertThat(
            world
                .admin
                .resources(KurvePool.class)
                .withName(second)
                .require()
                .getStatus()
                .conditions())
        .map(Condition::reason)
        .containsExactly(why);
    assertThat(world.engine.policy.retention()).isEqualTo(Duration.ofHours(24));
  }

  private KurveVolume volume(String name) {
    return world.admin.resources(KurveVolume.class).withName(name).require();
  }

  @Test
  @Tag("long")
  void aSizeThatWasRefusedCanBeTakenBackAndADottedNameIsShownOnce() {
    ready();
    String name = world.name + ".dotted";
    world.create(
        "{apiVersion: kurve.io/v1alpha1, kind: KurveVolume, metadata: {name: %s}, spec: {pool: %s, size: 32Mi}}"
            .formatted(name, world.name));
    Consumer<String> ask =
        size -> world.patch(KurveVolume.class, name, "{'spec':{'size':'" + size + "'}}");
    world.userVolumes().reconcile(name);
    ask.accept("100Ti");
    assertThatThrownBy(() -> ask.accept("32Mi"))
        .as("it may be growing")
        .hasMessageContaining("can only grow");
    world.userVolumes().reconcile(name);

    assertThatThrownBy(() -> ask.accept("16Mi")).hasMessageContaining("can only grow");
    ask.accept("32Mi");
    world.userVolumes().reconcile(name);
    world.mirrorRound();

    assertThat(volume(name).getStatus().conditions()).allMatch(Condition::holds);
    assertThat(
            world
                .admin
                .resources(KurveVolume.class)
                .withLabel(KurveVolume.MIRROR, world.name)
                .list()
                .getItems())
        .isEmpty();
  }

  @Test
  @Tag("long")
  void aRetainedVolumeIsShownAgainAndCanBeTakenBack() {
    ready();
    world.create(
        "{apiVersion: kurve.io/v1alpha1, kind: KurveVolume, metadata: {name: %1$s}, spec: {pool: %1$s, size: 32Mi}}"
            .formatted(world.name));
    world.userVolumes().reconcile(world.name);
    assertThat(world.userVolumes().release(world.name)).isTrue();
    world.admin.resources(KurveVolume.class).withName(world.name).delete();
    world.mirrorRound();
    assertThat(world.engine.volumes).hasSize(1);

    world.patch(KurveVolume.class, world.name, "{'spec':{'deletionPolicy':'Delete'}}");
    world.mirrorRound();
    assertThat(volume(world.name).getStatus().conditions())
        .map(Condition::reason)
        .containsExactly(Reason.OnlyShown);

    world.patch(
        KurveVolume.class, world.name, "{'metadata':{'labels':{'kurve.io/mirror-of':null}}}");
    world.userVolumes().reconcile(world.name);
    assertThat(world.userVolumes().release(world.name)).isTrue();

    assertThat(world.engine.volumes).isEmpty();
    assertThat(world.engine.orders).containsExactly("create " + world.name);
  }

  @Test
  void itDoesNotGoUnderABoundVolumeAndRetainedItComesBack() {
    ready();
    String id = world.cluster().getStatus().clusterId();
    world.create(
        "{apiVersion: v1, kind: PersistentVolume, metadata: {name: %s}, spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, csi: {driver: csi.kurve.io, volumeHandle: '%s:9'}}}"
            .formatted(world.name, id));
    Consumer<String> phase =
        text ->
            world
                .admin
                .persistentVolumes()
                .withName(world.name)
                .editStatus(volume -> {
                  volume.getStatus().setPhase(text);
                  return volume;
                });
    phase.accept("Bound");
    world.admin.resource(world.cluster()).delete();

    assertThat(world.reconciliation()).isFalse();
    assertThat(world.condition(ClusterConditions.DELETION_BLOCKED).message()).contains(world.name);
    assertThat(sets()).hasSize(3);

    phase.accept("Available");
    world.create(
        "{apiVersion: storage.k8s.io/v1, kind: VolumeAttachment, metadata: {name: %1$s, finalizers: [external-attacher/csi-kurve-io]}, spec: {attacher: csi.kurve.io, nodeName: %2$s, source: {persistentVolumeName: %1$s}}}"
            .formatted(world.name, world.node(1)));
    assertThat(world.reconciliation()).as("released while a volume is attached").isFalse();
    assertThat(sets()).hasSize(3);

    world.engine.mdsRuns = () -> false;
    world.admin.storage().v1().volumeAttachments().withName(world.name).delete();
    assertThat(world.reconciliation()).as("released before the detach has ended").isFalse();
    String patch = "{\"metadata\":{\"finalizers\":null}}";
    assertThat(world.cluster().getStatus().message())
        .contains("if the cluster is broken", "kubectl patch volumeattachment/NAME", patch);

    world.patch(VolumeAttachment.class, world.name, patch);
    world.settle();
    assertThat(sets()).isEmpty();
    world.engine.mdsRuns = () -> true;
    world.apply();
    world.settle();
    assertThat(world.cluster().getStatus().clusterId()).isEqualTo(id);
    assertThat(world.engine.orders).isEmpty();
  }

  @Test
  void aUsersVolumeIsMadeOnceAndOthersAreShown() {
    ready();
    world.create(
        "{apiVersion: kurve.io/v1alpha1, kind: KurveVolume, metadata: {name: %1$s}, spec: {pool: %1$s, size: 20Mi, deletionPolicy: Delete}}"
            .formatted(world.name));
    world.engine.volumes.put(
        "other", world.engine.made(new NewVolume(world.name + "-claimed", 1 << 30, 512, false)));
    world.userVolumes().reconcile(world.name);
    world.mirrorRound();
    Function<String, Optional<String>> size =
        name ->
            Optional.ofNullable(world.admin.resources(KurveVolume.class).withName(name).get())
                .map(found -> found.getStatus().size());
    assertThat(size.apply(world.name)).contains("32Mi");
    assertThat(size.apply(world.name + "-claimed")).contains("1Gi");

    world.engine.volumes.remove("other");
    assertThat(world.userVolumes().release(world.name)).isTrue();
    world.userVolumes().reconcile(world.name);
    world.mirrorRound();
    assertThat(world.engine.volumes).isEmpty();
    assertThat(size.apply(world.name + "-claimed")).isEmpty();
  }

  private List<String> sets() {
    return world.owned().all(StatefulSet.class).stream()
        .map(set -> Owned.label(set, Owned.ROLE))
        .distinct()
        .toList();
  }

  private static Reason reason(KurveDisk disk) {
    return disk.getStatus().conditions().getFirst().reason();
  }
}
