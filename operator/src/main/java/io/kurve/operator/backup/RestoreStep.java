package io.kurve.operator.backup;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.Namespace;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.NamespacePatterns;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.StorageHandle;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.core.object.Bucket;
import io.kurve.core.security.MasterKeyName;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.api.KurveRestore.Phase;
import io.kurve.operator.api.Reason;
import io.kurve.operator.cluster.ClusterAccess;
import io.kurve.operator.kubernetes.BackupLocation;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.JobManifests.Command;
import io.kurve.operator.kubernetes.JobManifests.Task;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.reconcile.OperatorContext;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One reconciliation of the KurveRestore of one claim. It looks at the restore's Jobs, claim and
 * volume, does the next thing that is missing, and returns an {@link Outcome} for the status. The
 * {@link RestoreTask} says what the goal is. An ordinary restore goes through these steps:
 *
 * <pre>
 *   a Job finds the backup ─> a Pending claim ─> a Job fills the volume ─> PersistentVolume ─> Bound
 * </pre>
 *
 * <p>The claim comes before the data, so that the namespace's quota applies. The chosen backup is
 * read only from the Jobs or from a parent restore, which tenants can't change. A parent is a
 * restore of namespaces, and has one child restore for each claim.
 *
 * <p>The outcome has one of five phases:
 *
 * <ul>
 *   <li><b>Restoring</b>: the steps above are under way, or a standby is applying a backup.
 *   <li><b>Waiting</b>: an obstacle blocks the next step, which is tried again.
 *   <li><b>Standby</b>: the claim stays Pending. A newer backup or a promotion moves the restore
 *       on.
 *   <li><b>Completed</b>: the claim is bound. This phase is final.
 *   <li><b>Failed</b>: the restore can't succeed. This phase is final, so a standby waits instead
 *       until its PersistentVolume exists.
 * </ul>
 */
final class RestoreStep {
  private static final int MAX_REFUSALS = 3;
  private static final String BACKUP = "kurve.io/backup";

  /** The annotation of a Job that writes into a file system's bucket: that bucket's URL. */
  static final String DATA_URL = "kurve.io/data-url";

  /** The phase, condition and progress for the restore's status. */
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

    static Outcome standby(String message) {
      return new Outcome(Phase.Standby, Finding.not(Reason.Standby, message));
    }

    /** Runs the step, and turns a refusal by Kurve or Kubernetes into the phase Waiting. */
    static Outcome of(Supplier<Outcome> step) {
      return attempt(step, obstacle -> obstacle);
    }

    /** Like {@link #of}, for a step that returns another type. */
    static <T> T attempt(Supplier<T> step, Function<Outcome, T> ifBlocked) {
      try {
        return step.get();
      } catch (KurveException e) {
        return ifBlocked.apply(waiting(e.oneLine()));
      } catch (KubernetesClientException e) {
        return ifBlocked.apply(waiting("Kubernetes refused a request: " + Refusals.textOf(e)));
      }
    }

    /** Adds a sentence to the message. */
    Outcome and(String text) {
      return new Outcome(
          phase,
          new Finding(finding.holds(), finding.reason(), finding.message() + "; " + text),
          progress);
    }

