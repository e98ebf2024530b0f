package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.operator.api.KurveVolume;
import io.kurve.operator.api.Reason;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class MirrorsApiTest extends WorldFixture {

  @Test
  void aFailedFileSystemIsAConditionAndOneEventOnTheVolumeAndItsClaim() {
    ready();
    world.create(
        "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: %s, namespace: default}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}"
            .formatted(world.name));
    world.create(
        "{apiVersion: v1, kind: PersistentVolume, metadata: {name: %1$s}, spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, claimRef: {name: %1$s, namespace: default, uid: '%2$s'}, csi: {driver: csi.kurve.io, volumeHandle: x}}}"
            .formatted(
                world.name,
                world
                    .admin
                    .persistentVolumeClaims()
                    .inNamespace("default")
                    .withName(world.name)
                    .require()
                    .getMetadata()
                    .getUid()));
    Provisioned well = world.engine.made(new NewVolume(world.name, 1 << 30, 512, false));
    world.engine.volumes.put(
        world.name,
        new Provisioned(
            well.use(),
            Optional.empty(),
            false,
            0,
            List.of(),
            Optional.of("xfs has shut down on a")));
    world.reconciliation();
    world.reconciliation();

    assertThat(reason()).isEqualTo(Reason.FileSystemFailed);
    assertThat(
            world
                .admin
                .v1()
                .events()
                .inNamespace("default")
                .withField("involvedObject.name", world.name)
                .withField("reason", "FileSystemFailed")
                .list()
                .getItems())
        .allMatch(event -> event.getMessage().contains("xfs has shut down on a"))
        .map(event -> event.getInvolvedObject().getKind())
        .containsExactlyInAnyOrder("KurveVolume", "PersistentVolumeClaim");

    world.engine.volumes.put(world.name, well);
    world.reconciliation();
    assertThat(reason()).isEqualTo(Reason.AsWanted);
  }

  @Test
  void aSharedFileSystemKeepsItsRowBesideAVolumeOfItsNameAndCanBeTakenOver() {
    ready();
    world.engine.serve(
        70,
        world.name,
        Optional.empty(),
        new SharedFileSystem.Session(1, "b", Duration.ofMinutes(2)),
        new SharedFileSystem.Session(2, "a", Duration.ZERO));
    world.reconciliation();
    world.engine.volumes.put(
        "v", world.engine.made(new NewVolume(world.name, 1 << 30, 512, false)));
    world.reconciliation();

    assertThat(
            world
                .admin
                .resources(KurveVolume.class)
                .withLabel(KurveVolume.MIRROR, world.name)
                .list()
                .getItems())
        .map(KurveVolume::getStatus)
        .map(status ->
            "%s %s %s %s"
                .formatted(status.kind(), status.size(), status.used(), status.attachedTo()))
        .containsExactly("SharedFileSystem 1Gi 8Mi a,b", "BlockVolume 1Gi 3Mi null");
    assertThat(reason()).isEqualTo(Reason.HostSilent);

    world.patch(
        KurveVolume.class,
        world.name,
        "{'metadata':{'labels':{'kurve.io/mirror-of':null}},'spec':{'deletionPolicy':'Delete'}}");
    world.userVolumes().reconcile(world.name);
    assertThat(world.userVolumes().release(world.name)).isTrue();
    assertThat(world.engine.fileSystems).isEmpty();
    assertThat(world.engine.volumes).containsOnlyKeys("v");
  }

  private Reason reason() {
    return world
        .admin
        .resources(KurveVolume.class)
        .withName(world.name)
        .get()
        .getStatus()
        .conditions()
        .getFirst()
        .reason();
  }
}
