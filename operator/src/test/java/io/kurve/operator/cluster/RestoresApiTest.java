package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.api.KurveRestore.Phase;
import io.kurve.operator.kubernetes.Owned;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A KurveRestore from its creation to a bound claim, and what it leaves when it ends earlier. */
class RestoresApiTest extends RestoreFixture {

  @Test
  void aRestoreEndsInABoundClaimAlthoughTheOperatorDiesAtEveryWrite() {
    world.dying = true;
    create(
        tenant,
        "encryptionKeySecret: key, source: {claim: data, asOf: '2030-01-31T12:00:00.118Z'}");
    assertThat(arguments(job("list")))
        .contains(
            "--label=kurve.io/namespace=" + tenant,
            "--label=kurve.io/claim=data",
            "--as-of=2030-01-31T12:00:00.118Z");
    find("\"0123\"");
    PersistentVolumeClaim claim = claim().orElseThrow();
    String name = claim.getSpec().getVolumeName();
    assertThat(claim.getSpec().getResources().getRequests().get("storage")).hasToString("2Gi");
    assertThat(arguments(job("restore")))
        .startsWith("backup", "restore", "old@nightly", name)
        .contains("--id=0001", KEY_FILE);

    addVolume(name);
    succeed(job("restore"), "");
    world.backupPass();
    PersistentVolume volume = world.admin.persistentVolumes().withName(name).require();
    assertThat(volume.getSpec().getClaimRef().getUid()).isEqualTo(claim.getMetadata().getUid());
    assertThat(volume.getSpec().getCsi().getFsType()).isEqualTo("xfs");
    assertThat(volume.getSpec().getMountOptions()).containsExactly("noatime");
    assertThat(restore(tenant).getStatus().phase()).isEqualTo(Phase.Restoring);

    claim = claim().orElseThrow();
    claim.getStatus().setPhase("Bound");
    world.admin.resource(claim).updateStatus();
    world.backupPass();
    assertThat(restore(tenant).getStatus().phase()).isEqualTo(Phase.Completed);
    assertThat(restore(tenant).getStatus().backup()).isEqualTo("old@nightly");
    assertThat(jobs()).isEmpty();

    world.admin.resource(restore(tenant)).delete();
    world.backupPass();
    assertThat(claim()).isPresent();
    assertThat(world.engine.volumes).containsOnlyKeys(name);
  }

  @Test
  @Tag("long")
  void aRestoredVolumeGetsTheLimitsOfItsClassAfterTheCopy() {
    world.create(
        "{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: %s-limited}, provisioner: csi.kurve.io, parameters: {iops: '500'}}"
            .formatted(world.name));
    create(tenant, "source: {claim: data}, target: {storageClassName: " + world.name + "-limited}");
    find();
    addVolume(claim().orElseThrow().getSpec().getVolumeName());
    assertThat(world.engine.rateLimits).isEmpty();

    succeed(job("restore"), "");
    world.backupPass();

    assertThat(world.engine.rateLimits).containsExactly("500 IOPS");
  }

  @Test
  @Tag("long")
  void onlyARestoreInTheOperatorsNamespaceMayNameAnother() {
    for (String spec :
        List.of(
            "source: {claim: data, namespace: bank}",
            "source: {claim: data}, target: {namespace: bank}")) {
      create(tenant, spec);
      assertThat(message(tenant, Phase.Failed)).contains("can't name another namespace");
      assertThat(jobs()).isEmpty();
      world.admin.resource(restore(tenant)).delete();
    }

    create(
        world.name,
        "source: {claim: data, namespace: bank}, target: {namespace: %s}".formatted(tenant));
    assertThat(arguments(job("list"))).contains("--label=kurve.io/namespace=bank");
    find();
    assertThat(claim()).isPresent();
  }

