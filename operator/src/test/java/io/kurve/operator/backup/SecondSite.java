package io.kurve.operator.backup;

import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kurve.core.metadata.ClaimHolds;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.api.KurveRestore.Phase;
import io.kurve.operator.backup.RestorePorts.Promotion;
import io.kurve.operator.backup.RestoreStep.Outcome;
import io.kurve.operator.kubernetes.Finding;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A model of Kubernetes, the Jobs and the volumes around the real {@link NamespaceRestore}. The
 * children are models too, and take their tasks from the stored status.
 */
final class SecondSite
    implements RestorePorts.Resources, RestorePorts.Volumes, RestorePorts.Searches {

  /** What the model reports to its checks. */
  interface Observer {
    void promoting(List<FoundBackup> backups);

    void bound(ClaimName claim, FoundBackup backup);

    void startedEmpty(ClaimName claim);

    void listed(List<ClaimSearch.Found> claims);

    void violated(String rule);
  }

  /** Ends the operator in the middle of a pass. */
  private static final class Killed extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  private record PromotionJob(Instant taken, List<String> volumes, Promotion state) {}

  private record SearchJob(
      String purpose, Set<String> needed, ClaimSearch.@Nullable Result result) {}

  private static final String BUCKET_IS_DOWN = "the bucket is unreachable";

  final KurveRestore restore;
  final SortedMap<ClaimName, RestorePorts.Child> children = new TreeMap<>();
  final SortedMap<ClaimName, RestorePorts.Claim> claims = new TreeMap<>();

  /** Claims whose copies fail, as in a full pool. */
  final Set<ClaimName> stalled = new HashSet<>();

  BooleanSupplier killsOperator = () -> false;

  private final FirstSite first;
  private final KubernetesSerialization json;
  private final Observer observer;
  private final Map<String, NavigableMap<Instant, FoundBackup>> points = new TreeMap<>();
  private final Map<String, FoundBackup> promoted = new TreeMap<>();
  private final Map<String, PromotionJob> promotions = new TreeMap<>();
  private final Map<ClaimName, String> requestedVolumes = new TreeMap<>();
  private final Set<String> destroyed = new HashSet<>();
  private final List<ModelBatch> batches = new ArrayList<>();

  /** The backup that each volume's child has last reported as applied. */
  private final Map<String, String> reported = new TreeMap<>();

  /** The volumes whose last Job of their own has failed. */
  private final Set<String> failing = new HashSet<>();

  private final List<ModelBatch.Task> joining = new ArrayList<>();
  private StandbyBatches batchesOfPass = new StandbyBatches(List.of());
  private ClaimHolds holds = ClaimHolds.NONE;
  private @Nullable SearchJob search;
  private int names;

  SecondSite(
      KurveRestore restore, FirstSite first, KubernetesSerialization json, Observer observer) {
    this.restore = restore;
    this.first = first;
    this.json = json;
    this.observer = observer;
  }

  /**
   * One pass of the operator, and whatever else happens until the next.
   *
   * @param advances whether a child or a Job takes a step
   */
  void pass(BooleanSupplier advances) {
    batchesOfPass = new StandbyBatches(List.copyOf(batches));
    try {
      NamespaceRestore pass = new NamespaceRestore(restore, this, json, Instant.EPOCH);
      if (Restores.isActive(restore)) {
        pass.advance(this, this);
      } else if (Restores.phaseOf(restore) == Phase.Completed) {
        pass.refreshCompleted();
      }
      change(this::publishHolds);
    } catch (Killed _) {
      return;
    }
    List.copyOf(claims.keySet()).forEach(this::provision);
    List.copyOf(children.keySet()).stream()
        .filter(_ -> advances.getAsBoolean())
        .forEach(this::advanceChild);
    if (!joining.isEmpty()) {
      batches.add(new ModelBatch(joining, batches::remove));
      joining.clear();
    }
    batchesOfPass.deleteSpent();
    batches.forEach(batch -> batch.advance(advances, this::applyInBatch));
    promotions.replaceAll((_, job) -> advances.getAsBoolean() ? finish(job) : job);
    if (advances.getAsBoolean()) {
      finishSearch();
    }
    Set<String> used = new HashSet<>(NamespaceRestore.volumesBeingPromoted(restore));
    children.values().forEach(child -> used.add(child.volume()));
    // As RestoreLeftovers, which deletes a volume only once no batch writes to it.
    points.keySet().stream()
        .filter(volume -> !used.contains(volume) && !batchesOfPass.stop(volume))
        .toList()
        .forEach(used::add);
    points.keySet().retainAll(used);
    reported.keySet().retainAll(points.keySet());
    promoted.keySet().retainAll(used);
  }

  /** The operator can die before and after each change. */
  private void change(Runnable change) {
    if (killsOperator.getAsBoolean()) {
      throw new Killed();
    }
    change.run();
    if (killsOperator.getAsBoolean()) {
      throw new Killed();
    }
  }

  /** The model leaves out the seconds that the CSI controller takes to see the holds. */
  void publishHolds() {
    holds = ClaimHolds.parse(HeldClaims.of(List.of(restore), json).toText());
  }

  /** Returns whether the claim had a volume that was waiting for its promotion. */
  boolean destroyVolume(ClaimName claim) {
    return child(claim)
        .map(RestorePorts.Child::volume)
        .filter(volume -> points.remove(volume) != null && destroyed.add(volume))
        .isPresent();
  }

  /** Returns whether a batch was running. */
  boolean killBatches(boolean losesLog) {
    List<ModelBatch> running = batches.stream().filter(batch -> !batch.isOver()).toList();
    running.forEach(batch -> batch.die(losesLog));
    return !running.isEmpty();
  }

  /** Whether a batch has tasks left that nothing has told to stop. */
  boolean hasRunningBatch() {
    return batches.stream().anyMatch(ModelBatch::isRunning);
  }

  boolean hasHolds() {
    return !holds.holds().isEmpty();
  }

  /** An application creates its claim if the claim is missing. */
  void deploy(ClaimName name) {
    if (!claims.containsKey(name)) {
      claims.put(name, new RestorePorts.Claim("", false, String.valueOf(first.sizeOf(name))));
      requestedVolumes.put(name, "pvc-" + ++names);
    }
    provision(name);
  }

  private void provision(ClaimName name) {
    if (claim(name).filter(claim -> claim.volume().isEmpty()).isPresent()
        && refusal(name).isEmpty()) {
      claims.put(name, new RestorePorts.Claim("empty", true, "1"));
      observer.startedEmpty(name);
    }
  }

  /** The command that the CSI controller offers for a claim that it refuses. */
  Optional<String> refusal(ClaimName name) {
    String volume = requestedVolumes.getOrDefault(name, "");
    return claim(name)
        .filter(claim -> claim.volume().isEmpty())
        .flatMap(_ -> holds.find("kurve", name.namespace(), name.name(), volume))
        .map(hold ->
            ClaimHolds.skipCommand(
                hold.restoreNamespace(), hold.restore(), volume, name.toString()));
  }

  /** As {@link RestoreStep}, which creates a missing claim and adopts one that fits. */
  private RestorePorts.Claim offerClaim(ClaimName name, String volume, FoundBackup backup) {
    RestorePorts.Claim found = claims.get(name);
    if (found == null
        || (found.volume().isEmpty() && Long.parseLong(found.request()) <= backup.sizeBytes())) {
      found = new RestorePorts.Claim(volume, false, String.valueOf(backup.sizeBytes()));
      claims.put(name, found);
    }
    return found;
  }

  private void advanceChild(ClaimName claim) {
    RestorePorts.Child child = Objects.requireNonNull(children.get(claim));
    if (child.phase() == Phase.Completed || child.phase() == Phase.Failed) {
      return;
    }
    String volume = takeOver(claim).orElse(child.volume());
    RestoreTask task = NamespaceRestore.taskOf(restore, claim, json);
    Outcome outcome = run(task, claim, volume);
    Optional<Instant> taken =
        task instanceof RestoreTask.Follow(FoundBackup backup, _)
                && outcome.phase() == Phase.Standby
            ? Optional.of(backup.time())
            : child.taken();
    children.put(
        claim,
        new RestorePorts.Child(
            child.name(), volume, outcome.phase(), taken, outcome.finding().message()));
  }

  /** As {@link RestoreLeftovers#takeOverClaim}. */
  private Optional<String> takeOver(ClaimName claim) {
    String own = Objects.requireNonNull(children.get(claim)).volume();
    return claim(claim)
        .map(RestorePorts.Claim::volume)
        .filter(RestoreTarget::isVolumeName)
        .filter(left -> !isBound(claim) && !hasData(left) && !hasData(own));
  }

  private boolean hasData(String volume) {
    return points.containsKey(volume) || promoted.containsKey(volume);
  }

  boolean isBound(ClaimName claim) {
    return claim(claim).filter(RestorePorts.Claim::isBound).isPresent();
  }

  private Outcome run(RestoreTask task, ClaimName claim, String volume) {
    if (task instanceof RestoreTask.Hold(String cause)) {
      return Outcome.standby(cause);
    }
    FoundBackup wanted =
        RestorePlan.of(restore, json).claims().stream()
            .filter(one -> one.name().equals(claim))
            .flatMap(one -> one.wanted().stream())
            .findFirst()
            .orElseThrow();
    RestorePorts.Claim found = offerClaim(claim, volume, wanted);
    boolean isOwn = found.volume().equals(volume);
    Outcome foreign =
        Outcome.waiting("claim " + claim + " exists, and is never overwritten — delete it");
    return switch (task) {
      case RestoreTask.Search _, RestoreTask.Hold _ -> throw new AssertionError(task);
      case RestoreTask.CreateClaim _ -> isOwn ? Outcome.restoring("waiting") : foreign;
      case RestoreTask.AwaitPromotion _ -> Outcome.standby("being promoted");
      case RestoreTask.Follow(FoundBackup backup, boolean isFirstCopy) ->
          !isOwn && !found.isBound() && RestoreTarget.isVolumeName(found.volume())
              ? Outcome.restoring("waiting for the old volume to go")
              : follow(claim, volume, backup, isFirstCopy);
      case RestoreTask.Copy(FoundBackup backup) ->
          !isOwn
              ? foreign
              : copyObstacle(claim, backup)
                  .map(Outcome::failed)
                  .orElseGet(() -> bind(claim, volume, backup));
      case RestoreTask.Bind _ -> {
        FoundBackup content = promoted.get(volume);
        if (content == null) {
          observer.violated("R9: claim " + claim + " is to bind a volume that is not promoted");
          yield Outcome.waiting("the volume is lost");
        }
        yield isOwn ? bind(claim, volume, content) : foreign;
      }
    };
  }

  private Optional<String> copyObstacle(ClaimName claim, FoundBackup backup) {
    if (!first.isBucketUp) {
      return Optional.of(BUCKET_IS_DOWN);
    }
    if (stalled.contains(claim)) {
      return Optional.of("the pool is full");
    }
    return Optional.of("the bucket has no backup " + backup.name())
        .filter(_ -> !first.has(backup.id()));
  }

  private Outcome follow(ClaimName claim, String volume, FoundBackup backup, boolean isFirstCopy) {
    if (promoted.containsKey(volume)) {
      observer.violated("R10: claim " + claim + " is to follow after its promotion");
    }
    boolean mayJoin = !isFirstCopy && points.containsKey(volume) && !failing.contains(volume);
    if (backup.kind().isShared() || (mayJoin && backup.id().equals(reported.get(volume)))) {
      return Outcome.standby("applied");
    }
    Outcome outcome =
        switch (batchesOfPass.next(volume, backup, mayJoin)) {
          case WAIT -> Outcome.restoring("applying");
          case REPORT_APPLIED -> {
            if (!hasPoint(volume, backup) && !destroyed.contains(volume)) {
              observer.violated("batch: claim " + claim + " reports a backup that it lacks");
            }
            yield Outcome.standby("applied");
          }
          case JOIN_BATCH -> {
            requireNoWriter(volume);
            joining.add(new ModelBatch.Task(claim, volume, backup));
            yield Outcome.restoring("applying");
          }
          case START_OWN_JOB -> runOwnJob(claim, volume, backup, isFirstCopy);
        };
    if (outcome.phase() == Phase.Standby) {
      reported.put(volume, backup.id());
    }
    return outcome;
  }

  private boolean hasPoint(String volume, FoundBackup backup) {
    return points.getOrDefault(volume, new TreeMap<>()).containsKey(backup.time());
  }

  private void requireNoWriter(String volume) {
    if (batches.stream().anyMatch(batch -> batch.mayWrite(volume))) {
      observer.violated("batch: volume " + volume + " has two writers");
    }
  }

  private Outcome runOwnJob(
      ClaimName claim, String volume, FoundBackup backup, boolean isFirstCopy) {
    requireNoWriter(volume);
    Outcome outcome = apply(claim, volume, backup, isFirstCopy);
    if (hasPoint(volume, backup)) {
      failing.remove(volume);
    } else {
      failing.add(volume);
    }
    return outcome;
  }

  /** Returns whether the task succeeds. The command refuses a promoted volume. */
  private boolean applyInBatch(ModelBatch.Task task) {
    if (promoted.containsKey(task.volume()) || destroyed.contains(task.volume())) {
      return false;
    }
    if (!points.containsKey(task.volume())) {
      observer.violated("batch: the deleted volume of " + task.claim() + " is created again");
    }
    var _ = apply(task.claim(), task.volume(), task.backup(), false);
    return hasPoint(task.volume(), task.backup());
  }

  private Outcome apply(ClaimName claim, String volume, FoundBackup backup, boolean isFirstCopy) {
    if (hasPoint(volume, backup)) {
      return Outcome.standby("applied");
    }
    Optional<String> obstacle = copyObstacle(claim, backup);
    if (obstacle.isPresent()) {
      return isFirstCopy && !first.isBucketUp
          ? Outcome.restoring("the copy will resume")
          : Outcome.waiting(obstacle.get());
    }
    NavigableMap<Instant, FoundBackup> own = points.computeIfAbsent(volume, _ -> new TreeMap<>());
    if (own.values().stream()
        .anyMatch(
            old -> !old.origin().equals(backup.origin()) || old.time().isAfter(backup.time()))) {
      return Outcome.waiting("the backup is older, or of another volume");
    }
    own.put(backup.time(), backup);
    return Outcome.restoring("applying");
  }

  private Outcome bind(ClaimName claim, String volume, FoundBackup content) {
    claims.put(claim, new RestorePorts.Claim(volume, true, "1Gi"));
    observer.bound(claim, content);
    return new Outcome(Phase.Completed, Finding.good("bound"));
  }

  @Override
  public Optional<RestorePorts.Child> child(ClaimName claim) {
    return Optional.ofNullable(children.get(claim));
  }

  @Override
  public void createChild(ClaimName claim, Optional<String> volume) {
    change(() ->
        children.put(
            claim,
            new RestorePorts.Child(
                "site-" + claim.namespace() + "-" + claim.name(),
                volume.orElse("restore-%032x".formatted(++names)),
                Phase.Restoring,
                Optional.empty(),
                "")));
  }

  @Override
  public Optional<RestorePorts.Claim> claim(ClaimName claim) {
    return Optional.ofNullable(claims.get(claim));
  }

  @Override
  public void store(
      Map<String, Finding> findings, Function<List<Condition>, KurveRestore.Status> status) {
    List<Condition> conditions = new ArrayList<>();
    new TreeMap<>(findings)
        .forEach((type, one) ->
            conditions.add(
                new Condition(
                    type, one.holds() ? "True" : "False", one.reason(), one.message(), 1, "")));
    change(() -> {
      restore.setStatus(status.apply(conditions));
      if (search != null && search.result() instanceof ClaimSearch.Listing listing) {
        observer.listed(listing.claims());
      }
    });
  }

  private NavigableMap<Instant, FoundBackup> pointsOf(ClaimName claim) {
    return child(claim).map(child -> points.get(child.volume())).orElse(new TreeMap<>());
  }

  @Override
  public List<Instant> points(ClaimName claim) {
    return List.copyOf(pointsOf(claim).keySet());
  }

  @Override
  public boolean hasLost(ClaimName claim, Instant point) {
    boolean isLost = !pointsOf(claim).containsKey(point);
    if (isLost && !destroyed.contains(child(claim).orElseThrow().volume())) {
      observer.violated("R7: claim " + claim + " has no data of " + point);
    }
    return isLost;
  }

  @Override
  public void deletePoint(ClaimName claim, Instant point) {
    change(() -> pointsOf(claim).remove(point));
  }

  @Override
  public Promotion promotion(String group) {
    PromotionJob job = promotions.get(group);
    return job == null ? new Promotion.NotStarted() : job.state();
  }

  @Override
  public void startPromotion(String group, String taken, List<ClaimName> members) {
    Instant time = Instant.parse(taken);
    change(() -> {
      // As StandbyVolumes, which does not wait for the batch.
      members.forEach(claim -> batchesOfPass.stop(child(claim).orElseThrow().volume()));
      observer.promoting(
          members.stream()
              .map(claim -> Objects.requireNonNull(pointsOf(claim).get(time)))
              .toList());
      promotions.put(
          group,
          new PromotionJob(
              time,
              members.stream().map(claim -> child(claim).orElseThrow().volume()).toList(),
              new Promotion.Running()));
    });
  }

  private PromotionJob finish(PromotionJob job) {
    if (!(job.state() instanceof Promotion.Running)) {
      return job;
    }
    if (!job.volumes().stream()
        .allMatch(one -> points.getOrDefault(one, new TreeMap<>()).containsKey(job.taken()))) {
      if (job.volumes().stream().noneMatch(destroyed::contains)) {
        observer.violated("R7: a volume has lost its data during the promotion");
      }
      return new PromotionJob(job.taken(), job.volumes(), new Promotion.Failed("no such instant"));
    }
    for (String volume : job.volumes()) {
      FoundBackup content = Objects.requireNonNull(points.remove(volume)).get(job.taken());
      promoted.put(volume, Objects.requireNonNull(content));
    }
    return new PromotionJob(job.taken(), job.volumes(), new Promotion.Succeeded());
  }

  @Override
  public ClaimSearch.Result poll(RestoreMode mode, RestorePlan plan) {
    String purpose =
        switch (mode) {
          case RestoreMode.Searching _, RestoreMode.Restoring _ -> "search";
          case RestoreMode.Following following -> following.request().isEmpty() ? "search" : "last";
          case RestoreMode.Promoting _ -> "check";
        };
    if (search == null || !search.purpose().equals(purpose)) {
      change(() -> search = new SearchJob(purpose, plan.neededBackups(), null));
    }
    return Optional.ofNullable(search)
        .map(SearchJob::result)
        .orElse(new ClaimSearch.NoListing(Outcome.restoring("looking for backups")));
  }

  private void finishSearch() {
    if (search == null || search.result() != null) {
      return;
    }
    ClaimSearch.Result result = new ClaimSearch.NoListing(Outcome.failed(BUCKET_IS_DOWN));
    if (first.isBucketUp) {
      List<ClaimSearch.Found> found = first.list();
      first.leases.clear();
      first.leases.addAll(search.needed());
      found.forEach(one -> one.chosen().map(FoundBackup::id).ifPresent(first.leases::add));
      result =
          new ClaimSearch.Listing(
              found,
              List.of(),
              search.needed().stream().filter(id -> !first.has(id)).toList(),
              null);
    }
    search = new SearchJob(search.purpose(), search.needed(), result);
  }

  /** The pause between two searches, and after a failed promotion, has passed. */
  void repeatJobs() {
    promotions.values().removeIf(job -> job.state() instanceof Promotion.Failed);
    if (search != null && search.result() != null) {
      search = null;
    }
  }
}
