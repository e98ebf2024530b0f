package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.kurve.core.metadata.BatchTask;
import io.kurve.core.metadata.StandbyPoint;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.api.KurveRestore.Phase;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** The searches and the children of a restore of namespaces. */
abstract class NamespaceRestoreFixture extends RestoreFixture {
  String searchLog = "";

  String batchLog = "";

  static Instant time(int run) {
    return Instant.parse("2020-01-01T00:00:00.250Z").plusSeconds(run);
  }

  /** Ends the search with a group of the claims "data" and "wal". */
  void findGroup(int run) {
    find("", member("data", run, 2), member("wal", run, 2));
  }

  /** The claim "files" is shared. */
  String member(String claim, int run, int groupSize) {
    boolean isShared = claim.equals("files");
    return "{'namespace':'%s','name':'%s','state':'restorable','shared_file_system':%b,'backup':{'id':'%2$s%4$d','name':'%2$s@%4$d','state':'complete','taken':'%5$s','size_bytes':2147483648,'file_system':'ext4','labels':{'kurve.io/group-size':'%6$d','kurve.io/storage-class':'%7$s'}}}"
        .formatted(
            tenant,
            claim,
            isShared,
            run,
            time(run),
            groupSize,
            world.name + (isShared ? "-shared" : ""));
  }

  /** Ends every search that runs. */
  void find(String missing, String... claims) {
    searchLog =
        "{'claims':[%s],'warnings':[],'missing':[%s]}\n"
            .formatted(String.join(",", claims), missing)
            .replace('\'', '"');
    world.podLog = searchLog + batchLog;
    jobs().stream()
        .filter(
            job -> arguments(job).contains("claims") && job.getStatus().getConditions().isEmpty())
        .forEach(job -> succeed(job, ""));
    passes();
  }

  void passes() {
    for (int pass = 0; pass < 3; pass++) {
      world.backupPass();
    }
  }

  Optional<BatchTask> taskOf(Job job, String backup) {
    return tasks(job).stream()
        .filter(task -> task.commands().getFirst().contains(backup))
        .findFirst();
  }

  /** The backup's own Job, or else its batch. */
  Job copyOf(String backup) {
    return jobs().stream()
        .filter(job -> arguments(job).contains(backup))
        .findFirst()
        .or(() -> batches().stream().filter(job -> taskOf(job, backup).isPresent()).findFirst())
        .orElseThrow();
  }

  List<Job> batches() {
    return jobs().stream().filter(job -> !tasks(job).isEmpty()).toList();
  }

  void apply(String claim, int run) {
    Job job = copyOf(claim + "@" + run);
    Optional<BatchTask> task = taskOf(job, claim + "@" + run);
    List<String> command = task.map(one -> one.commands().getFirst()).orElse(arguments(job));
    String volume = "standby-" + command.get(3) + "-0123";
    if (!world.engine.volumes.containsKey(volume)) {
      addVolume(volume);
    }
    world.engine.snapshot(
        Objects.requireNonNull(world.engine.volumes.get(volume)).volume().id(),
        StandbyPoint.name(time(run), "0".repeat(6), StandbyPoint.UNKNOWN_CREATION, "0".repeat(32)));
    batchLog += task.map(this::success).orElse("");
    world.podLog = searchLog + batchLog;
    if (tasks(job).stream().allMatch(one -> batchLog.contains(one.id()))) {
      succeed(job, "");
    } else {
      runPod(job, "phase: Running");
    }
    passes();
  }

  String readyMessage(Phase expected) {
    KurveRestore.Status status = restore(world.name).getStatus();
    assertThat(status.phase()).as(status.toString()).isEqualTo(expected);
    return status.conditions().getLast().message();
  }
}
