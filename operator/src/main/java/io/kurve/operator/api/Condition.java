package io.kurve.operator.api;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Required;

/** As Kubernetes has them, with a reason from a closed list. */
public record Condition(
    @Required String type,
    @Required @io.fabric8.generator.annotation.Pattern("^(True|False|Unknown)$") String status,
    @Required Reason reason,
    @JsonPropertyDescription("The cause and, if action is needed, the remedy.") String message,
    long observedGeneration,
    String lastTransitionTime) {

  public static final String READY = "Ready";

  /** For a printer column. */
  static final String OF_READY = ".status.conditions[?(@.type==\"Ready\")]";

  public boolean holds() {
    return status.equals("True");
  }
}
