package io.kurve.operator.reconcile;

import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.ClusterState;
import io.kurve.operator.api.ClusterState.Phase;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.Reason;
import io.kurve.operator.api.TlsSummary;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Statuses;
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

  private final Statuses statuses;
  private final KurveCluster cluster;
  private final ClusterState before;
  private final Map<String, Finding> findings = new TreeMap<>();

  public @Nullable String clusterId;

  /** Unlike the other fields, each pass finds these anew. */
  public @Nullable List<String> foundClusters;

  public @Nullable Integer formatVersion;
  public @Nullable String capacity;
  public @Nullable String used;
  public @Nullable String free;
  public @Nullable List<ClusterState.PoolState> pools;
  public @Nullable List<String> managedSettings;
  public @Nullable String stopping;
  public @Nullable TlsSummary tls;
  public Map<String, List<String>> versions;
  public List<String> problems;

  public Report(Statuses statuses, KurveCluster cluster) {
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
  public void findPods(Finding pods) {
    find(ClusterConditions.PODS_READY, pods);
    if (!pods.holds()) {
      addProblem(ClusterConditions.HEALTHY, pods);
    }
  }

  /** A problem that this pass has found earlier stays in the condition. */
  public void addProblem(String type, Finding problem) {
    findings.merge(type, problem, (earlier, _) -> earlier.holds() ? problem : earlier);
  }

  /** Whether an earlier pass has written the condition. */
  public boolean had(String type) {
    return earlierReason(type).isPresent();
  }

  public Optional<Reason> earlierReason(String type) {
    return before.conditions().stream()
        .filter(one -> one.type().equals(type))
        .map(Condition::reason)
        .findFirst();
  }

  /** Returns whether nothing is wrong or under way. */
  public boolean write() {
    statuses.write(cluster, ClusterState::conditions, findings, this::state);
    return cluster.getStatus().phase() == Phase.Ready;
  }

  private static boolean isUpdate(Condition condition) {
    return condition.type().equals(ClusterConditions.UP_TO_DATE)
        || (condition.type().equals(ClusterConditions.TLS_UP_TO_DATE)
            && !condition.reason().warns());
  }

  private ClusterState state(List<Condition> conditions) {
    Map<String, Condition> byType =
        conditions.stream().collect(Collectors.toMap(Condition::type, one -> one));
    Optional<Condition> first =
        Stream.of(
                ClusterConditions.DELETION_BLOCKED,
                ClusterConditions.MESH_MATCHES,
                ClusterConditions.PODS_READY,
                Condition.READY,
                ClusterConditions.UP_TO_DATE,
                ClusterConditions.HEALTHY,
                ClusterConditions.POOLS_READY,
                ClusterConditions.POLICY_APPLIED,
                ClusterConditions.MASTER_KEYS_READY,
                ClusterConditions.OBJECT_STORES_READY,
                ClusterConditions.CLAIMS_SAVED,
                ClusterConditions.TLS_UP_TO_DATE)
            .flatMap(type -> Stream.ofNullable(byType.get(type)))
            .filter(one -> one.reason() != Reason.AsWanted)
            // A refused pod causes the other problems. A pod that is not ready is usually their
            // effect.
            .filter(one ->
                !one.type().equals(ClusterConditions.PODS_READY)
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
