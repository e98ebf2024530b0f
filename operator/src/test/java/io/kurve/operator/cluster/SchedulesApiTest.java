package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.Namespace;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.batch.v1.CronJob;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.VolumeSync;
import io.kurve.operator.api.KurveSchedule.ClaimState;
import io.kurve.operator.api.KurveSchedule.ClaimStatus;
import io.kurve.operator.api.KurveVolume;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.VolumeSnapshots;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs of a KurveSchedule: snapshots, backup Jobs, retention and the status. */
class SchedulesApiTest extends ScheduleFixture {
  private static final List<String> SNAPSHOT_KINDS =
      List.of("VolumeSnapshot", "VolumeSnapshotContent");

  @Test
  void aRunBacksUpTheMatchingClaimsAlthoughTheOperatorDiesAtEveryWrite() {
    claim("data", handle("7"), "yes");
    claim("other", handle("8"), "no");
    world.dying = true;
    schedule(BACKUPS);
    Job timer = run();

    String snapshot = world.engine.snapshots.getFirst().fullName();
    assertThat(world.engine.snapshots).hasSize(1);
    assertThat(snapshot).matches("v7@" + world.name + "-\\d{8}-\\d{6}");
    Job job = backupJob();
    assertThat(arguments(job)).startsWith("backup", "batch").doesNotContain("--small");
    assertThat(commands("data").getFirst())
        .startsWith("backup", "create", snapshot)
        .contains("--label=kurve.io/namespace=" + tenant, "--label=kurve.io/claim=data", KEY_FILE)
        .anyMatch(argument -> argument.startsWith(S3));
    assertThat(commands("data").getLast())
        .startsWith("backup", "prune", "v7")
        .contains("--label=kurve.io/schedule=" + world.name, "--keep=3", "--own-garbage");
    assertThat(arguments(timer)).startsWith("metadata", "export").contains("--metastore", KEY_FILE);
    assertThat(entry("data").state()).isEqualTo(ClaimState.BackingUp);

    world.patch(
        Namespace.class,
        world.name,
        "{'metadata':{'labels':{'pod-security.kubernetes.io/enforce':'restricted'}}}");
    succeed(job, "");
    succeed(timer, "");
    world.backupPass();
    assertThat(base()).isEqualTo(snapshot);
    assertThat(schedule().getStatus().lastMetadataCopy()).isNotNull();
    assertThat(readiness().message()).isEqualTo("1 of 1 claim is done");
    assertThat(jobs()).map(Owned::name).containsExactly(Owned.name(timer));
    assertThat(world.admin.secrets().inNamespace(tenant).list().getItems()).isEmpty();
    world.dying = false;
    assertThat(world.reconciliation()).as("healthy beside pods that have ended").isTrue();
  }

  @Test
  @Tag("long")
  void retentionKeepsTheBaseOfTheNextBackupWhileNewerBackupsFail() {
    claim("data", handle("7"), "yes");
    world.engine.snapshot(new VolumeId(7), "by-hand");
    schedule(BACKUPS);
    run();
    succeed(backupJob(), "");
    world.backupPass();
    String base = base();

    for (int failures = 0; failures < 2; failures++) {
      run();
      failBackup("data", "the bucket is full — free space");
      world.backupPass();
    }
    assertThat(snapshots()).containsExactly("v7@by-hand", base, entry("data").lastSnapshot());
    assertThat(base()).isEqualTo(base);
    assertThat(readiness().reason()).isEqualTo(Reason.BackupFailed);
    assertThat(readiness().message())
        .contains(tenant + "/data")
        .endsWith("failed: the bucket is full — free space");
    assertThat(events("data")).contains("BackedUp", "BackupFailed");

    run();
    finishBackup("data");
    assertThat(snapshots()).containsExactly("v7@by-hand", base());
    assertThat(readiness().holds()).isTrue();
    assertThat(entry("data").lastFailure()).isNotNull();
  }

