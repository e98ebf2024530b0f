package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.DiskLabels;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.ClusterState;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.api.KurvePool;
import io.kurve.operator.api.KurveVolume;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.reconcile.DiskOwnership;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code spec.pools} and {@code spec.zones}, on new and on running clusters. */
@Tag("long")
class PoolsApiTest extends WorldFixture {
  private static final List<Integer> NODES = List.of(1, 2, 3);
  private static final String HDD = "{'pools':[{'name':'hdd','devices':[{'byId':'ata-h*'}]}]}";

  @Test
  void aNewPoolGetsItsDisksAndVolumesAndRestartsNothing() {
    ready();
    List<String> before = world.podUids();
    world.dying = true;
    world.change(HDD);
    world.passes(1);
    assertThat(world.condition(ClusterConditions.POOLS_READY).message())
        .contains("0 of the 3 servers");
    assertThat(world.condition(ClusterConditions.DISKS_FOUND).message())
        .contains("the devices of pool hdd");
    String own = world.name + "-own";
    world.create(
        "{apiVersion: kurve.io/v1alpha1, kind: KurveVolume, metadata: {name: %s}, spec: {pool: %s.hdd, size: 32Mi}}"
            .formatted(own, world.name));
    world.dying = false;
    world.userVolumes().reconcile(own);
    assertThat(volume(own).getStatus().conditions().getFirst().message()).contains("too few disks");

    world.dying = true;
    plugHardDisks();
    world.settle();
    world.dying = false;
    world.userVolumes().reconcile(own);
    world.engine.volumes.put(
        "other",
        world.engine.made(new NewVolume(world.name + "-other", 1L << 30, 512, false, "hdd")));
    world.reconciliation();
    world.mirrorRound();

    assertThat(world.podUids()).containsAll(before).hasSize(before.size() + 3);
    assertThat(world.cluster().getStatus().pools())
        .contains(new ClusterState.PoolState("hdd", 3, "server", 3, "3Gi", "0Mi", "3Gi"))
        .hasSize(2);
    assertThat(hdd().getStatus().conditions()).allMatch(Condition::holds);
    assertThat(world.engine.volumes.values())
        .map(one -> one.volume().pool())
        .containsExactly("hdd", "hdd");
    assertThat(world.admin.resources(KurveVolume.class).list().getItems())
        .map(one -> one.getSpec().pool())
        .containsExactly(world.name + ".hdd", world.name + ".hdd");
    assertThatThrownBy(() -> world.change(HDD.replace("'name'", "'replicas':2,'name'")))
        .hasMessageContaining("can't be changed");
  }

  @Test
  void theSnapshotReserveFollowsTheSpecAndRestartsNothing() {
    ready();
    List<String> before = world.podUids();
    assertThat(world.engine.snapshotReserves).isEmpty();

    world.change("{'pool':{'snapshotReservePercent':100}}");
    world.change(HDD.replace("'name'", "'snapshotReservePercent':0,'name'"));
    world.passes(2);

    assertThat(world.engine.snapshotReserves).containsEntry("default", 100).containsEntry("hdd", 0);
    assertThat(world.podUids()).isEqualTo(before);
    assertThatThrownBy(() -> world.change("{'pool':{'snapshotReservePercent':101}}"))
        .hasMessageContaining("less than or equal to 100");
  }

  @Test
  void aDiskStaysInItsPoolAndAPoolIsRemovedOnlyWhenItIsEmpty() {
    ready();
    world.change(HDD);
    plugHardDisks();
    world.settle();
    List<String> before = world.podUids();

    world.change("{'pools':null}");
    world.admin.resource(world.disk(1, "h1")).delete();
    world.passes(3);
    assertThat(world.condition(ClusterConditions.POOLS_READY).message())
        .contains("can't be removed: it has disks");
    assertThat(NODES).map(node -> claim(node, "h" + node).pool()).containsOnly("hdd");
    assertThat(world.disk(2, "h2").getStatus().conditions().getFirst().message())
        .contains("stays in pool hdd, although pool default selects it");
    assertThat(world.podUids()).isEqualTo(before);

    NODES.forEach(
        node -> world.engine.emptied.add(StoreId.parse(claim(node, "h" + node).storeId())));
    world.passes(1);
    assertThat(world.engine.pools).containsOnlyKeys("default");
    assertThat(hdd()).isNull();
    assertThat(world.condition(ClusterConditions.POOLS_READY).message())
        .contains("kubectl delete kurvedisk");
  }

