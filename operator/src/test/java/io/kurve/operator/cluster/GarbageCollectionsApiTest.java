package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.kurve.operator.api.KurveSchedule;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The daily Job of an object store. */
@Tag("long")
class GarbageCollectionsApiTest extends BackupFixture {
  private KurveSchedule schedule(String suffix) {
    return world.admin.resources(KurveSchedule.class).withName(world.name + suffix).require();
  }

  private void createSchedule(String suffix) {
    world.create(
        "{apiVersion: kurve.io/v1alpha1, kind: KurveSchedule, metadata: {name: %s}, spec: {cluster: %s, schedule: '0 2 * * *', claimSelector: {}, namespaces: [%s], backups: {objectStore: main, keep: 3}}}"
            .formatted(world.name + suffix, world.name, tenant));
    world.backupPass();
  }

  /** The metadata has always just been copied, as it is at a standby site too. */
  private void recordBackup(String suffix, Duration age) {
    Instant now = world.context.clock().instant();
    KurveSchedule schedule = schedule(suffix);
    schedule.setStatus(
        world
            .admin
            .getKubernetesSerialization()
            .unmarshal(
                "claims: [{namespace: %s, name: db, state: Succeeded, lastSuccess: {time: '%s', snapshot: db@1}}]\nlastMetadataCopy: '%s'\nconditions: []"
                    .formatted(tenant, now.minus(age), now),
                KurveSchedule.Status.class));
    world.admin.resource(schedule).updateStatus();
  }

  private List<Job> collections() {
    world.backupPass();
    return jobs().stream().filter(job -> arguments(job).contains("collect")).toList();
  }

  @Test
  void theSchedulesOfAStoreShareOneJobWhoseFailureIsReported() {
    for (String suffix : List.of("-a", "-b")) {
      createSchedule(suffix);
      recordBackup(suffix, Duration.ZERO);
    }
    assertThat(collections()).as("on the first day").isEmpty();
    world.later = Duration.ofHours(25);
    List.of("-a", "-b").forEach(suffix -> recordBackup(suffix, Duration.ZERO));

    assertThat(collections()).hasSize(1);
    Job job = collections().getFirst();
    assertThat(arguments(job)).startsWith("backup", "collect").anyMatch(one -> one.startsWith(S3));
    assertThat(job.getSpec().getTtlSecondsAfterFinished()).isEqualTo(24 * 3600);

    fail(job, "kurve: the bucket is down");
    world.backupPass();
    assertThat(collections())
        .map(one -> one.getMetadata().getUid())
        .containsExactly(job.getMetadata().getUid());
    assertThat(world.admin.v1().events().inAnyNamespace().list().getItems())
        .filteredOn(event -> (world.name + "-a").equals(event.getInvolvedObject().getName()))
        .filteredOn(event -> event.getReason().equals("RetentionFailed"))
        .map(Event::getMessage)
        .singleElement()
        .asString()
        .contains("object store main", "the bucket is down");
  }

  @Test
  void aStoreIsCollectedOnlyByAScheduleThatBacksUpToItWithTheNewImage() {
    world.later = Duration.ofHours(25);
    world.create(
        "{apiVersion: kurve.io/v1alpha1, kind: KurveRestore, metadata: {name: site, namespace: %1$s}, spec: {cluster: %1$s, objectStore: main, source: {namespaces: ['*']}, standby: {}}}"
            .formatted(world.name));
    assertThat(collections()).as("for a standby").isEmpty();
    createSchedule("");
    assertThat(collections()).as("before the first backup").isEmpty();
    recordBackup("", Duration.ofHours(25));
    assertThat(collections()).as("after a failover to another site").isEmpty();

    patch(schedule(""), "{'spec':{'suspend':true}}");
    recordBackup("", Duration.ofHours(23));
    assertThat(collections()).as("while suspended").isEmpty();

    patch(schedule(""), "{'spec':{'suspend':false}}");
    patch(world.cluster(), "{'spec':{'image':'kurve:older'}}");
    assertThat(collections()).as("with an older image").isEmpty();

    patch(world.cluster(), "{'spec':{'image':null}}");
    assertThat(collections()).hasSize(1);
  }
}