  @Test
  @Tag("long")
  void r2AGroupSkipsRunsWhileItUploadsAndIsPrunedOnlyAfterACompleteOne() {
    claim("data", handle("7"), "yes");
    claim("wal", handle("8"), "yes");
    schedule("groupByNamespace: true, backups: {objectStore: main, keep: 1}");
    List<String> kept = new ArrayList<>();
    for (boolean completes : new boolean[] {true, false, false, true, true}) {
      run();
      assertThat(List.of("data", "wal"))
          .allMatch(name -> commands(name).getFirst().contains("--label=kurve.io/group-size=2"));
      commands("data").getLast().stream()
          .filter(word -> word.startsWith("--keep="))
          .forEach(kept::add);
      finishBackup("data");
      List<String> before = snapshots();
      run();
      assertThat(snapshots()).as("while a member uploads").isEqualTo(before);
      if (completes) {
        finishBackup("wal");
      } else {
        failBackup("wal", "the bucket is full");
      }
    }

    String all = "--keep=" + Integer.MAX_VALUE;
    assertThat(kept).containsExactly(all, "--keep=2", all, all, "--keep=2");
  }

  @Test
  @Tag("long")
  void r2NoGroupStartsFromTheClaimsThatADeletionHasLeft() {
    claim("data", handle("7"), "yes");
    claim("wal", handle("8"), "yes");
    schedule("groupByNamespace: true");
    // No controller removes a deleted claim's finalizer here, as if a pod used the claim.
    world.admin.persistentVolumeClaims().inNamespace(tenant).delete();
    run();
    assertThat(snapshots()).as("of deleted claims that are all in use").hasSize(2);

    patch(claim("wal"), "{'metadata':{'finalizers':null}}");
    run();
    assertThat(snapshots()).as("of the remainder").hasSize(2);
    assertThat(readiness().holds()).isFalse();
    assertThat(readiness().message()).contains(tenant + "/data: no group starts");

    claim("new", handle("9"), "yes");
    run();
    assertThat(readiness().holds()).isTrue();
    assertThat(snapshots()).as("of a namespace that goes on").hasSize(4);

    world.admin.namespaces().withName(tenant).delete();
    run();
    assertThat(snapshots()).as("of a terminating namespace").hasSize(4);
  }

  @Test
  @Tag("long")
  void aFileSystemIsBackedUpOnlyWithItsOwnerAndAnEphemeralClaimNotAtAll() {
    String reports = tenant + "-reports";
    world.create("{apiVersion: v1, kind: Namespace, metadata: {name: %s}}".formatted(reports));
    world.engine.serve(3, "files", Optional.empty());
    claim(reports, "files", handle("fs:3"), "yes");
    claim(reports, "data", handle("7"), "yes");
    claim("alias", handle("fs:3"), "yes");
    claim("files", handle("fs:3"), "yes");
    patch(
        world.admin.persistentVolumes().withName(tenant + "-files").require(),
        "{'metadata':{'annotations':{'pv.kubernetes.io/provisioned-by':'csi.kurve.io'}}}");
    claimOfPod("web-scratch", handle("8"), true);
    schedule("groupByNamespace: true, " + BACKUPS);
    patch(schedule(), "{'spec':{'namespaces':['" + tenant + "*']}}");

    run();
    Job files =
        jobs().stream().filter(job -> arguments(job).contains("fs")).findFirst().orElseThrow();
    assertThat(commands("files").getFirst())
        .contains(
            "--label=kurve.io/group-size=1",
            "--label=kurve.io/shared-with=%s/files:%s/alias".formatted(reports, tenant));
    jobs().stream()
        .filter(job -> Owned.name(job).startsWith("backup-") && !job.equals(files))
        .forEach(job -> succeed(job, ""));
    // The owner's group is still uploading.
    run();

    assertThat(schedule().getStatus().claims())
        .map(one -> one.namespace() + "/" + one.name())
        .containsExactlyInAnyOrder(tenant + "/files", reports + "/data");
    assertThat(world.engine.fileSystemSnapshots).hasSize(1);
    assertThat(readiness().holds()).isTrue();
  }

  @Test
  @Tag("long")
  void aClaimThatAPodOwnsIsSelectedUnlessItIsEphemeral() {
    claimOfPod("data-web", handle("7"), true);
    claimOfPod("web-data", handle("8"), false);
    claimOfPod("web-scratch", handle("9"), true);
    schedule("keepSnapshots: 1");

    run();

    assertThat(schedule().getStatus().claims())
        .map(one -> one.name())
        .containsExactlyInAnyOrder("data-web", "web-data");
  }