    /** Turns Failed into Waiting. A standby needs this, because a failure would delete its data. */
    Outcome withoutFailure() {
      return phase == Phase.Failed ? waiting(finding.message()) : this;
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
  private final StandbyBatches batches;
  private final @Nullable String keySecret;
  private Optional<Task> smallUpdate = Optional.empty();
  private Optional<FoundBackup> chosen = Optional.empty();

  /**
   * @param keySecret the Secret with the backups' key, as the restore or its parent names it
   */
  RestoreStep(
      OperatorContext context,
      KurveRestore restore,
      @Nullable String keySecret,
      ClusterAccess cluster,
      Jobs jobs,
      StandbyBatches batches) {
    this.batches = batches;
    this.keySecret = keySecret;
    this.context = context;
    this.client = context.client();
    this.restore = restore;
    this.cluster = cluster;
    this.target = RestoreTarget.of(restore, context.namespace());
    this.jobs = jobs;
  }

  /** The backup to restore, if this reconciliation has seen it. */
  Optional<FoundBackup> chosen() {
    return chosen;
  }

  /**
   * The standby update that this step wants to run in a batch, which is one Job for many claims.
   * The step's outcome assumes that the batch starts.
   */
  Optional<Task> smallUpdate() {
    return smallUpdate;
  }

  Outcome take(RestoreTask task) {
    return Outcome.of(() -> {
      if (target.hasPersistentVolume(client)) {
        return binding();
      }
      Optional<Job> copy = cluster.owned().named(Job.class, target.volume());
      return switch (task) {
        case RestoreTask.Search _ -> copy.map(this::followCopy).orElseGet(this::find);
        case RestoreTask.Copy(FoundBackup backup) ->
            copy.map(this::followCopy).orElseGet(() -> startCopy(backup));
        case RestoreTask.CreateClaim(FoundBackup backup) ->
            prepare(
                backup,
                this::requireClaim,
                (_, _) ->
                    Outcome.restoring(
                        "waiting until the restore has created all claims of the group"));
        case RestoreTask.Follow(FoundBackup backup, boolean isFirstCopy) ->
            apply(backup, isFirstCopy);
        case RestoreTask.AwaitPromotion(FoundBackup backup) -> {
          offerClaim(new RestoredClaim(client, restore, target, backup));
          yield Outcome.standby("claim " + target.title() + " is being promoted");
        }
        case RestoreTask.Bind(FoundBackup backup) -> bindPromoted(backup).withoutFailure();
        case RestoreTask.Hold(String cause) -> Outcome.standby(cause);
      };
    });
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
      return start(target.mark(search.job(cluster, commands(), target.volume()), name), looking);
    }
    if (!Jobs.hasSucceeded(job.get())) {
      return unfinished(job.get(), looking + jobs.progress(job.get()).map("; "::concat).orElse(""));
    }
    Optional<List<FoundBackup>> found = search.results(jobs, job.get());
    if (found.isEmpty()) {
      cluster.owned().delete(job.get());
      return Outcome.restoring(looking);
    }
    chosen = found.get().stream().findFirst();
    chosen
        .filter(backup -> backup.kind() != BackupKind.RECOVERY_POINT && isLeaseDue(job.get()))
        .ifPresent(backup -> renewLease(search, backup));
    return chosen.map(this::startCopy).orElseGet(() -> Outcome.failed(search.nothingFound()));
  }

  private boolean isLeaseDue(Job job) {
    return Jobs.created(job).plus(ClaimSearch.LEASE_RENEWAL).isBefore(context.clock().instant());
  }

  /**
   * Runs a Job that renews the backup's lease, so that the backup is not pruned before the copy
   * starts. The Job takes one of the slots for standby updates, because the copy may be waiting for
   * one of the other slots.
   */
  private void renewLease(BackupSearch search, FoundBackup backup) {
    String name = target.volume() + "-lease";
    Optional<Job> last = cluster.owned().named(Job.class, name);
    if (last.isEmpty() && RestoreSlots.updateObstacle(context, cluster).isEmpty()) {
      ObjectNode job = search.renewal(cluster, commands(), target.volume(), backup);
      cluster.owned().apply(Job.class, RestoreSlots.markUpdate(target.mark(job, name)));
    }
    last.filter(job -> !Jobs.hasEnded(job))
        .flatMap(jobs::progress)
        .ifPresent(report -> SearchDeadline.extend(context, last.orElseThrow(), report));
    last.filter(Jobs::hasEnded).filter(this::isLeaseDue).ifPresent(cluster.owned()::delete);
  }

