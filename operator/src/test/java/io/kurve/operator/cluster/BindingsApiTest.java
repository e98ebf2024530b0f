package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.kurve.operator.kubernetes.Bindings;
import org.junit.jupiter.api.Test;

class BindingsApiTest extends WorldFixture {
  @Test
  void ruleS9AClaimThatTakesTheNameOfAVolumesClaimIsNotItsClaim() {
    world.create(
        "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data, namespace: %1$s}, spec: {volumeName: %1$s, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}"
            .formatted(world.name));
    world.create(
        "{apiVersion: v1, kind: PersistentVolume, metadata: {name: %1$s}, spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, claimRef: {name: data, namespace: %1$s, uid: earlier}, csi: {driver: other.test, volumeHandle: x}}}"
            .formatted(world.name));
    PersistentVolume volume = world.admin.persistentVolumes().withName(world.name).require();
    PersistentVolumeClaim claim =
        world.admin.persistentVolumeClaims().inNamespace(world.name).withName("data").require();

    assertThat(Bindings.claimOf(world.admin, volume)).isEmpty();
    assertThat(Bindings.volumeOf(world.admin, claim)).isEmpty();

    volume.getSpec().getClaimRef().setUid(claim.getMetadata().getUid());
    assertThat(Bindings.claimOf(world.admin, volume)).isPresent();
  }
}