  @Test
  @Tag("long")
  void aRunThatAWrongClockHasDatedAheadIsReported() {
    claim("data", handle("7"), "yes");
    schedule("keepSnapshots: 1");
    run();

    world.later = Duration.ofDays(-1000);
    world.backupPass();

    assertThat(readiness().message()).contains("is in the future", "create it again");
  }

  @Test
  void d14ARefusedRunExpiresOneSnapshotAndSucceedsWhenTheSpaceIsBack() {
    claim("data", handle("7"), "yes");
    schedule("keepSnapshots: 2");
    run();
    run();
    String newest = base();
    world.engine.poolIsFull = true;

    run();
    assertThat(snapshots()).containsExactly(newest);
    assertThat(world.engine.syncCalls).as("one sync for each run").isEqualTo(3);

    world.later = Duration.ofMinutes(1);
    world.backupPass();
    world.backupPass();
    assertThat(world.engine.syncCalls).as("one retry").isEqualTo(4);
    assertThat(entry("data").refusedRuns()).isEqualTo(1);
    assertThat(events("data")).containsOnlyOnce("SnapshotFailed");

    world.later = Duration.ofMinutes(2);
    world.engine.poolIsFull = false;
    world.backupPass();
    assertThat(snapshots()).containsExactly(newest, base());
    assertThat(entry("data").refusedRuns()).isNull();
    assertThat(readiness().holds()).isTrue();
  }

  @Test
  @Tag("long")
  void d14RefusedRunsExpireNothingEarlyAndNeverTheNewestOrTheBase() {
    claim("data", handle("7"), "yes");
    world.engine.snapshot(new VolumeId(7), "by-hand");
    schedule("backups: {objectStore: main}, keepSnapshots: 3");
    run();
    succeed(backupJob(), "");
    for (int failures = 0; failures < 2; failures++) {
      run();
      failBackup("data", "the bucket is full");
    }
    world.engine.poolIsFull = true;

    run();
    assertThat(snapshots()).hasSize(4);
    run();
    run();
    assertThat(snapshots()).containsExactly("v7@by-hand", base(), entry("data").lastSnapshot());

    world.later = Duration.ofMinutes(11);
    world.engine.poolIsFull = false;
    world.backupPass();
    assertThat(entry("data").state()).as("until the next run").isEqualTo(ClaimState.Failed);
  }

  @Test
  @Tag("long")
  void aSlowSyncDelaysOnlyItsOwnSnapshotAndNotForEver() {
    claim("data", handle("7"), "yes");
    claim("other", handle("8"), "yes");
    world.engine.slowSyncs = Set.of(new VolumeId(7), new VolumeId(8));
    schedule("keepSnapshots: 1");
    run();
    assertThat(snapshots()).isEmpty();

    world.engine.slowSyncs = Set.of(new VolumeId(7));
    world.backupPass();
    assertThat(snapshots()).containsExactly(entry("other").lastSnapshot());
    assertThat(events("other")).doesNotContain("SnapshotNotSynced");

    world.later = Duration.ofSeconds(20);
    world.backupPass();
    assertThat(entry("data").state()).isEqualTo(ClaimState.Succeeded);
    assertThat(entry("data").syncStarted()).isNull();
    assertThat(events("data")).containsOnlyOnce("SnapshotNotSynced");
  }

  @Test
  @Tag("long")
  void aRunThatStartsDuringASyncFollowsTheEarlierRun() {
    claim("data", handle("7"), "yes");
    world.engine.slowSyncs = Set.of(new VolumeId(7));
    schedule("keepSnapshots: 2");
    run();
    run();

    world.engine.slowSyncs = Set.of();
    world.backupPass();
    world.backupPass();
    assertThat(snapshots()).hasSize(2);
  }

  @Test
  @Tag("long")
  void skipSyncAsksNoNode() {
    claim("data", handle("7"), "yes");
    schedule("skipSync: true");
    run();

    assertThat(snapshots()).hasSize(1);
    assertThat(world.engine.syncCalls).isZero();
  }

