package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.ResourceNotFoundException;
import io.kurve.operator.kubernetes.JobManifests;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** KurveRestores of shared claims, from backups and from recovery points. */
@Tag("long")
class SharedRestoresApiTest extends RestoreFixture {
  private static final String BLOCK_TAKEN = "2030-01-30T02:00:00Z";

  private final String sharedClass = world.name + "-shared";

  @BeforeEach
  void createSharedClass() {
    world.create(
        "{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: %s}, provisioner: csi.kurve.io, parameters: {csi.storage.k8s.io/fstype: kurvefs, objectStore: main}}"
            .formatted(sharedClass));
  }

  private static String listing(String name, String taken, long bytes, String storageClass) {
    return """
    {"backups":[{"id":"0001","name":"%s","state":"complete","taken":"%s","size_bytes":%d,\
    "labels":{"kurve.io/storage-class":"%s"}}]}
    """
        .formatted(name, taken, bytes, storageClass);
  }

  private void findBothKinds(String sharedTaken) {
    end(
        job("list"),
        true,
        "initContainerStatuses: %s, containerStatuses: %s"
            .formatted(
                ended(0, listing("files@s", sharedTaken, 1_000_000_000, sharedClass))
                    .replace("name: kurve", "name: " + JobManifests.FIRST),
                ended(0, listing("block@s", BLOCK_TAKEN, 1 << 30, world.name))));
    world.backupPass();
  }

  private Job copy() {
    return jobs().stream()
        .filter(job -> !arguments(job).contains("list"))
        .findFirst()
        .orElseThrow();
  }

  private PersistentVolume finishCopy() {
    String name = claim().orElseThrow().getSpec().getVolumeName();
    world.engine.serve(5, name, Optional.empty());
    succeed(copy(), "");
    world.backupPass();
    return world.admin.persistentVolumes().withName(name).require();
  }

  @Test
  void aBackupOfAFileSystemBecomesASharedClaimOfItsExactSize() {
    create(tenant, "source: {claim: data}");
    assertThat(podOf(job("list")).getInitContainers().getFirst().getArgs())
        .startsWith("fs", "backup", "list")
        .contains("--label=kurve.io/namespace=" + tenant, "--label=kurve.io/claim=data");
    findBothKinds("2030-01-30T02:00:00.5Z");
    assertThat(arguments(copy()))
        .startsWith("fs", "backup", "restore", "files@s")
        .anyMatch(argument -> argument.startsWith("--data-s3=http://s3.test/backups"));

    PersistentVolume volume = finishCopy();

    assertThat(volume.getSpec().getCsi().getVolumeHandle()).isEqualTo(handle("fs:5"));
    assertThat(volume.getSpec().getCsi().getFsType()).isEqualTo("kurvefs");
    assertThat(volume.getSpec().getAccessModes()).containsExactly("ReadWriteMany");
    assertThat(volume.getSpec().getCapacity()).containsValue(new Quantity("1G"));
  }

  @Test
  void aClassWithEarlyRepliesAsksForThemAndBindsNoFileSystemWithout() {
    world.create(
        "{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: %s-early}, provisioner: csi.kurve.io, parameters: {cacheMode: through, earlyReplies: 'true'}}"
            .formatted(sharedClass));
    create(
        tenant,
        "source: {claim: data}, target: {storageClassName: %s-early}".formatted(sharedClass));
    findBothKinds("2030-01-31T02:00:00Z");
    assertThat(arguments(copy())).contains("--early-replies");

    assertThatThrownBy(this::finishCopy).isInstanceOf(ResourceNotFoundException.class);
  }

  @Test
  void aNewerBackupOfABlockVolumeWins() {
    create(tenant, "source: {claim: data}");
    findBothKinds("2030-01-29T02:00:00Z");

    assertThat(arguments(copy())).startsWith("backup", "restore", "block@s");
  }

  @Test
  void aDeletedRestoreTakesItsFileSystemAlong() {
    create(tenant, "source: {claim: data}");
    findBothKinds("2030-01-31T02:00:00Z");
    world.engine.serve(5, claim().orElseThrow().getSpec().getVolumeName(), Optional.empty());
    world.engine.serve(7, "other", Optional.empty());

    world.admin.resource(restore(tenant)).delete();
    world.backupPass();

    assertThat(world.engine.fileSystems).containsOnlyKeys(7L);
    assertThat(arguments(job("abandon")).getLast()).startsWith(S3);
    assertThat(claim()).isEmpty();
  }

  @Test
  void aRecoveryPointIsFoundByItsClaimAndImported() {
    create(
        tenant,
        "source: {claim: data, recoveryPoint: true}, target: {storageClassName: %s}"
            .formatted(sharedClass));
    assertThat(arguments(jobs().getFirst()))
        .startsWith("fs", "recovery-point", "list")
        .contains("--label=kurve.io/namespace=" + tenant, "--label=kurve.io/claim=data");
    succeed(
        jobs().getFirst(),
        """
        {"recovery_points":[{"id":"0002","name":"pvc-1@12","state":"complete","taken":"2030-01-30T02:00:00Z",\
        "size_bytes":1073741824,"labels":{"kurve.io/uuid":"0-0-0-0-1"}}]}
        """);
    world.backupPass();
    assertThat(arguments(copy()))
        .startsWith("fs", "import", "pvc-1")
        .contains(
            "--uuid=0-0-0-0-1",
            "--id=0002",
            "--as=" + claim().orElseThrow().getSpec().getVolumeName());

    assertThat(finishCopy().getSpec().getCsi().getVolumeHandle()).isEqualTo(handle("fs:5"));
  }
}
