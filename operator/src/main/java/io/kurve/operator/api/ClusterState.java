package io.kurve.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The status of a {@link KurveCluster}. */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record ClusterState(
    Phase phase,
    @JsonPropertyDescription("The current problem, or the operation in progress.") String message,
    @JsonPropertyDescription(
            "The cluster's id. It is assigned once and is also recorded in the metadata store and"
                + " on every disk.")
        @Nullable String clusterId,
    @JsonPropertyDescription(
            "The ids of earlier clusters whose data keeps this cluster from starting.")
        @Nullable List<String> foundClusters,
    @JsonPropertyDescription("The format of the stored data. It is absent for cluster format 1.")
        @Nullable Integer formatVersion,
    @JsonPropertyDescription("The usable capacity of all pools, after replication.")
        @Nullable String capacity,
    @Nullable String used,
    @JsonPropertyDescription("The size of the largest volume that can be created in any pool.")
        @Nullable String free,
    @JsonPropertyDescription("The capacity of each pool. It is absent for cluster format 1.")
        @Nullable List<PoolState> pools,
    @JsonPropertyDescription(
            "The fields of rebuild and scrub that the spec sets. When one leaves the spec, its default returns.")
        @Nullable List<String> managedSettings,
    @JsonPropertyDescription("The running images, by role.") Map<String, List<String>> versions,
    @JsonPropertyDescription("All problems that the MDS reports, each with its remedy.")
        List<String> problems,
    @JsonPropertyDescription(
            "The failure domain for which the operator has requested a stop permit.")
        @Nullable String stopping,
    @JsonPropertyDescription("It is absent while TLS is disabled.") @Nullable TlsSummary tls,
    List<Condition> conditions) {

  /** One pool, as the MDS has reported it last. */
  public record PoolState(
      String name,
      int replicas,
      @JsonPropertyDescription("What replicas of the same data never share: a server or a zone.")
          String failureDomain,
      int disks,
      String capacity,
      String used,
      String free) {}

  /** In one word. */
  public enum Phase {
    Creating,
    Ready,
    Updating,
    Degraded,
    Unavailable,
    Deleting
  }
}