  @Test
  @Tag("long")
  void aRunningBackupShowsItsProgress() {
    claim("data", handle("7"), "yes");
    schedule(BACKUPS);
    run();
    runPod(
        backupJob(),
        "phase: Running, containerStatuses: [{name: kurve, state: {running: {startedAt: '2030-01-01T00:00:00Z'}}}]");
    world.podLog = "backing up v7@a: 256 MiB of 1 GiB (25 %)\n";

    world.backupPass();
    assertThat(entry("data").progress()).isEqualTo("256 MiB of 1 GiB (25 %)");
    assertThat(readiness().message()).endsWith(tenant + "/data: 256 MiB of 1 GiB (25 %)");
    world.podLog += "verifying v7@a: 0 B of 1 GiB (0 %)\n";
    world.backupPass();
    assertThat(entry("data").progress()).isEqualTo("0 B of 1 GiB (0 %) verified");

    succeed(backupJob(), "");
    world.backupPass();
    assertThat(entry("data").progress()).isNull();
  }

  @Test
  @Tag("long")
  void aSlowBackupKeepsItsSnapshotAndIsFollowedByTheNewest() {
    claim("data", handle("7"), "yes");
    schedule(BACKUPS);
    run();
    String slow = entry("data").runningBackup();
    run();
    run();
    assertThat(snapshots()).containsExactly(slow, entry("data").lastSnapshot());
    assertThat(readiness().message()).contains("had not finished");

    fail(backupJob(), line(task("data"), 1, "no right to delete"));
    world.backupPass();
    assertThat(base()).as("a backup whose pruning has failed").isEqualTo(slow);
    assertThat(readiness().message()).contains("old backups were not deleted: no right to delete");
    assertThat(entry("data").runningBackup()).isEqualTo(entry("data").lastSnapshot());
  }

  @Test
  @Tag("long")
  void ruleS16TheExitOfAProxyIsNotTheResultOfABackup() {
    world.admission = World::injectProxy;
    useOlderImage();
    claim("data", handle("7"), "yes");
    schedule(BACKUPS);
    String failed =
        "{name: first, state: {terminated: {exitCode: 1, message: 'kurve: no bucket'}}}";
    String proxy = "{name: proxy, state: {terminated: {exitCode: %d}}}";

    for (List<String> containers :
        List.of(List.of(failed, proxy.formatted(0)), List.of(proxy.formatted(137), failed))) {
      run();
      end(backupJob(), false, "initContainerStatuses: " + containers);
      world.backupPass();

      assertThat(entry("data").lastSuccess()).isNull();
      assertThat(readiness().message()).endsWith("no bucket");
    }
  }

  @Test
  @Tag("long")
  void aScheduleThatSelectsNothingSaysSoUntilAPatternMatches() {
    world.create(claimText(tenant, "pretender", tenant + "-data", "yes"));
    schedule("keepSnapshots: 1");
    assertThat(readiness().reason()).isEqualTo(Reason.NotSelected);
    run();
    assertThat(readiness().holds()).isFalse();

    claim("data", handle("7"), "yes");
    assertThat(readinessWith("{'namespaces':['nowhere-*']}")).contains("selects no bound claim");
    assertThat(readinessWith("{'namespaces':['.*']}")).contains("can match no namespace");
    assertThat(readinessWith("{'namespaces':['" + world.name + "-*']}")).contains("first run");
    run();
    assertThat(readiness().message()).isEqualTo("1 of 1 claim is done");
  }

  @Test
  @Tag("long")
  void aBackupThatFailsItsVerificationDoesNotCountAndIsFollowedByAFullOne() {
    claim("data", handle("7"), "yes");
    schedule(
        "backups: {objectStore: main, encryptionKeySecret: key, verify: true, verifyInterval: 7d}");
    run();
    assertThat(commands("data").get(1))
        .startsWith("backup", "verify", entry("data").runningBackup())
        .contains(KEY_FILE);
    fail(backupJob(), line(task("data"), 1, "damaged"));
    world.backupPass();
    assertThat(readiness().message()).endsWith("failed its verification: damaged");
    assertThat(entry("data").lastSuccess()).isNull();
    assertThat(Objects.requireNonNull(entry("data").lastVerification()).passed()).isFalse();

    run();
    assertThat(commands("data")).hasSize(3);
    assertThat(commands("data").getFirst()).contains("--full");
    succeed(backupJob(), "");
    run();
    assertThat(readiness().holds()).isTrue();
    assertThat(commands("data")).as("within the interval").hasSize(2);
    assertThat(commands("data").getFirst()).doesNotContain("--full");

    finishBackup("data");
    world.later = Duration.ofDays(7);
    run();
    assertThat(commands("data")).hasSize(3);
    fail(backupJob(), "kurve: the bucket is full");
    world.backupPass();
    assertThat(Objects.requireNonNull(entry("data").lastVerification()).passed())
        .as("nothing was verified")
        .isTrue();
  }

