package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.batch.v1.JobStatus;
import io.kurve.core.metadata.Volume;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.api.KurveRestore.Phase;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The Job that applies a standby's small updates (ADR 225). */
@Tag("long")
class StandbyBatchesApiTest extends NamespaceRestoreFixture {
  /** Leaves the batch of the second group running. */
  private Job followUntilABatchRuns() {
    create(world.name, "source: {namespaces: ['*']}, standby: {}");
    findGroup(1);
    apply("data", 1);
    apply("wal", 1);
    findGroup(2);
    assertThat(batches()).hasSize(1);
    return batches().getFirst();
  }

  private Instant appliedTime() {
    return Instant.parse(restore(world.name).getStatus().taken());
  }

  @Test
  void ruleS10OneJobInOneSlotAppliesAGroupAndTheFirstJobsStay() {
    world.dying = true;
    Job batch = followUntilABatchRuns();
    assertThat(tasks(batch))
        .hasSize(2)
        .allSatisfy(
            task -> assertThat(task.commands().getFirst()).contains("--standby", "--small"));
    assertThat(batch.getMetadata().getLabels()).containsKey("kurve.io/standby-update");

    apply("data", 2);
    apply("wal", 2);
    world.podLog = searchLog;
    passes();

    assertThat(appliedTime()).isEqualTo(time(2));
    assertThat(readyMessage(Phase.Standby)).contains("2 of 2 claims are ready");
    assertThat(jobs())
        .filteredOn(job -> !arguments(job).contains("claims"))
        .map(job -> arguments(job).get(2))
        .containsExactlyInAnyOrder("data@1", "wal@1");
  }

  @Test
  void aClaimWithoutItsLineGetsAJobOfItsOwnOnlyOnceTheBatchIsDead() {
    Job batch = followUntilABatchRuns();
    apply("data", 2);
    assertThat(tasks(copyOf("wal@2"))).as("while the batch runs").isNotEmpty();

    fail(batch, "");
    passes();
    assertThat(batches()).isEmpty();
    assertThat(appliedTime()).isEqualTo(time(1));
    assertThat(jobs()).noneMatch(job -> arguments(job).contains("data@2"));
    assertThat(arguments(copyOf("wal@2"))).doesNotContain("--small");
    apply("wal", 2);
    assertThat(appliedTime()).isEqualTo(time(2));

    findGroup(3);
    assertThat(batches()).map(job -> tasks(job).size()).containsExactly(2);
  }

  @Test
  void aSuspendedBatchOnADeadNodeHoldsUpItsClaimsOnlyForAMinute() {
    runPod(followUntilABatchRuns(), "phase: Running");
    patch(batches().getFirst(), "{'spec':{'suspend':true}}");
    Job batch = batches().getFirst();
    batch.setStatus(
        parse(
            "conditions: [{type: Suspended, status: 'True', lastTransitionTime: '%s'}]"
                .formatted(Instant.now().truncatedTo(ChronoUnit.SECONDS)),
            JobStatus.class));
    world.admin.resource(batch).updateStatus();
    passes();
    assertThat(batches()).as("while a live node would end the pod").hasSize(1);

    world.later = world.later.plusMinutes(2);
    passes();

    assertThat(batches()).isEmpty();
    assertThat(arguments(copyOf("wal@2"))).doesNotContain("--small");
  }

  @Test
  void aDeletedStandbyLosesItsVolumesOnlyOnceItsBatchHasStopped() {
    Pod pod = runPod(followUntilABatchRuns(), "phase: Running");
    world.admin.resources(KurveRestore.class).inNamespace(world.name).delete();
    passes();
    assertThat(batches()).singleElement().matches(job -> job.getSpec().getSuspend());
    assertThat(copyOf("data@1")).as("the record of the volume").isNotNull();
    assertThat(world.engine.volumes.values())
        .hasSize(2)
        .allMatch(one -> one.volume().state() == Volume.State.ACTIVE);

    world.admin.resource(pod).withGracePeriod(0).delete();
    passes();
    assertThat(jobs()).allMatch(job -> arguments(job).contains("claims"));
  }

  @Test
  void anOlderImageAppliesEachBackupInAJobOfItsOwn() {
    useOlderImage();
    create(world.name, "source: {namespaces: ['*']}, standby: {}");
    for (int run = 1; run <= 2; run++) {
      findGroup(run);
      assertThat(batches()).isEmpty();
      apply("data", run);
      apply("wal", run);
    }

    assertThat(appliedTime()).isEqualTo(time(2));
    assertThat(copyOf("wal@2").getMetadata().getLabels()).containsKey("kurve.io/standby-update");
  }
}
