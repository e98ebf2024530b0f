package io.kurve.operator.cluster;

import io.kurve.operator.api.ClusterState;
import io.kurve.operator.api.ClusterState.Phase;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.Reason;
import io.kurve.operator.api.TlsSummary;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Statuses;
import io.kurve.operator.pool.PoolSetup;
import io.kurve.operator.tls.ClusterTls;
import io.kurve.operator.volume.ClaimRecords;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A cluster's status while a pass puts it together; what the pass does not learn stays as it was.
 */
public final class Report {

  static final String METASTORE = "MetastoreReady";
  static final String HEALTHY = "Healthy";
  static final String DISKS_FOUND = "DisksFound";
  static final String SCRUB_CLEAN = "ScrubClean";
  static final String UP_TO_DATE = "UpToDate";
  static final String DELETION_BLOCKED = "DeletionBlocked";

  private final Statuses statuses;
  private final KurveCluster cluster;
  private final ClusterState before;
  private final Map<String, Finding> findings = new TreeMap<>();

  @Nullable String clusterId;

  /** Unlike the other fields, each pass finds these anew. */
  @Nullable List<String> foundClusters;

  public @Nullable Integer formatVersion;
  @Nullable String capacity;
  @Nullable String used;
  @Nullable String free;
  @Nullable List<ClusterState.PoolState> pools;
  @Nullable List<String> managedSettings;
  @Nullable String stopping;
  @Nullable TlsSummary tls;
  Map<String, List<String>> versions;
  List<String> problems;

  Report(Statuses statuses, KurveCluster cluster) {
    this.statuses = statuses;
    this.cluster = cluster;
    this.before =
        Objects.requireNonNullElse(
            cluster.getStatus(),
            new ClusterState(
                Phase.Creating,
                "",
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                Map.of(),
                List.of(),
                null,
                null,
                List.of()));
    clusterId = before.clusterId();
    formatVersion = before.formatVersion();
    capacity = before.capacity();
    used = before.used();
    free = before.free();
    pools = before.pools();
    managedSettings = before.managedSettings();
    stopping = before.stopping();
    tls = before.tls();
    versions = before.versions();
    problems = before.problems();
  }

  public void find(String type, Finding finding) {
    findings.put(type, finding);
  }

  /** Call this last: a cluster that lacks a pod is never healthy. */
  void findPods(Finding pods) {
    find(PodChecks.CONDITION, pods);
    if (!pods.holds()) {
      addProblem(HEALTHY, pods);
    }
  }

  /** A problem that this pass has found earlier stays in the condition. */
  void addProblem(String type, Finding problem) {
    findings.merge(type, problem, (earlier, _) -> earlier.holds() ? problem : earlier);
  }

  /** Whether an earlier pass has written the condition. */
  boolean had(String type) {
    return earlierReason(type).isPresent();
  }

  Optional<Reason> earlierReason(String type) {
    return before.conditions().stream()
        .filter(one -> one.type().equals(type))
        .map(Condition::reason)
        .findFirst();
  }

  /** Returns whether nothing is wrong or under way. */
  boolean write() {
    statuses.write(cluster, ClusterState::conditions, findings, this::state);
    return cluster.getStatus().phase() == Phase.Ready;
  }

  private static boolean isUpdate(Condition condition) {
    return condition.type().equals(UP_TO_DATE)
        || (condition.type().equals(ClusterTls.CONDITION) && !condition.reason().warns());
  }

  private ClusterState state(List<Condition> conditions) {
    Map<String, Condition> byType =
        conditions.stream().collect(Collectors.toMap(Condition::type, one -> one));
    Optional<Condition> first =
        Stream.of(
                DELETION_BLOCKED,
                MeshChecks.CONDITION,
                PodChecks.CONDITION,
                Condition.READY,
                UP_TO_DATE,
                HEALTHY,
                PoolSetup.CONDITION,
                Policies.CONDITION,
                MasterKeyChecks.CONDITION,
                ObjectStores.CONDITION,
                ClaimRecords.SAVED,
                ClusterTls.CONDITION)
            .flatMap(type -> Stream.ofNullable(byType.get(type)))
            .filter(one -> one.reason() != Reason.AsWanted)
            // A refused pod causes the other problems. A pod that is not ready is usually their
            // effect.
            .filter(one ->
                !one.type().equals(PodChecks.CONDITION)
                    || (one.reason() == Reason.Refused && findings.containsKey(one.type())))
            .findFirst();
    Phase phase;
    if (cluster.isMarkedForDeletion()) {
      phase = Phase.Deleting;
    } else if (!byType.containsKey(Condition.READY) || !byType.get(Condition.READY).holds()) {
      phase = before.phase() == Phase.Creating ? Phase.Creating : Phase.Unavailable;
    } else {
      phase = first.map(one -> isUpdate(one) ? Phase.Updating : Phase.Degraded).orElse(Phase.Ready);
    }
    return new ClusterState(
        phase,
        first.map(Condition::message).orElse(""),
        clusterId,
        foundClusters,
        formatVersion,
        capacity,
        used,
        free,
        pools,
        managedSettings,
        versions,
        problems,
        stopping,
        tls,
        conditions);
  }
}