  private Outcome startCopy(FoundBackup backup) {
    return prepare(
        backup,
        this::requireClaim,
        (command, data) -> {
          ObjectNode job = withBackup(cluster.jobs().resumable(command), target.volume(), backup);
          data.ifPresent(
              bucket -> job.withObject("/metadata/annotations").put(DATA_URL, bucket.url()));
          return start(job, copying(backup));
        });
  }

  /**
   * Checks that the backup can be restored, and creates the claim.
   *
   * @param next receives the command that restores the backup, and the bucket for a file system's
   *     data
   */
  private Outcome prepare(
      FoundBackup backup,
      Consumer<RestoredClaim> createClaim,
      BiFunction<Command, Optional<Bucket>, Outcome> next) {
    chosen = Optional.of(backup);
    // Check the backup first, because a later error may tell the user to delete the live claim.
    Optional<String> obstacle =
        backup
            .obstacle(keySecret)
            .or(() -> RestoredClaim.givenSize(restore).flatMap(backup::sizeObstacle));
    if (obstacle.isPresent()) {
      return Outcome.failed(obstacle.get());
    }
    // A new cluster has its object stores before its disks. A Job that started now would fail, and
    // that would end the restore.
    if (!cluster.isReady()) {
      return Outcome.waiting(
          "KurveCluster "
              + restore.getSpec().cluster()
              + " is not ready — see `kubectl get kurveclusters`");
    }
    RestoredClaim wanted = new RestoredClaim(client, restore, target, backup);
    cluster.requirePool(wanted.pool());
    Optional<Bucket> data = wanted.objectStore().map(cluster::fileSystemStore);
    Command command = commands().restore(backup, target.volume(), wanted.pool(), data);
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
    createClaim.accept(wanted);
    return next.apply(command, data);
  }

  /**
   * Creates or adopts a standby's claim if possible. An unrelated claim of the same name blocks
   * only the promotion, so the standby keeps applying backups. A Pending claim of an earlier
   * restore makes the standby wait, because the standby can take that claim over only while the
   * standby has no data.
   */
  private void offerClaim(RestoredClaim wanted) {
    if (target
        .findClaim(client)
        .map(claim -> RestoreTarget.awaitsRestore(claim) || wanted.canAdopt(claim))
        .orElse(true)) {
      var _ = requireClaim(wanted);
    }
  }

  private boolean isChild() {
    return RestoreTarget.parentOf(restore, context.namespace()).isPresent();
  }

  /** Makes sure that the target namespace exists. Only a restore of namespaces may create it. */
  private void requireNamespace() {
    if (client.namespaces().withName(target.namespace()).get() != null) {
      return;
    }
    if (!isChild()) {
      throw new KurveException(
          ErrorCode.NOT_FOUND, "there is no namespace " + target.namespace(), "create it");
    }
    Namespace namespace = new Namespace();
    namespace.setMetadata(new ObjectMeta());
    namespace.getMetadata().setName(target.namespace());
    client.resource(namespace).create();
  }