  @Test
  @Tag("long")
  void aSharedClaimIsBackedUpAndExpiredAlsoAfterARollback() {
    world.engine.serve(3, "files", Optional.empty());
    claim("files", handle("fs:3"), "yes");
    schedule(BACKUPS);
    run();
    String first = entry("files").lastSnapshot();
    assertThat(arguments(backupJob())).startsWith("fs", "backup", "batch");
    assertThat(commands("files").getFirst())
        .startsWith("fs", "backup", "create", first)
        .contains("--label=kurve.io/claim=files", KEY_FILE);
    assertThat(commands("files").getLast()).startsWith("fs", "backup", "prune", "files");
    succeed(backupJob(), "");
    world.backupPass();

    world.engine.rollBack(3, 9);
    run();
    succeed(backupJob(), "");
    world.backupPass();

    assertThat(entry("files").state()).isEqualTo(ClaimState.Succeeded);
    assertThat(world.engine.fileSystemSnapshots)
        .singleElement()
        .matches(kept -> kept.fileSystem() == 9 && !kept.fullName().equals(first));
    world.mirrorRound();
    assertThat(
            world
                .admin
                .resources(KurveVolume.class)
                .withName("files")
                .require()
                .getStatus()
                .handle())
        .isEqualTo(handle("fs:3"));
  }

  @Test
  @Tag("long")
  void whatCannotBeBackedUpIsReported() {
    claim("data", handle("7"), "yes");

    claim("foreign", "00000000-0000-0000-0000-000000000009:7", "yes");
    world.create(claimText(tenant, "pretender", tenant + "-data", "yes"));
    schedule("keepSnapshots: 1");
    run();
    assertThat(schedule().getStatus().claims())
        .map(ClaimStatus::name)
        .containsExactly("data", "foreign");
    assertThat(entry("data").state()).isEqualTo(ClaimState.Succeeded);
    assertThat(entry("foreign").state()).isEqualTo(ClaimState.NotBackedUp);
    assertThat(readiness().reason()).isEqualTo(Reason.NotBackedUp);
    assertThat(readiness().message()).contains("not one of this KurveCluster");
    assertThat(events("foreign")).containsExactly("NotBackedUp");

    world.engine.poolIsFull = true;
    run();
    assertThat(readiness().message()).contains("was not taken: the pool is full");
    assertThat(snapshots()).containsExactly(base());
  }

  @Test
  @Tag("long")
  void theStatusNamesWhatHoldsUpTheSchedule() {
    claim("data", handle("7"), "yes");
    schedule("suspend: true, backups: {objectStore: main}");
    assertThat(readiness().reason()).isEqualTo(Reason.Suspended);
    assertThat(timer().getSpec().getSuspend()).isTrue();
    assertThat(readinessWith("{'suspend':false,'schedule':'at noon'}")).contains("at noon");
    assertThat(readinessWith("{'schedule':'@daily','backups':{'objectStore':'typo'}}"))
        .contains("no usable object store typo");
    assertThat(readinessWith("{'backups':{'objectStore':'main','encryptionKeySecret':'lost'}}"))
        .contains("no Secret lost");
    assertThat(readinessWith("{'backups':{'encryptionKeySecret':null}}")).contains("not run yet");

    world.engine.format = 1;
    Job timer = run();
    assertThat(readiness().message()).contains("spec.formatVersion");
    world.engine.format = 2;
    fail(timer, "kurve: etcd does not answer");
    world.backupPass();
    assertThat(snapshots()).hasSize(1);
    assertThat(readiness().message())
        .isEqualTo("the metadata was not copied: etcd does not answer");
  }

