package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskAgent.FoundStore;
import io.kurve.core.metadata.DiskAgent.Names;
import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.Pods;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An install over the volume claims of an earlier cluster. */
@Tag("long")
class VolumeClaimsApiTest extends WorldFixture {
  private static final String AGENT = "10.0.1.1";

  private final ClusterId earlier = new ClusterId(UUID.randomUUID());
  private final StoreId store = new StoreId(UUID.randomUUID());
  private final String claim = world.name + "-disk-0";

  @Test
  void rule59AWipeKeepsTheClaimsOfAnEarlierCluster() {
    install("{kurve.io/cluster: %s, kurve.io/role: claim-agent}".formatted(world.name), 2);

    wipe();

    assertThat(claims()).as("the new, unbound claim is gone").containsExactly(claim);
    assertThat(world.admin.resources(Event.class).inNamespace("default").list().getItems())
        .anyMatch(event -> event.getMessage().contains("this cluster's data: " + claim));
  }

  @Test
  void rule59AWipeKeepsTheEtcdClaimThatWasBroughtBackAfterTheInstall() {
    install("{kurve.io/cluster: %s, kurve.io/role: claim-agent}".formatted(world.name), 1);
    String etcd =
        "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: %2$s, namespace: %1$s, labels: {kurve.io/cluster: %1$s, kurve.io/role: etcd}}, spec: {accessModes: [ReadWriteOnce], volumeName: '%3$s', resources: {requests: {storage: 2Gi}}}}";
    world.create(etcd.formatted(world.name, "earlier-etcd", "earlier-metadata"));
    world.create(etcd.formatted(world.name, "unbound-etcd", ""));

    wipe();

    assertThat(claims()).containsExactlyInAnyOrder(claim, "earlier-etcd");
  }

  @Test
  void claimsWithoutLabelsAreRecoveredAndOnlyThenWiped() {
    install("{}", 1);

    world.engine.mdsRuns = () -> false;
    world.patch(
        KurveCluster.class,
        world.name,
        "{'metadata':{'annotations':{'kurve.io/recover-from-disks':'" + earlier + "'}}}");
    passes(1);
    world.later = StoreWatch.LENGTH;
    passes(6);
    assertThat(world.pods(PodRole.CLAIM_AGENT)).isEmpty();
    assertThat(world.pods(PodRole.CHUNKSERVER))
        .as("before an MDS answers")
        .map(pod -> Pods.option(pod, "--store-id").orElseThrow())
        .containsExactly(store.toString());

    world.engine.mdsRuns = () -> true;
    passes(2);
    assertThat(world.condition(ClusterConditions.RECOVERED_FROM_DISKS).holds()).isTrue();
    assertThat(world.engine.orders).isEmpty();

    wipe();
    assertThat(claims()).isEmpty();
  }

  private void install(String labels, int count) {
    world.create(
        "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: %s, namespace: %s, labels: %s}, spec: {accessModes: [ReadWriteOnce], volumeMode: Block, storageClassName: cloud, volumeName: earlier, resources: {requests: {storage: 8Gi}}}}"
            .formatted(claim, world.name, labels));
    FoundDisk disk =
        FakeEngine.disk(
            new Names("/dev/" + claim, "", "", List.of(claim), false),
            Optional.empty(),
            Optional.of(store));
    world.engine.replicas = 1;
    world.engine.disks.put(AGENT, List.of(disk));
    world.engine.stores.put(AGENT, List.of(new FoundStore(disk, earlier, 4, 1)));
    world.create(
        "{apiVersion: kurve.io/v1alpha1, kind: KurveCluster, metadata: {name: %1$s, finalizers: [kurve.io/cluster]}, spec: {chunkservers: {nodeSelector: {world: %1$s}, volumeClaims: {storageClassName: cloud, size: 8Gi, count: %2$d}}}}"
            .formatted(world.name, count));
    passes(3);
    assertThat(world.condition(Condition.READY).reason()).isEqualTo(Reason.EarlierClusterFound);
  }

  private void wipe() {
    world.change("{'deletionPolicy':'Wipe','confirmWipe':'%s'}".formatted(world.name));
    world.admin.resource(world.cluster()).delete();
    world.settle();
  }

  private List<String> claims() {
    return world.owned().all(PersistentVolumeClaim.class).stream()
        .filter(one -> !one.isMarkedForDeletion())
        .map(Owned::name)
        .toList();
  }

  /**
   * The first claim's agent gets its own address, so that it does not answer as its node's does.
   */
  private void passes(int count) {
    for (int i = 0; i < count; i++) {
      world.passes(1);
      world
          .owned()
          .named(Pod.class, claim + "-0")
          .ifPresent(agent -> {
            agent.getStatus().setPodIP(AGENT);
            agent.getStatus().setPodIPs(List.of());
            world.admin.resource(agent).updateStatus();
          });
    }
  }
}
