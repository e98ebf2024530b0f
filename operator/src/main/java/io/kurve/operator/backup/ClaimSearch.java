package io.kurve.operator.backup;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.kurve.core.metadata.BackupDates;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.backup.RestoreStep.Outcome;
import io.kurve.operator.cluster.ClusterAccess;
import io.kurve.operator.kubernetes.JobManifests;
import io.kurve.operator.kubernetes.JobManifests.Command;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.reconcile.OperatorContext;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The Job that finds the claims of a restore's namespaces, and leases their backups. A standby
 * repeats the Job twice a minute.
 *
 * @param cursors by each standby's uid, what its last search has left for the next one (rule R3).
 *     They outlive the pass. A lost cursor only costs a full search.
 */
record ClaimSearch(
    OperatorContext context,
    KurveRestore restore,
    ClusterAccess cluster,
    Jobs jobs,
    Map<String, String> cursors)
    implements RestorePorts.Searches {
  /** The status holds each backup's record up to twice, and an object may have about 1.5 MiB. */
  private static final int MAX_RECORD_BYTES = 500 << 10;

  /**
   * More restorable claims than this never fit in {@link #MAX_RECORD_BYTES}. The Job refuses them
   * itself, because a kubelet would cut off their listing, and the search would be repeated.
   */
  private static final int MAX_CLAIMS = 2000;

  private static final Duration MAX_START_TIME = Duration.ofMinutes(1);

  /** How long a result stays if no newer one is wanted. Leases last six hours. */
  static final Duration LEASE_RENEWAL = Duration.ofMinutes(30);

  private static final ObjectMapper JSON = new ObjectMapper();

  /** A claim, as {@code kurve backup claims --output json} describes it. */
  @JsonIgnoreProperties(ignoreUnknown = true)
  record Found(
      String namespace,
      String name,
      String state,
      @JsonProperty("shared_file_system") boolean sharedFileSystem,
      @Nullable FoundBackup backup) {
    Optional<FoundBackup> chosen() {
      return Optional.ofNullable(backup)
          .map(one -> one.as(sharedFileSystem ? BackupKind.FILE_SYSTEM : BackupKind.VOLUME));
    }

    ClaimName claim() {
      return new ClaimName(namespace, name);
    }

    /** The claim's state if no backup is chosen. */
    PlannedState withoutBackup() {
      return state.equals("skipped")
          ? new PlannedState.Skipped(Optional.empty(), false)
          : new PlannedState.NoBackup(false);
    }
  }

  sealed interface Result {}

  /**
   * @param missing the ids of the needed backups that are deleted or damaged. An older image
   *     reports none.
   * @param cursor only from a standby's periodic search in a large bucket
   */
  @JsonIgnoreProperties(ignoreUnknown = true)
  record Listing(
      List<Found> claims,
      List<String> warnings,
      @JsonSetter(nulls = Nulls.AS_EMPTY) List<String> missing,
      @Nullable String cursor)
      implements Result {
    Optional<String> warning() {
      return warnings.stream()
          .findFirst()
          .map(first ->
              warnings.size() == 1
                  ? first
                  : first + "; `kurve backup claims` lists " + (warnings.size() - 1) + " more");
    }
  }

  /** The search is running, or has failed. */
  record NoListing(Outcome outcome) implements Result {}

  @Override
  public Result poll(RestoreMode mode, RestorePlan plan) {
    return Outcome.attempt(() -> run(mode, plan), NoListing::new);
  }

  private Result run(RestoreMode mode, RestorePlan plan) {
    String name =
        switch (mode) {
              case RestoreMode.Searching _, RestoreMode.Restoring _ -> "search-";
              case RestoreMode.Following following ->
                  following.request().isEmpty() ? "search-" : "last-search-";
              case RestoreMode.Promoting _ -> "check-";
            }
            + Owned.digest(restore.getMetadata().getUid());
    Optional<Job> job = cluster.owned().named(Job.class, name);
    if (job.isEmpty()) {
      Commands commands =
          Commands.of(cluster, cluster.backupStore(restore.getSpec().objectStore()), null);
      ObjectNode manifest = cluster.jobs().job(search(commands, mode));
      manifest.withObject("/metadata").put("name", name);
      SearchDeadline.set(manifest);
      JobManifests.failOnInvalidArgument(manifest);
      // Not options, which a cluster's older image would refuse.
      JobManifests.addVariable(manifest, "KURVE_LEASE_HOLDER", restore.getMetadata().getUid());
      JobManifests.addVariable(
          manifest, "KURVE_NEEDED_BACKUPS", String.join(",", plan.neededBackups()));
      JobManifests.addVariable(manifest, "KURVE_MAX_CLAIMS", String.valueOf(MAX_CLAIMS));
      shortcut(mode, plan)
          .forEach((variable, value) -> JobManifests.addVariable(manifest, variable, value));
      cluster.owned().apply(Job.class, Ownership.setOwner(manifest, restore));
    }
    if (job.filter(Jobs::hasEnded).isEmpty()) {
      Instant overdue = context.clock().instant().minus(MAX_START_TIME);
      Optional<Job> slow = job.filter(running -> Jobs.created(running).isBefore(overdue));
      Optional<String> progress = slow.flatMap(jobs::progress);
      progress.ifPresent(report -> SearchDeadline.extend(context, job.orElseThrow(), report));
      return new NoListing(
          slow.flatMap(jobs::delay)
              .map(cause -> Outcome.waiting("the search for backups has not started: " + cause))
              .orElseGet(() ->
                  Outcome.restoring(
                      "looking for backups" + progress.map("; "::concat).orElse(""))));
    }
    Result result =
        Jobs.hasSucceeded(job.get())
            ? parse(jobs.output(job.get()))
            : new NoListing(Outcome.failed(jobs.failure(job.get())));
    if (result instanceof Listing listing && isPeriodic(mode)) {
      cursors.put(restore.getMetadata().getUid(), Objects.requireNonNullElse(listing.cursor(), ""));
    }
    Instant now = context.clock().instant();
    boolean isKept = result instanceof Listing listing && isFinal(listing, mode);
    if (isKept
        ? Jobs.completed(job.get()).plus(LEASE_RENEWAL).isBefore(now)
        : Jobs.isSpent(job.get(), now)) {
      cluster.owned().delete(job.get());
    }
    return result;
  }

  private static boolean isPeriodic(RestoreMode mode) {
    return mode.equals(new RestoreMode.Following(Optional.empty()));
  }

  /**
   * The variables that let a search read less. The searches that decide what a restore or a
   * promotion binds get none (rule R3).
   */
  private Map<String, String> shortcut(RestoreMode mode, RestorePlan plan) {
    return switch (mode) {
      case RestoreMode.Searching _ -> Map.of();
      case RestoreMode.Following _ ->
          isPeriodic(mode)
              ? Map.of(
                  "KURVE_SEARCH_CURSOR", cursors.getOrDefault(restore.getMetadata().getUid(), ""))
              : Map.of();
      case RestoreMode.Restoring _, RestoreMode.Promoting _ ->
          Map.of("KURVE_NEEDED_VOLUMES", String.join(",", plan.neededVolumes()));
    };
  }

  /** Whether the restore can do with this listing, so that only its leases need another search. */
  private boolean isFinal(Listing listing, RestoreMode mode) {
    return switch (mode) {
      case RestoreMode.Searching _, RestoreMode.Restoring _ -> true;
      case RestoreMode.Following following ->
          following.request().isPresent()
              && Restores.phaseOf(restore) != KurveRestore.Phase.Waiting;
      case RestoreMode.Promoting _ -> listing.missing().isEmpty();
    };
  }

  /** A standby that applied a backup from the future would refuse all later ones. */
  private Command search(Commands commands, RestoreMode mode) {
    KurveRestore.Spec spec = restore.getSpec();
    Command search = commands.findClaims(spec.source());
    return isPeriodic(mode) && spec.source().asOf() == null
        ? search.with(
            "--as-of="
                + context
                    .clock()
                    .instant()
                    .plus(BackupDates.MAX_CLOCK_SKEW)
                    .truncatedTo(ChronoUnit.SECONDS))
        : search;
  }

  static Result parse(String log) {
    try {
      Listing listing =
          JSON.readValue(
              log.lines().filter(line -> line.startsWith("{\"claims\"")).findFirst().orElse(""),
              Listing.class);
      return JSON.writeValueAsString(listing.claims()).length() <= MAX_RECORD_BYTES
          ? listing
          : new NoListing(
              Outcome.failed(
                  "the %d claims are too many for one restore — divide source.namespaces among several"
                      .formatted(listing.claims().size())));
    } catch (JsonProcessingException _) {
      return new NoListing(
          Outcome.waiting(
              "the log of the search is incomplete, so the search will be repeated — check that `kubectl logs` works"));
    }
  }
}