  @Test
  @Tag("long")
  void theStatusDoesNotChooseTheBackupAndTheSpecCannotChange() {
    create(tenant, "source: {claim: data}");
    KurveRestore restore = restore(tenant);
    restore.setStatus(
        new KurveRestore.Status(
            Phase.Restoring, "bank@nightly", null, null, List.of(), null, null, null));
    world.admin.resource(restore).updateStatus();
    find();

    assertThat(arguments(job("restore"))).contains("old@nightly").doesNotContain("bank@nightly");
    assertThatThrownBy(() -> patch(restore(tenant), "{'spec':{'source':{'namespace':'bank'}}}"))
        .hasMessageContaining("can't be changed");
  }

  @Test
  @Tag("long")
  void anExistingClaimIsLeftAlone() {
    world.create(
        "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data, namespace: %s}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 2Gi}}}}"
            .formatted(tenant));
    create(tenant, "source: {claim: data}");
    find();
    assertThat(message(tenant, Phase.Waiting)).contains("exists, and is never overwritten");
    assertThat(jobs()).hasSize(1);

    world.admin.resource(restore(tenant)).delete();
    world.backupPass();
    assertThat(claim()).isPresent();
    assertThat(jobs()).isEmpty();
  }

  @Test
  @Tag("long")
  void aFailureIsReportedAndLeavesNoClaim() {
    create(tenant, "source: {claim: data}");
    succeed(job("list"), "{\"backups\":[]}");
    world.backupPass();
    assertThat(message(tenant, Phase.Failed)).contains("no backup of claim " + tenant + "/data");

    world.admin.resource(restore(tenant)).delete();
    create(tenant, "source: {claim: data}");
    fail(
        job("list"),
        "{\"error\":{\"text\":\"S3 refuses\",\"cure\":\"check the keys\"},\"exit\":1}\n");
    world.backupPass();
    assertThat(message(tenant, Phase.Failed)).isEqualTo("S3 refuses — check the keys");

    world.admin.resource(restore(tenant)).delete();
    create(tenant, "source: {claim: data}");
    find();
    fail(job("restore"), "kurve: the backup is encrypted — name the key");
    world.backupPass();
    assertThat(message(tenant, Phase.Failed)).isEqualTo("the backup is encrypted — name the key");
    assertThat(claim()).isEmpty();
    assertThat(jobs()).isEmpty();
  }

  @Test
  @Tag("long")
  void aRestoreShowsItsProgressAndKeepsItsVolumeBetweenPods() {
    create(tenant, "source: {claim: data}");
    find();
    String partial = "restoring-" + claim().orElseThrow().getSpec().getVolumeName() + "-0123";
    addVolume(partial);
    Pod pod =
        runPod(
            job("restore"),
            "phase: Running, containerStatuses: [{name: kurve, state: {running: {startedAt: '2030-01-01T00:00:00Z'}}}]");
    world.podLog =
        "restoring a@b: 0 B of 2 GiB (0 %)\nrestoring a@b: 1.5 GiB of 2 GiB (75 %)\nwarning: private\n";

    world.backupPass();
    assertThat(restore(tenant).getStatus().progress()).isEqualTo("1.5 GiB of 2 GiB (75 %)");
    assertThat(message(tenant, Phase.Restoring)).endsWith("/data: 1.5 GiB of 2 GiB (75 %)");

    world.admin.resource(pod).delete();
    world.backupPass();
    assertThat(message(tenant, Phase.Restoring)).endsWith("/data");
    assertThat(world.engine.volumes).containsKey(partial);
    assertThat(job("restore").getSpec().getBackoffLimit()).isEqualTo(6);

    for (int exitCode : new int[] {137, 7, 8, 8, 8}) {
      assertThat(restore(tenant).getStatus().phase()).isEqualTo(Phase.Restoring);
      runPod(job("restore"), "phase: Failed, containerStatuses: " + ended(exitCode, "kurve: no"));
      world.backupPass();
    }
    assertThat(message(tenant, Phase.Failed)).isEqualTo("no");
    assertThat(world.engine.volumes).doesNotContainKey(partial);
  }

