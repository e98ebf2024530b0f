package io.kurve.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.ValidationRule;
import org.jspecify.annotations.Nullable;

/** Mutual TLS between a cluster's processes. */
@JsonInclude(JsonInclude.Include.NON_NULL)
@ValidationRule(
    value = "!has(self.caSecret) || !has(self.caGeneration)",
    message =
        "remove caGeneration: with caSecret, only a new CA in that Secret revokes certificates")
public record TlsSpec(
    @JsonPropertyDescription(
            "Optional uses TLS, but still admits plain clients that have the cluster key. Required"
                + " admits only TLS. If unset, a cluster keeps its mode, and a new cluster with the"
                + " operator's image starts as Optional.")
        @Nullable Mode mode,
    @JsonPropertyDescription(
            "A Secret in the operator's namespace with your own CA in tls.crt and tls.key. If unset,"
                + " the operator creates a CA.")
        @Pattern(Forms.OBJECT_NAME)
        @Nullable String caSecret,
    @JsonPropertyDescription(
            "Change this number to replace the operator's CA, which revokes all certificates.")
        @Min(0)
        @Nullable Integer caGeneration,
    @JsonPropertyDescription(
            "Switches to Required even while plain clients are attached. Their I/O stops.")
        @Nullable Boolean disconnectPlainClients) {

  /** What a cluster without {@code spec.tls} has. */
  public static final TlsSpec UNSET = new TlsSpec(null, null, null, null);

  /** What the administrator wants. */
  public enum Mode {
    Disabled,
    Optional,
    Required;

    /** The step at which the switch to this mode is complete. */
    public TlsStep step() {
      return switch (this) {
        case Disabled -> TlsStep.Disabled;
        case Optional -> TlsStep.Optional;
        case Required -> TlsStep.Required;
      };
    }
  }
}
