package io.kurve.operator.api;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;

/** Whether and when the operator moves pods off an unresponsive node. */
public record FailoverSpec(
    @Default("true") boolean enabled,
    @JsonPropertyDescription(
            "How long a kubelet's Lease must stay unchanged before the node's pods are moved.")
        @Default("" + FailoverSpec.DEFAULT_TIMEOUT_SECONDS)
        @Min(FailoverSpec.SHORTEST_TIMEOUT_SECONDS)
        @Max(FailoverSpec.MAX_TIMEOUT_SECONDS)
        int nodeTimeoutSeconds) {

  private static final int DEFAULT_TIMEOUT_SECONDS = 20;

  /** A healthy kubelet renews its Lease every 10 s. */
  public static final int SHORTEST_TIMEOUT_SECONDS = 15;

  public static final int MAX_TIMEOUT_SECONDS = 3600;

  static final String DEFAULTS_JSON =
      "{\"enabled\":true,\"nodeTimeoutSeconds\":" + DEFAULT_TIMEOUT_SECONDS + "}";

  public static final FailoverSpec DEFAULTS = new FailoverSpec(true, DEFAULT_TIMEOUT_SECONDS);
}
