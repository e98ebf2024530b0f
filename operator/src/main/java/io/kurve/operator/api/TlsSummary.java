package io.kurve.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import org.jspecify.annotations.Nullable;

/** The part of a cluster's status that is about TLS. */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record TlsSummary(
    @JsonPropertyDescription(
            "The step in force. Accepting and Dialing lie between Disabled and Optional.")
        TlsStep step,
    @JsonPropertyDescription("When the first of the certificates expires, unless it is renewed.")
        @Nullable String certificateExpiry,
    @JsonPropertyDescription("When the CA expires.") @Nullable String caExpiry) {}
