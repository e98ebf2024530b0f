package io.kurve.operator.volume;

import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.SavedClaim;
import io.kurve.core.unit.Count;
import io.kurve.operator.api.Reason;
import io.kurve.operator.cluster.Reconciliation;
import io.kurve.operator.kubernetes.Finding;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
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
  public static final String CONDITION = "ClaimsRestored";
  private static final Logger LOG = LoggerFactory.getLogger(ClaimRecords.class);
  private static final Duration MIN_PAUSE = Duration.ofSeconds(10);
  private static final Duration PAUSE_PER_RECORD = Duration.ofMillis(10);

  private Instant next = Instant.MIN;
  private String lastStamp = "";

  /** The result of restoring one record. */
  sealed interface Outcome {
    /** Kubernetes has the objects, or the data is gone. */
    record Settled() implements Outcome {}

    /** The PersistentVolume has just been created. */
    record Reserved() implements Outcome {}

    record Pending(String cause) implements Outcome {}
  }

  /**
   * @param waiting a line for each claim or snapshot that is not back yet
   */
  record Plan(Map<String, SavedClaim> records, List<String> waiting) {}

  /** Empty if no round is due, or the MDS has not answered. */
  public Optional<Finding> synchronize(Reconciliation reconciliation, String stamp) {
    Instant now = reconciliation.context().clock().instant();
    if (stamp.equals(lastStamp) && now.isBefore(next)) {
      return Optional.empty();
    }
    try {
      Plan plan = round(reconciliation, stamp);
      lastStamp = stamp;
      next = now.plus(MIN_PAUSE).plus(PAUSE_PER_RECORD.multipliedBy(plan.records().size()));
      return Optional.of(
          plan.waiting().isEmpty()
              ? Finding.good("no recovered volume or snapshot is waiting")
              : Finding.not(
                  Reason.WaitingForClaims,
                  "%s not back yet — apply the applications' manifests: %s"
                      .formatted(
                          Count.of(
                              plan.waiting().size(),
                              "claim or snapshot is",
                              "claims or snapshots are"),
                          String.join(", ", plan.waiting()))));
    } catch (KurveException e) {
      LOG.warn(
          "the claims of cluster {} are left for the next pass: {}",
          reconciliation.name(),
          e.oneLine());
      return Optional.empty();
    } catch (KubernetesClientException e) {
      return Optional.of(
          Finding.not(
              Reason.Refused,
              "the claims can't be listed, and so are neither saved nor restored: "
                  + e.getMessage()
                  + " — check the API server and the operator's permissions"));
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
                return new Outcome.Pending(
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
    return plan;
  }

  /**
   * @param present the records of the objects that Kubernetes has
   */
  static Plan plan(
      Collection<SavedClaim> stored,
      List<SavedClaim> present,
      String stamp,
      Function<SavedClaim, Outcome> restore) {
    Map<String, SavedClaim> records = new TreeMap<>();
    Map<String, String> waiting = new TreeMap<>();
    for (SavedClaim record : present) {
      if (record.isTooLarge()) {
        LOG.warn(
            "{} is too large to be saved, and must be bound by hand after a recovery",
            record.key());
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
        case Outcome.Settled() -> {}
        case Outcome.Reserved() -> {
          records.putIfAbsent(record.key(), record.reservedIn(stamp));
          waiting.put(record.key(), "");
        }
        case Outcome.Pending(String cause) -> {
          records.put(record.key(), record.reservedIn(record.stamp()));
          waiting.put(record.key(), " (" + cause + ")");
        }
      }
    }
    return new Plan(
        records,
        waiting.entrySet().stream()
            .map(line -> line.getKey().replaceFirst("/", " ") + line.getValue())
            .toList());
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
