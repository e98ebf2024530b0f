package io.kurve.operator.volume;

import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.SavedClaim;
import io.kurve.core.unit.Count;
import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.reconcile.Reconciliation;
import io.kurve.operator.reconcile.Report;
import io.kurve.operator.reconcile.SurveyTimer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the MDS's records of claims and VolumeSnapshots in step with Kubernetes (ADR 197).
 *
 * <pre>
 *   a record with the current stamp   follows Kubernetes: it changes and goes with its objects
 *   any other record                  is restored, unless its volume or snapshot has been deleted
 * </pre>
 */
public final class ClaimRecords {
  private static final Logger LOG = LoggerFactory.getLogger(ClaimRecords.class);
  private static final Duration MIN_PAUSE = Duration.ofSeconds(10);

  /** Longer than the election of an MDS. */
  private static final Duration MAX_UNREPORTED_FAILURE = Duration.ofMinutes(1);

  private final SurveyTimer timer = new SurveyTimer(MIN_PAUSE);
  private @Nullable Instant failingSince;
  private String lastStamp = "";

  /**
   * @param waiting a line for each claim or snapshot that is not back yet
   * @param tooLarge the claims and snapshots that get no record
   */
  record Plan(Map<String, SavedClaim> records, List<String> waiting, List<String> tooLarge) {
    Finding restored() {
      return waiting.isEmpty()
          ? Finding.good("no recovered volume or snapshot is waiting")
          : Finding.not(
              Reason.WaitingForClaims,
              "%s not back yet — apply the applications' manifests: %s"
                  .formatted(count(waiting), String.join(", ", waiting)));
    }

    Finding saved() {
      return tooLarge.isEmpty()
          ? Finding.good("the metadata has the claims and snapshots")
          : Finding.not(
              Reason.MetadataCopyFailed,
              "%s too large for the metadata, and would not return in a new Kubernetes — shorten the attributes or labels to %d bytes: %s"
                  .formatted(
                      count(tooLarge), SavedClaim.MAX_DETAILS_BYTES, String.join(", ", tooLarge)));
    }

    private static String count(List<String> lines) {
      return Count.of(lines.size(), "claim or snapshot is", "claims or snapshots are");
    }
  }

  /** Returns whether a round was due and has succeeded. */
  public boolean synchronize(Reconciliation reconciliation, String stamp, Report report) {
    Instant now = reconciliation.context().clock().instant();
    if (stamp.equals(lastStamp) && !timer.isDue(now)) {
      return false;
    }
    try {
      Plan plan = round(reconciliation, stamp);
      failingSince = null;
      lastStamp = stamp;
      timer.surveyed(now, plan.records().size());
      report.find(ClusterConditions.CLAIMS_RESTORED, plan.restored());
      report.find(ClusterConditions.CLAIMS_SAVED, plan.saved());
      return true;
    } catch (KurveException e) {
      reportFailure(reconciliation, report, e.oneLine());
    } catch (KubernetesClientException e) {
      reportFailure(
          reconciliation,
          report,
          e.getMessage() + " — check the API server and the operator's permissions");
    }
    return false;
  }

  private void reportFailure(Reconciliation reconciliation, Report report, String cause) {
    LOG.warn(
        "the claims of cluster {} are left for the next pass: {}", reconciliation.name(), cause);
    Instant now = reconciliation.context().clock().instant();
    if (failingSince == null) {
      failingSince = now;
    }
    if (now.isAfter(failingSince.plus(MAX_UNREPORTED_FAILURE))) {
      report.find(
          ClusterConditions.CLAIMS_SAVED,
          Finding.not(
              Reason.MetadataCopyFailed,
              "claims are neither saved to the metadata nor restored from it: " + cause));
    }
  }

  private static Plan round(Reconciliation reconciliation, String stamp) {
    Provisioning mds = reconciliation.engine().provisioning();
    Map<String, SavedClaim> stored = read(mds);
    SavedVolumes volumes = new SavedVolumes(reconciliation);
    SavedSnapshots snapshots = new SavedSnapshots(reconciliation);
    Plan plan =
        plan(
            stored.values(),
            Stream.concat(volumes.records(stamp), snapshots.records(stamp)).toList(),
            stamp,
            record -> {
              try {
                return switch (record.kind()) {
                  case VOLUME -> volumes.restore(record);
                  case SNAPSHOT -> snapshots.restore(record);
                };
              } catch (KubernetesClientException e) {
                // One object that a policy refuses must not hold up the others.
                return new RestoreOutcome.Pending(
                    e.getStatus() == null ? e.toString() : e.getStatus().getMessage());
              }
            });
    plan.records().values().stream()
        .filter(record -> !record.equals(stored.get(record.key())))
        .gather(Gatherers.windowFixed(SavedClaim.MAX_CHANGES))
        .forEach(changed -> Stages.await(mds.saveClaims(changed, List.of()).thenApply(_ -> true)));
    stored.keySet().stream()
        .filter(key -> !plan.records().containsKey(key))
        .gather(Gatherers.windowFixed(SavedClaim.MAX_CHANGES))
        .forEach(removed -> Stages.await(mds.saveClaims(List.of(), removed).thenApply(_ -> true)));
    // An empty call tells the MDS that no record is missing, which makes its copies current.
    if (!volumes.areIncomplete() && !snapshots.areIncomplete()) {
      Stages.await(mds.saveClaims(List.of(), List.of()).thenApply(_ -> true));
    }
    return plan;
  }

  /**
   * @param present the records of the objects that Kubernetes has
   */
  static Plan plan(
      Collection<SavedClaim> stored,
      List<SavedClaim> present,
      String stamp,
      Function<SavedClaim, RestoreOutcome> restore) {
    Map<String, SavedClaim> records = new TreeMap<>();
    Map<String, String> waiting = new TreeMap<>();
    List<String> tooLarge = new ArrayList<>();
    for (SavedClaim record : present) {
      if (record.isTooLarge()) {
        tooLarge.add(describe(record.key()));
        continue;
      }
      // A claim that is bound to another volume keeps that volume.
      records.merge(record.key(), record, (first, second) -> first.reserved() ? second : first);
      if (record.reserved()) {
        waiting.put(record.key(), "");
      }
    }
    for (SavedClaim record : stored) {
      if (record.stamp().equals(stamp)) {
        continue;
      }
      switch (restore.apply(record)) {
        case RestoreOutcome.Settled() -> {}
        case RestoreOutcome.Reserved() -> {
          records.putIfAbsent(record.key(), record.reservedIn(stamp));
          waiting.put(record.key(), "");
        }
        case RestoreOutcome.Pending(String cause) -> {
          records.put(record.key(), record.reservedIn(record.stamp()));
          waiting.put(record.key(), " (" + cause + ")");
        }
      }
    }
    return new Plan(
        records,
        waiting.entrySet().stream().map(line -> describe(line.getKey()) + line.getValue()).toList(),
        tooLarge);
  }

  private static String describe(String key) {
    return key.replaceFirst("/", " ");
  }

  private static Map<String, SavedClaim> read(Provisioning mds) {
    NavigableMap<String, SavedClaim> all = new TreeMap<>();
    List<SavedClaim> page;
    do {
      page = Stages.await(mds.savedClaims(all.isEmpty() ? "" : all.lastKey(), SavedClaim.MAX_PAGE));
      page.forEach(record -> all.put(record.key(), record));
    } while (page.size() == SavedClaim.MAX_PAGE);
    return all;
  }
}