  private PersistentVolumeClaim requireClaim(RestoredClaim wanted) {
    PersistentVolumeClaim claim =
        target
            .findClaim(client)
            .map(found -> isChild() && wanted.canAdopt(found) ? wanted.adopt(found) : found)
            .orElseGet(() -> {
              requireNamespace();
              return wanted.createClaim();
            });
    if (!wanted.isMetBy(claim)) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS,
          "claim " + target.title() + " exists, and is never overwritten",
          "delete it, or create a new restore with target.claim");
    }
    // Release the fields now: the application may be deployed while the copy still waits for a
    // slot.
    wanted.releaseFields(claim);
    return claim;
  }

  private ObjectNode withBackup(ObjectNode job, String name, FoundBackup backup) {
    target
        .mark(job, name)
        .withObject("/metadata/annotations")
        .put(BACKUP, client.getKubernetesSerialization().asJson(backup));
    return job;
  }

  private FoundBackup backupOf(Job job) {
    return client
        .getKubernetesSerialization()
        .unmarshal(job.getMetadata().getAnnotations().get(BACKUP), FoundBackup.class);
  }

  /**
   * Applies a backup to a standby. The status names the backup only once the standby has its data.
   */
  private Outcome apply(FoundBackup backup, boolean isFirstCopy) {
    Outcome outcome =
        Outcome.of(() ->
            prepare(
                backup, this::offerClaim, (command, _) -> follow(backup, command, isFirstCopy)));
    chosen = chosen.filter(_ -> outcome.phase() == Phase.Standby);
    return outcome.withoutFailure();
  }

  /**
   * Brings a standby volume to the backup with numbered Jobs, one at a time. The last Job is kept
   * as the record of what to clean up. If that Job has succeeded, batches may apply later backups.
   */
  private Outcome follow(FoundBackup backup, Command command, boolean isFirstCopy) {
    if (backup.kind().isShared()) {
      return Outcome.standby("shared claim " + target.title() + " is restored at the promotion");
    }
    List<Job> runs = target.jobsIn(cluster).reversed();
    for (Job earlier : runs.stream().skip(1).toList()) {
      jobs.logRetry(earlier);
      cluster.owned().delete(earlier);
    }
    Outcome done =
        Outcome.standby("backup " + backup.name() + " is applied to claim " + target.title());
    boolean mayJoin = !isFirstCopy && !runs.isEmpty() && Jobs.hasSucceeded(runs.getFirst());
    if (mayJoin && hasReported(backup)) {
      return done;
    }
    long number = 0;
    if (!runs.isEmpty()) {
      Job last = runs.getFirst();
      FoundBackup applied = backupOf(last);
      boolean isWanted = applied.id().equals(backup.id());
      if (isWanted && Jobs.hasSucceeded(last)) {
        return done;
      }
      if (!Jobs.hasEnded(last)) {
        return running(last, applied);
      }
      if (isWanted) {
        // The phase Waiting makes the parent move on to a newer group of backups. An interrupted
        // first copy can resume only its own backup, so it stays in Restoring.
        Outcome failed =
            isFirstCopy && jobs.refusals(last) == 0
                ? Outcome.restoring("the copy will resume: " + jobs.failure(last))
                : Outcome.waiting(jobs.failure(last));
        if (Restores.phaseOf(restore) != failed.phase()
            || !Jobs.isSpent(last, context.clock().instant())) {
          return failed;
        }
      }
      number = Long.parseLong(Owned.name(last).substring(target.volume().length() + 1));
    }
    Command apply = command.with("--standby");
    return switch (batches.next(target.volume(), backup, mayJoin && cluster.supportsBatches())) {
      case WAIT ->
          delayed(copying(backup), batches.writerOf(target.volume()).flatMap(Batch::delay));
      case REPORT_APPLIED -> done;
      case JOIN_BATCH -> {
        String id = StandbyBatches.taskId(target.volume(), backup);
        smallUpdate = Optional.of(new Task(id, List.of(apply.with(Commands.SMALL))));
        yield Outcome.restoring(copying(backup));
      }
      case START_OWN_JOB -> startOwnJob(backup, apply, number + 1, isFirstCopy);
    };
  }

  /**
   * Whether the status names this backup. The status is the only lasting record of what a batch has
   * applied.
   */
  private boolean hasReported(FoundBackup backup) {
    KurveRestore.Status status = restore.getStatus();
    return status != null
        && backup.name().equals(status.backup())
        && backup.taken().equals(status.taken());
  }

  private Outcome startOwnJob(
      FoundBackup backup, Command command, long number, boolean isFirstCopy) {
    String name = "%s-%08d".formatted(target.volume(), number);
    ObjectNode job = withBackup(cluster.jobs().job(command), name, backup);
    return isFirstCopy
        ? start(job, copying(backup))
        : start(
            RestoreSlots.markUpdate(job),
            copying(backup),
            RestoreSlots.updateObstacle(context, cluster));
  }

  private Outcome bindPromoted(FoundBackup backup) {
    chosen = Optional.of(backup);
    RestoredClaim wanted = new RestoredClaim(client, restore, target, backup);
    return restored(backup.kind(), wanted)
        .map(volume -> bind(volume, wanted, requireClaim(wanted)))
        .orElseGet(this::volumeLost);
  }

  private Outcome volumeLost() {
    return Outcome.failed("volume " + target.volume() + " was deleted — create a new restore");
  }

  private Outcome running(Job job, FoundBackup backup) {
    return jobs.progress(job)
        .map(progress -> Outcome.advancing(copying(backup), progress))
        .orElseGet(() -> unfinished(job, copying(backup)));
  }

  private boolean allowsPlaintext() {
    return Optional.ofNullable(restore.getSpec().target())
        .map(KurveRestore.Target::allowPlaintext)
        .orElse(false);
  }

  private Outcome followCopy(Job job) {
    FoundBackup backup = backupOf(job);
    chosen = Optional.of(backup);
    Optional<PersistentVolumeClaim> claim =
        isChild()
            ? Optional.of(requireClaim(new RestoredClaim(client, restore, target, backup)))
            : target.findClaim(client).filter(target::owns);
    if (claim.isEmpty()) {
      return claimLost();
    }
    RestoredClaim wanted = new RestoredClaim(client, restore, target, backup);
    if (!wanted.isMetBy(claim.get())) {
      return claimLost();
    }
    wanted.releaseFields(claim.get());
    // The Job's retries are meant for interruptions. They can't fix a wrong key or a damaged
    // backup.
    if (!Jobs.hasEnded(job) && jobs.refusals(job) < MAX_REFUSALS) {
      return running(job, backup);
    }
    // Look for the volume even if the Job failed. A pod that is lost after it succeeded is retried,
    // and the retry fails because the volume's name is taken.
    return restored(backup.kind(), wanted)
        .map(volume -> bind(volume, wanted, claim.get()))
        .orElseGet(() -> Jobs.hasSucceeded(job) ? volumeLost() : Outcome.failed(jobs.failure(job)));
  }

  private Outcome bind(StorageHandle volume, RestoredClaim wanted, PersistentVolumeClaim claim) {
    // Set the rate limits only now, because they would have slowed the copy down.
    if (volume instanceof VolumeHandle block && !wanted.limits().isEmpty()) {
      Volume _ = Stages.await(cluster.engine().volumes().limit(block.volume(), wanted.limits()));
    }
    wanted.createVolume(volume, claim);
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
    return start(job, activity, RestoreSlots.obstacle(context, cluster, target.namespace()));
  }

  private Outcome start(ObjectNode job, String activity, Optional<String> wait) {
    if (wait.isPresent()) {
      return Outcome.restoring(wait.get());
    }
    cluster.owned().apply(Job.class, job);
    return Outcome.restoring(activity);
  }

  private Outcome unfinished(Job job, String activity) {
    return Jobs.hasEnded(job)
        ? Outcome.failed(jobs.failure(job))
        : delayed(activity, jobs.delay(job));
  }

  private static Outcome delayed(String activity, Optional<String> delay) {
    return Outcome.restoring(activity + delay.map(cause -> "; " + cause).orElse(""));
  }

  private String copying(FoundBackup backup) {
    return "restoring backup " + backup.name() + " into claim " + target.title();
  }

  private Commands commands() {
    String store = restore.getSpec().objectStore();
    return Commands.of(
        cluster,
        Boolean.TRUE.equals(restore.getSpec().source().recoveryPoint())
            ? BackupLocation.of(cluster.fileSystemStore(store))
            : cluster.backupStore(store),
        keySecret);
  }
}
