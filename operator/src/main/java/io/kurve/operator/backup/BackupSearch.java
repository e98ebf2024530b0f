package io.kurve.operator.backup;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.cluster.ClusterAccess;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.kubernetes.JobManifests;
import io.kurve.operator.kubernetes.JobManifests.Command;
import io.kurve.operator.rollout.Formats;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The Job that chooses what a restore restores. A claim's name may have belonged to a block volume
 * and later to a shared file system, so the Job lists both kinds of backup, and the newer one wins.
 */
record BackupSearch(KubernetesClient client, KurveRestore restore) {

  /**
   * @param volume the restore's volume, whose copy takes over the lease on the chosen backup
   * @throws KurveException if the MDS does not answer
   */
  ObjectNode job(ClusterAccess cluster, Commands commands, String volume) {
    return leasing(queries(cluster, commands), cluster, volume);
  }

  /** Finds the chosen backup again, and so renews its lease. */
  ObjectNode renewal(ClusterAccess cluster, Commands commands, String volume, FoundBackup chosen) {
    Command find =
        commands.find(
            chosen.kind(),
            sourceNamespace(restore),
            restore.getSpec().source().onlyClaim(),
            Optional.of(chosen.taken()));
    ObjectNode job = leasing(cluster.jobs().query(find), cluster, volume);
    SearchDeadline.set(job);
    return job;
  }

  /** Not an option, which a cluster's older image would refuse. */
  private static ObjectNode leasing(ObjectNode job, ClusterAccess cluster, String volume) {
    JobManifests.addVariable(job, "KURVE_LEASE_FOR", cluster.id() + "/" + volume);
    return job;
  }

  private ObjectNode queries(ClusterAccess cluster, Commands commands) {
    KurveRestore.Source source = restore.getSpec().source();
    Optional<String> asOf = Optional.ofNullable(source.asOf());
    String namespace = sourceNamespace(restore);
    Command main = commands.find(mainKind(), namespace, source.onlyClaim(), asOf);
    if (mainKind() == BackupKind.RECOVERY_POINT) {
      return cluster.jobs().query(main);
    }
    Answer<Integer> format = Formats.ask(cluster.engine());
    // The image of a cluster with an older format may not know the second command.
    return format.value().orElseThrow(() -> format.failure().orElseThrow())
            < ClusterFormat.WITH_FILE_SYSTEM_SNAPSHOTS
        ? cluster.jobs().query(main)
        : cluster
            .jobs()
            .queries(
                commands.find(BackupKind.FILE_SYSTEM, namespace, source.onlyClaim(), asOf), main);
  }

  /** Best first. Empty if the Job's pod is gone. */
  Optional<List<FoundBackup>> results(Jobs jobs, Job job) {

    return jobs.result(job)
        .map(result ->
            Stream.concat(
                    listed(mainKind(), result.last()),
                    result.first().stream().flatMap(text -> listed(BackupKind.FILE_SYSTEM, text)))
                .sorted(
                    Comparator.comparing(FoundBackup::hasDamage)
                        .thenComparing(
                            backup -> Instant.parse(backup.taken()), Comparator.reverseOrder()))
                .toList());
  }

  String nothingFound() {
    KurveRestore.Source source = restore.getSpec().source();
    return "object store %s has no %s of claim %s/%s%s — check the names, and create a new restore"
        .formatted(
            restore.getSpec().objectStore(),
            mainKind() == BackupKind.RECOVERY_POINT ? "recovery point" : "backup",
            sourceNamespace(restore),
            source.onlyClaim(),
            source.asOf() == null ? "" : " as of " + source.asOf());
  }

  private BackupKind mainKind() {
    return Boolean.TRUE.equals(restore.getSpec().source().recoveryPoint())
        ? BackupKind.RECOVERY_POINT
        : BackupKind.VOLUME;
  }

  private Stream<FoundBackup> listed(BackupKind kind, String json) {
    return client
        .getKubernetesSerialization()
        .unmarshal(json, FoundBackup.Listing.class)
        .backups()
        .stream()
        .map(backup -> backup.as(kind));
  }

  static String sourceNamespace(KurveRestore restore) {
    return Objects.requireNonNullElse(
        restore.getSpec().source().namespace(), restore.getMetadata().getNamespace());
  }
}
