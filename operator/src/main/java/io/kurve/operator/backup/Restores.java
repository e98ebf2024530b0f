package io.kurve.operator.backup;

import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kurve.core.failure.KurveException;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.api.KurveRestore.Phase;
import io.kurve.operator.cluster.ClusterAccess;
import io.kurve.operator.cluster.Clusters;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.OptionalKinds;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodLogs;
import io.kurve.operator.reconcile.OperatorContext;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One pass over all KurveRestores. They have no finalizer, so that none holds up its namespace: the
 * Jobs record what must be removed when a restore has ended or is deleted.
 */
public final class Restores {
  private static final Logger LOG = LoggerFactory.getLogger(Restores.class);

  private final OperatorContext context;
  private final KubernetesClient client;
  private final Clusters clusters;
  private final Jobs jobStates;
  private final RestoreLeftovers leftovers;
  private final Map<String, String> searchCursors = new HashMap<>();

  /** By name. All restores of a pass share these, and with them one list of a cluster's Jobs. */
  private final Map<String, Optional<ClusterAccess>> opened = new HashMap<>();

  public Restores(OperatorContext context, Clusters clusters, PodLogs logs) {
    this.jobStates = new Jobs(context.client(), logs);
    this.context = context;
    this.client = context.client();
    this.clusters = clusters;
    this.leftovers = new RestoreLeftovers(context, clusters, jobStates);
  }

  /** Only releases the held claims while the definition is missing. */
  public void reconcile() {
    try {
      OptionalKinds.list(client.resources(KurveRestore.class).inAnyNamespace())
          .ifPresentOrElse(this::reconcile, () -> holdClaims(List.of()));
    } finally {
      opened.values().forEach(cluster -> cluster.ifPresent(ClusterAccess::close));
      opened.clear();
    }
  }

  private void holdClaims(List<KurveRestore> parents) {
    try {
      clusters.holdClaims(
          HeldClaims.exceptEphemeral(
              HeldClaims.of(parents, client.getKubernetesSerialization()), client));
    } catch (KubernetesClientException e) {
      LOG.warn("the CSI driver learns of the held claims in a later pass", e);
    }
  }

  private void reconcile(List<KurveRestore> restores) {
    List<KurveRestore> ofClaims =
        restores.stream().filter(one -> one.getSpec().source().claim() != null).toList();
    Map<String, KurveRestore> parents = new HashMap<>();
    StandbyBatches batches =
        new StandbyBatches(
            BatchJob.among(
                RestoreSlots.updates(context).stream(),
                jobStates,
                context.clock().instant(),
                this::deleteBatch));
    SmallUpdates updates = new SmallUpdates(context);
    for (KurveRestore restore : restores) {
      if (restore.getSpec().source().claim() == null) {
        parents.put(restore.getMetadata().getUid(), restore);
        if (isActive(restore)) {
          attempt(Owned.name(restore), () -> advanceParent(restore, ofClaims, batches));
        } else if (phaseOf(restore) == Phase.Completed && isOfAdministrator(restore)) {
          ChildRestores children = new ChildRestores(context, restore, ofClaims);
          attempt(Owned.name(restore), () -> passOver(restore, children).refreshCompleted());
        }
      }
    }
    searchCursors.keySet().retainAll(parents.keySet());
    holdClaims(parents.values().stream().filter(this::isOfAdministrator).toList());
    RestoreSlots slots = RestoreSlots.read(context);
    ofClaims.stream()
        .filter(Restores::isActive)
        // A free slot goes to the namespace with the fewest Jobs, however long another's backlog
        // is.
        .sorted(
            Comparator.comparingInt(
                    (KurveRestore restore) -> slots.usedBy(targetOf(restore).namespace()))
                // Otherwise the first claims of a busy standby would take every free slot.
                .thenComparing(restore -> waitingSince(restore, parents)))
        .forEach(restore ->
            attempt(
                targetOf(restore).title(),
                () -> advance(restore, parents, ofClaims, batches, updates)));
    updates.batches().forEach(batch -> attempt("a standby", () -> start(batch, updates)));
    Set<String> active = new HashSet<>(activeVolumes(ofClaims));
    parents.values().stream()
        .filter(parent -> isActive(parent) && isOfAdministrator(parent))
        .forEach(parent -> active.addAll(NamespaceRestore.volumesBeingPromoted(parent)));
    RestoreTarget.jobs(context).stream()
        .collect(Collectors.groupingBy(RestoreTarget::of))
        .forEach((target, jobs) -> {
          if (!active.contains(target.volume())) {
            attempt(target.title(), () -> leftovers.remove(target, jobs, batches));
          }
        });
    attempt("a standby", batches::deleteSpent);
  }

