package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.batch.v1.CronJob;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.kurve.core.metadata.BatchTask;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveSchedule;
import io.kurve.operator.api.KurveSchedule.ClaimStatus;
import io.kurve.operator.kubernetes.Owned;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** A schedule, its claims, and the steps of a run. */
abstract class ScheduleFixture extends BackupFixture {
  static final String BACKUPS =
      "backups: {objectStore: main, encryptionKeySecret: key, keep: 3}, keepSnapshots: 1";

  PersistentVolumeClaim claim(String name) {
    return world.admin.persistentVolumeClaims().inNamespace(tenant).withName(name).require();
  }

  void claim(String name, String handle, String label) {
    claim(tenant, name, handle, label);
  }

  void claim(String namespace, String name, String handle, String label) {
    String volume = namespace + "-" + name;
    world.create(claimText(namespace, name, volume, label));
    String uid =
        world
            .admin
            .persistentVolumeClaims()
            .inNamespace(namespace)
            .withName(name)
            .require()
            .getMetadata()
            .getUid();
    world.create(
        "{apiVersion: v1, kind: PersistentVolume, metadata: {name: %s}, spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, claimRef: {namespace: %s, name: %s, uid: %s}, csi: {driver: csi.kurve.io, volumeHandle: '%s'}}}"
            .formatted(volume, namespace, name, uid, handle));
  }

  String claimText(String namespace, String name, String volume, String label) {
    return "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: %s, namespace: %s, labels: {backup: '%s'}}, spec: {volumeName: %s, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}"
        .formatted(name, namespace, label, volume);
  }

  void schedule(String more) {
    world.create(
        "{apiVersion: kurve.io/v1alpha1, kind: KurveSchedule, metadata: {name: %1$s}, spec: {cluster: %1$s, schedule: '0 2 * * *', namespaces: [%2$s], claimSelector: {backup: 'yes'}, %3$s}}"
            .formatted(world.name, tenant, more));
    world.backupPass();
  }

  KurveSchedule schedule() {
    return world.admin.resources(KurveSchedule.class).withName(world.name).require();
  }

  CronJob timer() {
    return world.owned().all(CronJob.class).getFirst();
  }

  /**
   * Creates a Job as the CronJob would. Runs are told apart by the second, so it may take several.
   */
  Job run() {
    String lastRun = schedule().getStatus().lastRun();
    CronJob timer = timer();
    Job job = new Job();
    job.setMetadata(timer.getSpec().getJobTemplate().getMetadata());
    job.getMetadata().setGenerateName("run-");
    job.getMetadata().setNamespace(world.name);
    job.setSpec(timer.getSpec().getJobTemplate().getSpec());
    Job created = world.admin.resource(job).create();
    while (created.getMetadata().getCreationTimestamp().equals(lastRun)) {
      world.admin.resource(created).delete();
      created = world.admin.resource(job).create();
    }
    world.backupPass();
    world.backupPass();
    return created;
  }

  Job backupJob() {
    List<Job> found = jobs().stream().filter(job -> Owned.name(job).startsWith("backup-")).toList();
    assertThat(found).hasSize(1);
    return found.getFirst();
  }

  List<Job> backupJobs() {
    return jobs().stream().filter(job -> Owned.name(job).startsWith("backup")).toList();
  }

  static boolean isBatch(Job job) {
    return arguments(job).contains("--small");
  }

  Stream<BatchTask> tasksOf(Job job, String claim) {
    return tasks(job).stream()
        .filter(task -> task.commands().getFirst().contains("--label=kurve.io/claim=" + claim));
  }

  /** The claim's own Job, or else its batch. */
  Job jobOf(String claim) {
    return backupJobs().stream()
        .filter(job -> tasksOf(job, claim).findAny().isPresent())
        .min(Comparator.comparing(SchedulesApiTest::isBatch))
        .orElseThrow();
  }

  BatchTask task(String claim) {
    return tasksOf(jobOf(claim), claim).findFirst().orElseThrow();
  }

  List<List<String>> commands(String claim) {
    return task(claim).commands();
  }

  void print(Job batch, String line) {
    world.podLog += line;
    runPod(batch, "phase: Running");
  }

  void finishBackup(String claim) {
    Job job = jobOf(claim);
    if (isBatch(job)) {
      print(job, success(task(claim)));
    } else {
      succeed(job, success(task(claim)));
    }
    world.backupPass();
    world.backupPass();
  }

  ClaimStatus entry(String claim) {
    return schedule().getStatus().claims().stream()
        .filter(one -> one.name().equals(claim))
        .findFirst()
        .orElseThrow();
  }

  String base() {
    return Objects.requireNonNull(entry("data").lastSuccess()).snapshot();
  }

  Condition readiness() {
    return schedule().getStatus().conditions().getFirst();
  }

  List<String> events(String claim) {
    return world
        .admin
        .v1()
        .events()
        .inNamespace(tenant)
        .withField("involvedObject.name", claim)
        .list()
        .getItems()
        .stream()
        .map(Event::getReason)
        .toList();
  }
}
