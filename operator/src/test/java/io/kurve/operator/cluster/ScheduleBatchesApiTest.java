package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.batch.v1.JobStatus;
import io.kurve.core.id.VolumeId;
import io.kurve.operator.api.KurveSchedule.ClaimState;
import io.kurve.operator.kubernetes.Owned;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The Job that makes a run's small backups (ADR 225). */
class ScheduleBatchesApiTest extends ScheduleFixture {
  @Test
  @Tag("long")
  void anOlderImageRunsEachCommandInAContainerOfItsOwn() {
    useOlderImage();
    claim("data", handle("7"), "yes");
    schedule(BACKUPS);
    run();
    assertThat(podOf(backupJob()).getInitContainers().getFirst().getEnv())
        .contains(new EnvVar("KURVE_WARNINGS_FILE", "/dev/termination-log", null));

    end(
        backupJob(),
        true,
        "initContainerStatuses: [{name: first, state: {terminated: {exitCode: 0, message: versioned}}}]");
    world.backupPass();

    assertThat(events("data")).contains("BackedUp", "BackupWarning");
    assertThat(world.admin.v1().events().inAnyNamespace().list().getItems())
        .filteredOn(event -> "KurveSchedule".equals(event.getInvolvedObject().getKind()))
        .map(Event::getMessage)
        .contains("claim " + tenant + "/data: versioned");

    run();
    assertThat(steps().getFirst()).startsWith("backup", "create").doesNotContain("--small");
    assertThat(arguments(backupJob())).startsWith("backup", "prune").endsWith("--keep=3");
    end(
        backupJob(),
        false,
        "initContainerStatuses: [{name: first, state: {terminated: {exitCode: 0}}}], containerStatuses: "
            + ended(1, "kurve: no right to delete"));
    world.backupPass();
    assertThat(base()).isEqualTo(entry("data").lastSnapshot());
    assertThat(readiness().message()).contains("old backups were not deleted: no right to delete");
  }

  @Test
  @Tag("long")
  void oneJobBacksUpTenClaimsAlthoughTheOperatorDiesAtEveryWrite() {
    List<String> names = backUpOnce(10);
    world.dying = true;
    run();

    assertThat(backupJobs()).hasSize(1);
    Job batch = backupJobs().getFirst();
    assertThat(tasks(batch))
        .hasSize(10)
        .allSatisfy(task -> assertThat(task.commands().getFirst()).contains("--small", KEY_FILE));
    assertThat(batch.getSpec().getBackoffLimit()).isZero();
    assertThat(batch.getSpec().getPodFailurePolicy()).isNull();
    world.podLog = tasks(batch).stream().map(this::success).collect(Collectors.joining());
    succeed(batch, "");
    world.backupPass();

    assertThat(names).allMatch(this::isBackedUp);
    assertThat(backupJobs()).isEmpty();
  }

  @Test
  @Tag("long")
  void aClaimThatFailsOrStallsInABatchCostsNoOtherClaimItsBackup() {
    backUpOnce(3);
    run();
    Job stalled = backupJobs().getFirst();
    runPod(stalled, "phase: Running");
    world.podLog = success(task("c0"), "versioned") + line(task("c1"), 0, "too large");
    world.backupPass();
    assertThat(isBackedUp("c0")).isTrue();
    assertThat(events("c0")).contains("BackupWarning");
    assertThat(backupJob().getMetadata().getAnnotations()).containsValue(tenant + "/c1");
    assertThat(commands("c1").getFirst()).doesNotContain("--small");
    finishBackup("c1");

    run();
    assertThat(backupJobs()).map(job -> tasks(job).size()).containsExactlyInAnyOrder(3, 2);

    fail(stalled, "");
    world.backupPass();
    assertThat(backupJob().getMetadata().getAnnotations()).containsValue(tenant + "/c2");
    assertThat(backupJobs()).map(Owned::name).doesNotContain(Owned.name(stalled));
  }

  @Test
  @Tag("long")
  void aClaimThatIsDeletedDuringItsBatchStillGetsItsLastBackup() {
    backUpOnce(1);
    run();
    List<List<String>> tried = commands("c0");
    var claim = world.admin.persistentVolumeClaims().inNamespace(tenant).withName("c0");
    patch(claim.get(), "{'metadata':{'finalizers':null}}");
    claim.delete();

    print(jobOf("c0"), line(task("c0"), 0, "too large"));
    world.backupPass();

    assertThat(isBatch(backupJob())).isFalse();
    assertThat(tasks(backupJob()).getFirst().commands())
        .containsExactly(
            tried.getFirst().stream().filter(word -> !word.equals("--small")).toList(),
            tried.getLast());
  }

  @Test
  @Tag("long")
  void aBatchWhoseLogIsLostIsRepeatedByFourJobsAtATime() {
    List<String> names = backUpOnce(5);
    run();
    succeed(backupJobs().getFirst(), "");
    world.backupPass();
    assertThat(backupJobs()).as("while the log may yet be read").hasSize(1);

    world.later = Duration.ofMinutes(1);
    world.backupPass();
    assertThat(names).noneMatch(this::isBackedUp);
    assertThat(backupJobs()).filteredOn(job -> !isBatch(job)).hasSize(4);

    names.forEach(this::finishBackup);
    assertThat(names).allMatch(this::isBackedUp);
    assertThat(backupJobs()).isEmpty();
  }

  @Test
  @Tag("long")
  void aBatchOnADeadNodeIsGivenUpAlthoughItsJobNeverEnds() {
    List<String> names = backUpOnce(2);
    run();
    Job batch = backupJobs().getFirst();
    runPod(batch, "phase: Running");
    batch.setStatus(
        parse(
            "startTime: '%1$s', conditions: [{type: FailureTarget, status: 'True', lastTransitionTime: '%1$s'}]"
                .formatted(Instant.now().truncatedTo(ChronoUnit.SECONDS)),
            JobStatus.class));
    world.admin.resource(batch).updateStatus();
    world.backupPass();
    assertThat(backupJobs()).as("while a live node would end the pod").hasSize(1);

    world.later = Duration.ofMinutes(2);
    world.backupPass();
    assertThat(backupJobs()).hasSize(2).noneMatch(SchedulesApiTest::isBatch);
    names.forEach(this::finishBackup);
    assertThat(names).allMatch(this::isBackedUp);
  }

  @Test
  @Tag("long")
  void aBatchWaitsForTheSnapshotsOfItsRun() {
    backUpOnce(2);
    world.engine.slowSyncs = Set.of(new VolumeId(11));
    run();
    assertThat(backupJobs()).isEmpty();

    world.engine.slowSyncs = Set.of();
    world.backupPass();
    world.backupPass();
    assertThat(backupJobs()).map(job -> tasks(job).size()).containsExactly(2);
  }

  /** Returns the names of the new claims. */
  private List<String> backUpOnce(int claims) {
    List<String> names = IntStream.range(0, claims).mapToObj(number -> "c" + number).toList();
    names.forEach(name -> claim(name, handle(String.valueOf(10 + names.indexOf(name))), "yes"));
    schedule(BACKUPS);
    run();
    assertThat(backupJobs()).hasSize(Math.min(4, claims)).noneMatch(SchedulesApiTest::isBatch);
    names.forEach(this::finishBackup);
    return names;
  }

  private boolean isBackedUp(String claim) {
    return entry(claim).state() == ClaimState.Succeeded;
  }

  /** The commands that an older image's Job runs before it prunes. */
  private List<List<String>> steps() {
    return podOf(backupJob()).getInitContainers().stream().map(step -> step.getArgs()).toList();
  }
}