  /** Through the cluster, whose {@link Owned} would otherwise remember every batch. */
  private void deleteBatch(Job job) {
    opened
        .computeIfAbsent(Owned.label(job, Owned.CLUSTER), clusters::access)
        .ifPresentOrElse(
            cluster -> cluster.owned().delete(job), () -> client.resource(job).delete());
  }

  private void start(List<SmallUpdates.Update> batch, SmallUpdates updates) {
    Consumer<Optional<RestoreStep.Outcome>> showAll =
        obstacle ->
            batch.forEach(
                one -> show(one.child(), obstacle.orElse(one.started()), Optional.empty()));
    withCluster(
        batch.getFirst().child(),
        cluster -> showAll.accept(updates.start(batch, cluster)),
        missing -> showAll.accept(Optional.of(missing)));
  }

  private Instant waitingSince(KurveRestore restore, Map<String, KurveRestore> parents) {
    return taskOf(restore, parents) instanceof RestoreTask.Follow(FoundBackup backup, _)
        ? backup.time()
        : Jobs.created(restore);
  }

  private RestoreTask taskOf(KurveRestore restore, Map<String, KurveRestore> parents) {
    Optional<String> uid = RestoreTarget.parentOf(restore, context.namespace());
    return uid.isEmpty()
        ? new RestoreTask.Search()
        : uid.map(parents::get)
            .map(parent ->
                NamespaceRestore.taskOf(
                    parent,
                    new ClaimName(
                        BackupSearch.sourceNamespace(restore),
                        restore.getSpec().source().onlyClaim()),
                    client.getKubernetesSerialization()))
            .orElse(
                new RestoreTask.Hold(
                    "the restore of the namespace is deleted — delete this restore too"));
  }

  private RestoreTarget targetOf(KurveRestore restore) {
    return RestoreTarget.of(restore, context.namespace());
  }

  private Set<String> activeVolumes(List<KurveRestore> ofClaims) {
    return ofClaims.stream()
        .filter(Restores::isActive)
        .map(restore -> targetOf(restore).volume())
        .collect(Collectors.toSet());
  }

  static Phase phaseOf(KurveRestore restore) {
    return Optional.ofNullable(restore.getStatus())
        .map(KurveRestore.Status::phase)
        .orElse(Phase.Restoring);
  }

  static boolean isActive(KurveRestore restore) {
    return !restore.isMarkedForDeletion()
        && phaseOf(restore) != Phase.Completed
        && phaseOf(restore) != Phase.Failed;
  }

  /** One tenant's restore must not hold up the others. */
  private static void attempt(String title, Runnable work) {
    try {
      work.run();
    } catch (KubernetesClientException | KurveException e) {
      LOG.warn("the pass over the restore of {} failed and will be retried", title, e);
    }
  }

  private boolean isOfAdministrator(KurveRestore restore) {
    return restore.getMetadata().getNamespace().equals(context.namespace());
  }

  private void refuseToTenant(KurveRestore restore, String action) {
    String message =
        "a restore in namespace %s can't %s — ask an administrator to create it in %s"
            .formatted(restore.getMetadata().getNamespace(), action, context.namespace());
    show(restore, RestoreStep.Outcome.failed(message), Optional.empty());
  }

  private NamespaceRestore passOver(KurveRestore parent, ChildRestores children) {
    return new NamespaceRestore(
        parent, children, client.getKubernetesSerialization(), context.clock().instant());
  }

