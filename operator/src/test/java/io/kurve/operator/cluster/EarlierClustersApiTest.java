package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeSpec;
import io.fabric8.kubernetes.api.model.Secret;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskAgent.FoundStore;
import io.kurve.core.metadata.SavedClaim;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.kubernetes.PodRole;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An install over an earlier cluster's disks, and a lost Secret. */
@Tag("long")
class EarlierClustersApiTest extends WorldFixture {
  private final ClusterId earlier = new ClusterId(UUID.randomUUID());

  @Test
  void theInstallStopsAndAnOrderClaimsTheStoresOnceTheyAreIdle() {
    showStores(1);
    world.apply();
    world.passes(3);
    assertThat(world.cluster().getStatus().foundClusters()).containsExactly(earlier.toString());
    assertThat(world.cluster().getStatus().message()).endsWith("recover-from-disks=" + earlier);

    order("'" + earlier + "'");
    showStores(2);
    world.passes(1);
    world.later = StoreWatch.LENGTH;
    world.passes(2);
    assertThat(world.condition(ClusterConditions.RECOVERED_FROM_DISKS).message())
        .contains("still writing");
    assertThat(world.pods(PodRole.MDS)).isEmpty();

    order("null");
    order("'" + earlier + "'");
    world.later = StoreWatch.LENGTH.multipliedBy(2);
    world.engine.mdsRuns = () -> false;
    world.passes(1);
    world.dying = true;
    world.passes(5);
    assertThat(world.cluster().getStatus().clusterId()).isEqualTo(earlier.toString());
    assertThat(world.secretKeys()).contains("from-disks").doesNotContain("bootstrap");
    assertThat(world.pods(PodRole.CHUNKSERVER)).hasSize(3);
    assertThat(DriverContacts.knows(world.context, world.name)).isFalse();

    world.engine.mdsRuns = () -> true;
    world.passes(5);
    assertThat(world.condition(Condition.READY).holds()).isTrue();
    assertThat(DriverContacts.knows(world.context, world.name)).isTrue();
    assertThat(world.engine.orders).isEmpty();
  }

  @Test
  void anExternalEtcdThatHasSurvivedKeepsItsMetadata() {
    showStores(1);
    world.apply("etcd: {external: {endpoints: ['a:2379']}},");
    world.passes(2);
    order("'" + earlier + "'");
    world.later = StoreWatch.LENGTH;
    world.passes(8);

    assertThat(world.cluster().getStatus().clusterId()).isEqualTo(earlier.toString());
    assertThat(world.condition(ClusterConditions.RECOVERED_FROM_DISKS).message())
        .contains("the metadata was intact");
    assertThat(world.pods(PodRole.CHUNKSERVER)).hasSize(3);
    assertThat(world.engine.orders).isEmpty();
  }

  @Test
  void aNewSecretKeepsAnIntactEtcdAndBringsALostPersistentVolumeBack() {
    ready();
    String id = world.cluster().getStatus().clusterId();
    world.create(
        "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data, namespace: %s}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}"
            .formatted(world.name));
    String uid =
        world
            .admin
            .persistentVolumeClaims()
            .inNamespace(world.name)
            .withName("data")
            .require()
            .getMetadata()
            .getUid();
    world.engine.volumes.put(
        "v", world.engine.made(new NewVolume("pvc-" + uid, 1 << 30, 512, false)));
    int rounds = world.engine.completeClaimRounds;
    world.later = Duration.ofSeconds(11);
    world.passes(1);
    assertThat(world.engine.completeClaimRounds)
        .as("without the PersistentVolume")
        .isEqualTo(rounds);
    world.create(
        "{apiVersion: v1, kind: PersistentVolume, metadata: {name: %1$s}, spec: {accessModes: [ReadWriteOnce], mountOptions: [noatime], capacity: {storage: 1Gi}, claimRef: {namespace: %1$s, name: data, uid: %3$s}, csi: {driver: csi.kurve.io, fsType: xfs, volumeHandle: '%2$s:1'}}}"
            .formatted(world.name, id, uid));
    var volume = world.admin.persistentVolumes().withName(world.name);
    PersistentVolumeSpec before = volume.require().getSpec();
    world.later = Duration.ofSeconds(22);
    world.passes(1);
    assertThat(world.engine.completeClaimRounds).isEqualTo(rounds + 1);

    deleteVolume();
    world.owned().all(Secret.class).forEach(world.owned()::delete);
    world.passes(1);
    assertThat(world.cluster().getStatus().message()).endsWith("recover-from-disks=" + id);
    order("'" + id + "'");
    world.passes(4);
    assertThat(world.condition(ClusterConditions.RECOVERED_FROM_DISKS).holds()).isTrue();
    assertThat(world.secretKeys()).doesNotContain("bootstrap", "etcd-epoch");
    assertThat(volume.require().getSpec())
        .usingRecursiveComparison()
        .ignoringFields("claimRef", "nodeAffinity")
        .isEqualTo(before);
    assertThat(volume.require().getSpec().getClaimRef().getUid()).isNull();
    assertThat(world.engine.claims.values()).singleElement().matches(SavedClaim::reserved);

    deleteVolume();
    world.engine.refusesClaims = true;
    world.later = Duration.ofSeconds(40);
    world.passes(1);
    assertThat(world.condition(ClusterConditions.CLAIMS_SAVED).holds()).isTrue();
    world.later = Duration.ofMinutes(2);
    world.passes(1);
    assertThat(world.condition(ClusterConditions.CLAIMS_SAVED).message()).contains("etcd is full");
    world.engine.refusesClaims = false;
    world.passes(1);
    assertThat(world.condition(ClusterConditions.CLAIMS_SAVED).holds()).isTrue();
    assertThat(world.engine.claims).isEmpty();
    assertThat(volume.get()).isNull();
  }

  private void deleteVolume() {
    world.admin.persistentVolumes().withName(world.name).delete();
    world.patch(PersistentVolume.class, world.name, "{'metadata':{'finalizers':null}}");
  }

  private void order(String json) {
    world.patch(
        KurveCluster.class,
        world.name,
        "{'metadata':{'annotations':{'kurve.io/recover-from-disks':" + json + "}}}");
    world.passes(1);
  }

  private void showStores(long sequence) {
    for (int node = 1; node <= 3; node++) {
      FoundDisk disk =
          FakeEngine.disk(
              world.serial(node), Optional.empty(), Optional.of(new StoreId(new UUID(node, node))));
      world.disksOf(node).set(0, disk);
      world.engine.stores.put(
          "10.0.0." + node, List.of(new FoundStore(disk, earlier, 4, sequence)));
    }
  }
}