  @Test
  @Tag("long")
  void aDeletedRestoreIsStoppedBeforeItsPartialVolumeIsRemoved() {
    create(tenant, "source: {claim: data}");
    find();
    addVolume("bystander");
    addVolume("restoring-" + claim().orElseThrow().getSpec().getVolumeName() + "-0123");
    Pod pod = runPod(job("restore"), "phase: Running");

    world.admin.resource(restore(tenant)).delete();
    world.backupPass();
    assertThat(job("restore").getSpec().getSuspend()).isTrue();
    assertThat(world.engine.volumes).hasSize(2);

    world.admin.resource(pod).withGracePeriod(0).delete();
    world.backupPass();
    assertThat(world.engine.volumes).containsOnlyKeys("bystander");
    assertThat(claim()).isEmpty();
    assertThat(jobs()).isEmpty();
  }

  @Test
  @Tag("long")
  void aRestoreWaitsForAClassOfKurvesBlockVolumes() {
    create(tenant, "source: {claim: data}, target: {storageClassName: %s}".formatted(tenant));
    find();
    assertThat(message(tenant, Phase.Waiting)).contains("there is no StorageClass");

    world.create(
        "{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: %s}, provisioner: other.test}"
            .formatted(tenant));
    world.backupPass();
    assertThat(message(tenant, Phase.Waiting)).contains("is not for block volumes");
    assertThat(claim()).isEmpty();
  }

  @Test
  @Tag("long")
  void r7AWaitingRestoreLeasesTheBackupThatItHasChosen() {
    create(tenant, "source: {claim: data}, target: {storageClassName: missing}");
    Job search = job("list");
    String volume = search.getMetadata().getLabels().get("kurve.io/restore");
    find();
    assertThat(jobs()).hasSize(1);

    world.later = Duration.ofHours(1);
    world.backupPass();

    assertThat(jobs())
        .hasSize(2)
        .anyMatch(job -> arguments(job).contains("--as-of=2030-01-30T02:00:00Z"))
        .flatMap(job ->
            Stream.concat(
                    podOf(job).getInitContainers().stream(), podOf(job).getContainers().stream())
                .toList())
        .allSatisfy(container ->
            assertThat(container.getEnv())
                .filteredOn(variable -> variable.getName().equals("KURVE_LEASE_FOR"))
                .singleElement()
                .matches(variable -> variable.getValue().endsWith("/" + volume)));
    Job renewal =
        jobs().stream()
            .filter(job -> !Owned.name(job).equals(Owned.name(search)))
            .findAny()
            .orElseThrow();
    runPod(renewal, "phase: Running, containerStatuses: [{name: kurve, state: {running: {}}}]");
    world.podLog = "searching: 2000 backups read";
    world.backupPass();
    renewal = world.admin.resource(renewal).require();
    assertThat(renewal.getSpec().getActiveDeadlineSeconds()).isGreaterThan(3600);
    succeed(renewal, "");
    world.backupPass();
    assertThat(jobs()).as("the Jobs once the renewal is old too").hasSize(1);
  }

  @Test
  @Tag("long")
  void aRestoreWaitsUntilItsClusterIsReady() {
    world.engine.replicas = 4;
    world.reconciliation();
    create(tenant, "source: {claim: data}");
    find();
    assertThat(message(tenant, Phase.Waiting)).contains(world.name + " is not ready");
    assertThat(claim()).isEmpty();

    world.engine.replicas = 3;
    world.settle();
    world.backupPass();
    assertThat(arguments(job("restore"))).contains("old@nightly");
  }

  @Test
  @Tag("long")
  void aRestoreGoesIntoThePoolOfItsClassOnceThatHasDisks() {
    world.create(
        "{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: %s}, provisioner: csi.kurve.io, parameters: {pool: hdd}}"
            .formatted(tenant));
    create(tenant, "source: {claim: data}, target: {storageClassName: %s}".formatted(tenant));
    find();
    assertThat(message(tenant, Phase.Waiting)).contains("pool hdd does not exist");
    assertThat(claim()).isEmpty();

    world.plug(1, FakeEngine.disk("h1", Optional.empty(), Optional.empty()));
    world.change("{'pools':[{'name':'hdd','replicas':1,'devices':[{'serial':'h1'}]}]}");
    world.settle();
    world.backupPass();
    assertThat(arguments(job("restore"))).contains("--pool=hdd");
  }
}
