package io.kurve.operator.backup;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.StorageHandle;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.core.security.MasterKeyName;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.api.KurveRestore.Phase;
import io.kurve.operator.api.Reason;
import io.kurve.operator.cluster.ClusterAccess;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.JobManifests.Command;
import io.kurve.operator.reconcile.OperatorContext;
import java.util.List;
import java.util.Optional;

/**
 * Takes one restore one step further.
 *
 * <pre>
 *   a Job finds the backup ─> a Pending claim ─> a Job fills the volume ─> PersistentVolume ─> Bound
 * </pre>
 *
 * The claim comes before the data, so that the namespace's quota applies. The chosen backup is read
 * only from the Jobs, which tenants can't change.
 */
final class RestoreStep {
  private static final int MAX_REFUSALS = 3;
  private static final String BACKUP = "kurve.io/backup";

  /** What the status is to say. */
  record Outcome(Phase phase, Finding finding, Optional<String> progress) {
    Outcome(Phase phase, Finding finding) {
      this(phase, finding, Optional.empty());
    }

    static Outcome advancing(String activity, String progress) {
      return new Outcome(
          Phase.Restoring,
          Finding.not(Reason.Restoring, activity + ": " + progress),
          Optional.of(progress));
    }

    static Outcome waiting(String message) {
      return new Outcome(Phase.Waiting, Finding.not(Reason.RestoreWaits, message));
    }

    static Outcome restoring(String message) {
      return new Outcome(Phase.Restoring, Finding.not(Reason.Restoring, message));
    }

    static Outcome failed(String message) {
      return new Outcome(Phase.Failed, Finding.not(Reason.RestoreFailed, message));
    }
  }

  private final OperatorContext context;
  private final KubernetesClient client;
  private final KurveRestore restore;
  private final ClusterAccess cluster;
  private final RestoreTarget target;
  private final Jobs jobs;
  private Optional<FoundBackup> chosen = Optional.empty();

  RestoreStep(OperatorContext context, KurveRestore restore, ClusterAccess cluster, Jobs jobs) {
    this.context = context;
    this.client = context.client();
    this.restore = restore;
    this.cluster = cluster;
    this.target = RestoreTarget.of(restore);
    this.jobs = jobs;
  }

  /** The backup, if this step has seen it. */
  Optional<FoundBackup> chosen() {
    return chosen;
  }

  Outcome take() {
    try {
      if (target.hasPersistentVolume(client)) {
        return binding();
      }
      return cluster
          .owned()
          .named(Job.class, target.volume())
          .map(this::followCopy)
          .orElseGet(this::find);
    } catch (KurveException e) {
      return Outcome.waiting(e.oneLine());
    } catch (KubernetesClientException e) {
      return Outcome.waiting("Kubernetes refused a request: " + Refusals.textOf(e));
    }
  }

  private Outcome find() {
    String namespace = restore.getMetadata().getNamespace();
    String store = restore.getSpec().objectStore();
    if (!namespace.equals(context.namespace())
        && cluster
            .objectStoreSpec(store)
            .filter(spec -> !new NamespacePatterns(spec.restoreNamespaces()).matches(namespace))
            .isPresent()) {
      return Outcome.failed(
          "namespace %s may not restore from object store %s — ask an administrator to add it to the store's restoreNamespaces, and create a new restore"
              .formatted(namespace, store));
    }
    BackupSearch search = new BackupSearch(client, restore);
    String name = target.volume() + "-find";
    String looking = "looking for the backup";
    Optional<Job> job = cluster.owned().named(Job.class, name);
    if (job.isEmpty()) {
      return start(target.mark(search.job(cluster, commands()), name), looking);
    }
    if (!Jobs.hasSucceeded(job.get())) {
      return unfinished(job.get(), looking);
    }
    Optional<List<FoundBackup>> found = search.results(jobs, job.get());
    if (found.isEmpty()) {
      cluster.owned().delete(job.get());
      return Outcome.restoring(looking);
    }
    chosen = found.get().stream().findFirst();
    return chosen.map(this::startCopy).orElseGet(() -> Outcome.failed(search.nothingFound()));
  }

  private Outcome startCopy(FoundBackup backup) {
    // First, because the user may be told below to delete the live claim.
    Optional<String> obstacle =
        backup
            .obstacle(restore.getSpec().encryptionKeySecret())
            .or(() -> RestoredClaim.givenSize(restore).flatMap(backup::sizeObstacle));
    if (obstacle.isPresent()) {
      return Outcome.failed(obstacle.get());
    }
    // A new cluster has its object stores before its disks, and a Job that fails ends the restore.
    if (!cluster.isReady()) {
      return Outcome.waiting(
          "KurveCluster "
              + restore.getSpec().cluster()
              + " is not ready — see `kubectl get kurveclusters`");
    }
    RestoredClaim wanted = new RestoredClaim(client, restore, backup);
    cluster.requirePool(wanted.pool());
    Command command =
        commands()
            .restore(
                backup,
                target.volume(),
                wanted.pool(),
                wanted.objectStore().map(cluster::fileSystemStore));
    Optional<MasterKeyName> masterKey = wanted.masterKey();
    Optional<String> mismatch = backup.encryptionObstacle(masterKey.isPresent(), allowsPlaintext());
    if (mismatch.isPresent()) {
      return Outcome.failed(mismatch.get());
    }
    if (masterKey.isPresent()) {
      cluster.requireMasterKey(masterKey.get());
      command = command.with("--master-key=" + masterKey.get());
    } else if (backup.hadMasterKey()) {
      command = command.with("--allow-plaintext");
    }
    if (wanted.earlyReplies()) {
      command = command.with("--early-replies");
    }
    ObjectNode job = target.mark(cluster.jobs().resumable(command), target.volume());
    job.withObject("/metadata/annotations")
        .put(BACKUP, client.getKubernetesSerialization().asJson(backup));
    Optional<PersistentVolumeClaim> claim = target.findClaim(client);
    if (claim.isEmpty()) {
      if (client.namespaces().withName(target.namespace()).get() == null) {
        return Outcome.waiting("there is no namespace " + target.namespace() + " — create it");
      }
      wanted.createClaim();
    } else if (!wanted.isMetBy(claim.get())) {
      return Outcome.waiting(
          "claim "
              + target.title()
              + " exists, and is never overwritten — delete it, or create a new restore with target.claim");
    }
    return start(job, copying(backup));
  }

