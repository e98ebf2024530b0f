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
    @JsonPropertyDescription("What is wrong, or what is being done.") String message,
    @JsonPropertyDescription("Given once; it is in the metadata store and on every disk too.")
        @Nullable String clusterId,
    @JsonPropertyDescription("What the pool holds, after replication.") @Nullable String capacity,
    @Nullable String used,
    @JsonPropertyDescription("The largest volume that can be made.") @Nullable String free,
    @JsonPropertyDescription("The images that run, by role.") Map<String, List<String>> versions,
    @JsonPropertyDescription("All that the MDS finds wrong, each with its cure.")
        List<String> problems,
    @JsonPropertyDescription("The failure domain for which the operator has asked a stop permit.")
        @Nullable String stopping,
    List<Condition> conditions) {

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