  @Test
  @Tag("long")
  void anExpiredSnapshotStaysUntilItsVolumeSnapshotAndContentAreGone() {
    defineSnapshots();
    claim("data", handle("7"), "yes");
    schedule("keepSnapshots: 1");
    run();
    List<GenericKubernetesResource> held =
        List.of(objects("VolumeSnapshot").getFirst(), objects("VolumeSnapshotContent").getFirst());
    held.forEach(object -> patch(object, "{'metadata':{'finalizers':['example.com/in-use']}}"));

    for (GenericKubernetesResource object : held) {
      run();
      assertThat(world.engine.snapshots).map(snapshot -> snapshot.id().value()).contains(1L);
      patch(object, "{'metadata':{'finalizers':null}}");
    }
    run();

    assertThat(world.engine.snapshots).map(snapshot -> snapshot.id().value()).containsExactly(4L);
  }

  @Test
  @Tag("long")
  void snapshotsAreVolumeSnapshotsThatExpireAndHoldUpTheDeletionOfTheCluster() {
    defineSnapshots();
    claim("data", handle("7"), "yes");
    schedule("keepSnapshots: 1");
    run();
    GenericKubernetesResource kept = objects("VolumeSnapshotContent").getFirst();
    assertThat(kept.<String>get("spec", "source", "snapshotHandle"))
        .isEqualTo(handle("snapshot:1"));
    patch(kept, "{'spec':{'deletionPolicy':'Retain'}}");
    run();
    run();
    assertThat(world.engine.snapshots)
        .map(snapshot -> snapshot.id().value())
        .containsExactly(1L, 3L);
    assertThat(objects("VolumeSnapshot"))
        .map(object -> object.getMetadata().getNamespace() + "/" + Owned.name(object))
        .isEqualTo(
            world.engine.snapshots.stream().map(one -> tenant + "/data-" + one.name()).toList());

    world.admin.resource(world.cluster()).delete();
    assertThat(world.reconciliation()).isFalse();
    assertThat(world.cluster().getStatus().message())
        .contains("2 VolumeSnapshotContents", Owned.name(kept));
    objects("VolumeSnapshot").forEach(object -> world.admin.resource(object).delete());
    assertThat(world.reconciliation())
        .as("released before the driver has deleted a snapshot")
        .isFalse();
    world.admin.resource(objects("VolumeSnapshotContent").getLast()).delete();
    world.settle();
    assertThat(world.owned().all(CronJob.class)).isEmpty();
    assertThat(jobs()).isEmpty();
  }

  @Test
  @Tag("long")
  void aPassDoesNothingWhileTheDefinitionsAreMissing() {
    withoutDefinition(
        "kurveschedules.kurve.io",
        () ->
            withoutDefinition(
                "kurverestores.kurve.io",
                () -> {
                  world.backupPass();
                  assertThat(world.reconciliation()).isTrue();
                }));
  }

  @Test
  @Tag("long")
  void aVolumeSnapshotThatWasNotSyncedGetsOneWarning() {
    defineSnapshots();
    claim("data", handle("7"), "yes");
    schedule("keepSnapshots: 1");
    run();
    GenericKubernetesResource content = objects("VolumeSnapshotContent").getFirst();
    String handle = content.get("spec", "source", "snapshotHandle");
    content.setAdditionalProperty("status", Map.of("snapshotHandle", handle));
    world.admin.resource(content).updateStatus();

    assertThat(eventsAfterSync("")).isEmpty();
    assertThat(eventsAfterSync("no answer")).containsExactly("SnapshotNotSynced");
    assertThat(eventsAfterSync("no answer")).as("after another pass").hasSize(1);
  }

  private List<String> eventsAfterSync(String problem) {
    world.engine.snapshots.replaceAll(one ->
        new Snapshot(
            one.id(),
            one.volume(),
            one.volumeName(),
            one.name(),
            one.sizeBytes(),
            one.logicalBlockBytes(),
            one.formatted(),
            Instant.now(),
            one.group(),
            Optional.of(new VolumeSync.Result(problem))));
    world.syncWarnings().reconcile();
    return events(Owned.name(objects("VolumeSnapshot").getFirst()));
  }