  @Test
  void withFormatOneTheFieldsWaitAndTheStatusHasNothingNew() {
    world.engine.format = 1;
    ready();
    List<String> before = world.podUids();
    NODES.forEach(this::label);
    world.change(HDD);
    world.change("{'zones':{}}");
    plugHardDisks();
    world.passes(3);

    assertThat(world.cluster().getStatus().message()).contains("spec.formatVersion");
    assertThat(world.cluster().getStatus().pools()).isNull();
    assertThat(world.engine.orders).isEmpty();
    assertThat(world.podUids()).isEqualTo(before);
    assertThat(
            world
                .admin
                .genericKubernetesResources("kurve.io/v1alpha1", "KurveDisk")
                .list()
                .getItems())
        .map(disk -> disk.getAdditionalProperties().toString())
        .noneMatch(text -> text.contains("pool=") || text.contains("zone="));

    world.change("{'formatVersion':2}");
    world.settle();
    assertThat(world.engine.pools.values()).containsExactly(FailureDomain.ZONE, FailureDomain.ZONE);
  }

  @Test
  void aRunningPoolUsesZonesOnceEveryDiskHasRegisteredWithItsZone() {
    ready();
    label(1);
    label(2);
    world.change("{'zones':{}}");
    world.plug(3, FakeEngine.disk("new", Optional.empty(), Optional.empty()));
    world.passes(10);
    assertThat(world.condition(ClusterConditions.POOLS_READY).message())
        .contains(world.node(3), "has no label topology.kubernetes.io/zone");
    assertThat(world.disk(3, "new").getStatus().conditions().getFirst().reason())
        .isEqualTo(Reason.NoFailureDomain);

    label(3);
    world.reconciliation();
    assertThat(world.engine.pools).containsEntry("default", FailureDomain.SERVER);
    world.settle();
    assertThat(world.engine.pools).containsEntry("default", FailureDomain.ZONE);
    assertThat(world.engine.labels.values())
        .map(labels -> labels.zone().orElseThrow())
        .containsExactlyInAnyOrder("z1", "z2", "z3", "z3");

    List<String> before = world.podUids();
    world.change("{'zones':null}");
    world.passes(3);
    assertThat(world.engine.pools).containsEntry("default", FailureDomain.SERVER);
    assertThat(world.podUids()).isEqualTo(before);
  }

  @Test
  void aNewClusterMayHaveOnlyNamedPoolsAndEachSpreadsItsOwnClaims() {
    NODES.forEach(this::label);
    world.create(
        "{apiVersion: kurve.io/v1alpha1, kind: KurveCluster, metadata: {name: %s, finalizers: [kurve.io/cluster]}, spec: {zones: {}, pools: [{name: ssd, devices: [{filter: {}}]}]}}"
            .formatted(world.name));
    world.settle();
    assertThat(world.engine.labels.values())
        .map(DiskLabels::pool)
        .containsExactly("ssd", "ssd", "ssd");
    assertThat(world.engine.orders).allMatch(order -> order.startsWith("format"));

    world.change(
        "{'pools':[{'name':'ssd','devices':[{'filter':{}}]},{'name':'hdd','nodeSelector':{'bulk':'yes'},'volumeClaims':{'storageClassName':'st1','size':'8Gi','count':1}}]}");
    world.reconciliation();
    StatefulSet agent = world.owned().of(StatefulSet.class, PodRole.CLAIM_AGENT).getFirst();
    PodSpec pod = agent.getSpec().getTemplate().getSpec();
    assertThat(Owned.name(agent)).isEqualTo(world.name + "-disk-hdd-0");
    assertThat(pod.getNodeSelector()).containsEntry("bulk", "yes");
    assertThat(pod.getTopologySpreadConstraints().getFirst().toString())
        .contains("topology.kubernetes.io/zone", "values=[hdd]");

    world.admin.resource(world.cluster()).delete();
    world.settle();
    assertThat(
            world
                .admin
                .resources(KurvePool.class)
                .withLabel(Owned.CLUSTER, world.name)
                .list()
                .getItems())
        .isEmpty();
  }

  private void plugHardDisks() {
    NODES.forEach(
        node -> world.plug(node, FakeEngine.disk("h" + node, Optional.empty(), Optional.empty())));
  }

  private void label(int node) {
    world.patch(
        Node.class,
        world.node(node),
        "{'metadata':{'labels':{'topology.kubernetes.io/zone':'z%d'}}}".formatted(node));
  }

  private KurveDisk.Claim claim(int node, String serial) {
    return DiskOwnership.claim(world.disk(node, serial)).orElseThrow();
  }

  private KurvePool hdd() {
    return world.admin.resources(KurvePool.class).withName(world.name + ".hdd").get();
  }

  private KurveVolume volume(String name) {
    return world.admin.resources(KurveVolume.class).withName(name).require();
  }
}