  private void advanceParent(
      KurveRestore restore, List<KurveRestore> ofClaims, StandbyBatches batches) {
    if (!isOfAdministrator(restore)) {
      refuseToTenant(restore, "have source.namespaces");
      return;
    }
    ChildRestores children = new ChildRestores(context, restore, ofClaims);
    NamespaceRestore pass = passOver(restore, children);
    withCluster(
        restore,
        cluster -> {
          pass.advance(
              new ClaimSearch(context, restore, cluster, jobStates, searchCursors),
              new StandbyVolumes(restore, cluster, children, jobStates, batches, pass.now()));
          if (!isActive(restore)) {
            cluster.owned().all(Job.class).stream()
                .filter(job -> job.hasOwnerReferenceFor(restore))
                .forEach(cluster.owned()::delete);
          }
        },
        pass::show);
  }

  private void advance(
      KurveRestore restore,
      Map<String, KurveRestore> parents,
      List<KurveRestore> ofClaims,
      StandbyBatches batches,
      SmallUpdates updates) {
    String own = restore.getMetadata().getNamespace();
    if (!isOfAdministrator(restore)
        && !(own.equals(BackupSearch.sourceNamespace(restore))
            && own.equals(targetOf(restore).namespace()))) {
      refuseToTenant(restore, "name another namespace");
      return;
    }
    KurveRestore keyHolder =
        RestoreTarget.parentOf(restore, context.namespace()).map(parents::get).orElse(restore);
    withCluster(
        restore,
        cluster -> {
          if (isOfAdministrator(restore)) {
            leftovers.takeOverClaim(
                restore, cluster, volume -> activeVolumes(ofClaims).contains(volume));
          }
          RestoreStep step =
              new RestoreStep(
                  context,
                  restore,
                  keyHolder.getSpec().encryptionKeySecret(),
                  cluster,
                  jobStates,
                  batches);
          RestoreStep.Outcome outcome = step.take(taskOf(restore, parents));
          step.smallUpdate()
              .ifPresentOrElse(
                  task -> updates.add(new SmallUpdates.Update(restore, task, outcome)),
                  () -> show(restore, outcome, step.chosen()));
        },
        outcome -> show(restore, outcome, Optional.empty()));
  }

  private void withCluster(
      KurveRestore restore, Consumer<ClusterAccess> work, Consumer<RestoreStep.Outcome> ifMissing) {
    String name = restore.getSpec().cluster();
    ClusterAccess cluster = opened.computeIfAbsent(name, clusters::access).orElse(null);
    if (cluster == null || cluster.isBeingDeleted()) {
      ifMissing.accept(
          RestoreStep.Outcome.waiting(
              "KurveCluster " + name + " does not exist or is being deleted — check spec.cluster"));
    } else {
      work.accept(cluster);
    }
  }

  private void show(
      KurveRestore restore, RestoreStep.Outcome outcome, Optional<FoundBackup> backup) {
    Optional<KurveRestore.Status> before = Optional.ofNullable(restore.getStatus());
    write(
        context,
        restore,
        Map.of(Condition.READY, outcome.finding()),
        conditions ->
            new KurveRestore.Status(
                outcome.phase(),
                backup
                    .map(FoundBackup::name)
                    .or(() -> before.map(KurveRestore.Status::backup))
                    .orElse(null),
                backup
                    .map(FoundBackup::taken)
                    .or(() -> before.map(KurveRestore.Status::taken))
                    .orElse(null),
                outcome.progress().orElse(null),
                conditions,
                null,
                null,
                null));
  }

  static void write(
      OperatorContext context,
      KurveRestore restore,
      Map<String, Finding> findings,
      Function<List<Condition>, KurveRestore.Status> status) {
    KurveRestore.Status before = restore.getStatus();
    try {
      context.statuses().write(restore, KurveRestore.Status::conditions, findings, status);
    } catch (KubernetesClientException e) {
      // The rest of the pass, such as deleting the Jobs, must rely only on a stored status.
      restore.setStatus(before);
      throw e;
    }
  }
}