  @Test
  @Tag("long")
  void theRoundedRestoreSizeOfAnEarlierReleaseIsCorrectedAlsoAfterARefusal() {
    VolumeSnapshots snapshots = new VolumeSnapshots(world.admin);
    snapshots.correctRestoreSizes();
    defineSnapshots();
    claim("data", handle("7"), "yes");
    schedule("keepSnapshots: 1");
    run();
    snapshots.correctRestoreSizes();
    GenericKubernetesResource content = objects("VolumeSnapshotContent").getFirst();
    assertThat(content.getAdditionalProperties()).doesNotContainKey("status");
    content.setAdditionalProperty("status", Map.of("restoreSize", 112 << 20, "readyToUse", true));
    world.admin.resource(content).updateStatus();
    // This content is listed first, and its corrected size is below the definition's minimum.
    content.setMetadata(new ObjectMetaBuilder().withName("0-refused").build());
    GenericKubernetesResource refused = world.admin.resource(content).create();
    refused.setAdditionalProperty("status", Map.of("restoreSize", 32 << 20));
    world.admin.resource(refused).updateStatus();

    snapshots.correctRestoreSizes();
    snapshots.correctRestoreSizes();

    assertThat(objects("VolumeSnapshotContent").getFirst().getAdditionalProperties())
        .containsEntry("status", Map.of("restoreSize", 32 << 20));
    assertThat(objects("VolumeSnapshotContent").getLast().getAdditionalProperties())
        .containsEntry("status", Map.of("restoreSize", 100663297, "readyToUse", true));
    assertThat(objects("VolumeSnapshot").getFirst().getAdditionalProperties())
        .containsEntry("status", Map.of("restoreSize", "100663297"));
  }

  @AfterEach
  void removeSnapshotDefinitions() {
    for (String kind : SNAPSHOT_KINDS) {
      world
          .admin
          .apiextensions()
          .v1()
          .customResourceDefinitions()
          .withName(definitionOf(kind))
          .withTimeout(1, TimeUnit.MINUTES)
          .delete();
    }
  }

  private void defineSnapshots() {
    for (String kind : SNAPSHOT_KINDS) {
      world.create(
          "{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: %s, annotations: {api-approved.kubernetes.io: unapproved}}, spec: {group: snapshot.storage.k8s.io, scope: %s, names: {kind: %s, plural: %s}, versions: [{name: v1, served: true, storage: true, subresources: {status: {}}, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true, properties: {status: {type: object, x-kubernetes-preserve-unknown-fields: true, properties: {restoreSize: {%s}}}}}}}]}}"
              .formatted(
                  definitionOf(kind),
                  kind.endsWith("Content") ? "Cluster" : "Namespaced",
                  kind,
                  plural(kind),
                  kind.endsWith("Content") ? "type: integer, minimum: 33554432" : "type: string"));
      awaitEstablished(definitionOf(kind));
    }
  }

  private static String plural(String kind) {
    return kind.toLowerCase(Locale.ROOT) + "s";
  }

  private static String definitionOf(String kind) {
    return plural(kind) + ".snapshot.storage.k8s.io";
  }

  private List<GenericKubernetesResource> objects(String kind) {
    return world
        .admin
        .genericKubernetesResources("snapshot.storage.k8s.io/v1", kind)
        .inAnyNamespace()
        .list()
        .getItems();
  }

  private void claimOfPod(String name, String handle, boolean isController) {
    claim(name, handle, "yes");
    patch(
        claim(name),
        "{'metadata':{'ownerReferences':[{'apiVersion':'v1','kind':'Pod','name':'web','uid':'1','controller':%s}]}}"
            .formatted(isController));
  }

  /** The backup fails in its batch, if it has one, and then in its own Job. */
  private void failBackup(String claim, String error) {
    if (isBatch(jobOf(claim))) {
      print(jobOf(claim), line(task(claim), 0, error));
      world.backupPass();
    }
    fail(jobOf(claim), line(task(claim), 0, error));
  }

  private String readinessWith(String spec) {
    patch(schedule(), "{'spec':" + spec + "}");
    world.backupPass();
    return readiness().message();
  }

  private List<String> snapshots() {
    return world.engine.snapshots.stream().map(Snapshot::fullName).toList();
  }
}