  private boolean allowsPlaintext() {
    return Optional.ofNullable(restore.getSpec().target())
        .map(KurveRestore.Target::allowPlaintext)
        .orElse(false);
  }

  private Outcome followCopy(Job job) {
    FoundBackup backup =
        client
            .getKubernetesSerialization()
            .unmarshal(job.getMetadata().getAnnotations().get(BACKUP), FoundBackup.class);
    chosen = Optional.of(backup);
    Optional<PersistentVolumeClaim> claim = target.findClaim(client).filter(target::owns);
    if (claim.isEmpty()) {
      return claimLost();
    }
    RestoredClaim wanted = new RestoredClaim(client, restore, backup);
    if (!wanted.isMetBy(claim.get())) {
      return claimLost();
    }
    wanted.releaseFields(claim.get());
    // The Job's further attempts are for interruptions, and not for a wrong key or damage.
    if (!Jobs.hasEnded(job) && jobs.refusals(job) < MAX_REFUSALS) {
      return jobs.progress(job)
          .map(progress -> Outcome.advancing(copying(backup), progress))
          .orElseGet(() -> unfinished(job, copying(backup)));
    }
    // Also after a failure: a pod that is lost after its success is retried, and finds the name
    // taken.
    Optional<StorageHandle> volume = restored(backup.kind(), wanted);
    if (volume.isEmpty()) {
      return Outcome.failed(
          Jobs.hasSucceeded(job)
              ? "volume " + target.volume() + " was deleted — create a new restore"
              : jobs.failure(job));
    }
    // After the copy, which the limits would slow down.
    if (volume.get() instanceof VolumeHandle block && !wanted.limits().isEmpty()) {
      Volume _ = Stages.await(cluster.engine().volumes().limit(block.volume(), wanted.limits()));
    }
    wanted.createVolume(volume.get(), claim.get());
    return binding();
  }

  private Optional<StorageHandle> restored(BackupKind kind, RestoredClaim wanted) {
    if (kind.isShared()) {
      return Stages.await(cluster.engine().fileSystems().listFileSystems()).stream()
          .filter(found -> target.owns(found) && found.state() == SharedFileSystem.State.READY)
          .findFirst()
          .map(wanted::checked)
          .map(found -> new FileSystemHandle(cluster.id(), found.firstId()));
    }
    return Stages.await(cluster.engine().volumes().list()).stream()
        .map(VolumeUse::volume)
        .filter(target::isComplete)
        .findFirst()
        .map(found -> new VolumeHandle(cluster.id(), found.id()));
  }

  private Outcome binding() {
    return target
        .findClaim(client)
        .filter(target::owns)
        .map(claim ->
            "Bound".equals(claim.getStatus().getPhase())
                ? new Outcome(
                    Phase.Completed,
                    Finding.good(
                        "claim "
                            + target.title()
                            + " is restored and bound"
                            + ClaimManifest.remarkOn(claim)))
                : Outcome.restoring("waiting for Kubernetes to bind claim " + target.title()))
        .orElseGet(this::claimLost);
  }

  private Outcome claimLost() {
    return Outcome.failed(
        "claim " + target.title() + " was deleted during the restore — create a new restore");
  }

  private Outcome start(ObjectNode job, String activity) {
    Optional<String> wait = RestoreSlots.read(context).obstacle(target.namespace());
    if (wait.isPresent()) {
      return Outcome.restoring(wait.get());
    }
    cluster.owned().apply(Job.class, job);
    return Outcome.restoring(activity);
  }

  private Outcome unfinished(Job job, String activity) {
    return Jobs.hasEnded(job)
        ? Outcome.failed(jobs.failure(job))
        : Outcome.restoring(activity + jobs.delay(job).map(cause -> "; " + cause).orElse(""));
  }

  private String copying(FoundBackup backup) {
    return "restoring backup " + backup.name() + " into claim " + target.title();
  }

  private Commands commands() {
    String store = restore.getSpec().objectStore();
    return Commands.of(
        cluster,
        Boolean.TRUE.equals(restore.getSpec().source().recoveryPoint())
            ? cluster.fileSystemStore(store)
            : cluster.backupStore(store),
        restore.getSpec().encryptionKeySecret());
  }
}
