package io.kurve.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Size;
import org.jspecify.annotations.Nullable;

/** What the cluster's servers trace. A field that is unset has the chart's value. */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record TracingSpec(
    @JsonPropertyDescription(
            "The URL of an OTLP/HTTP receiver, such as http://collector.monitoring:4318, or off.")
        @Pattern("^(off|https?://[-A-Za-z0-9.:\\[\\]]+(/[-A-Za-z0-9._~/]*)?)$")
        @Size(max = 1000)
        @Nullable String endpoint,
    @JsonPropertyDescription("One in this many I/O requests is traced. With 0, none is sampled.")
        @Min(0)
        @Max(1_000_000)
        @Nullable Integer sampleOneIn,
    @JsonPropertyDescription(
            "An I/O request that takes this long is traced. With 0, none counts as slow.")
        @Min(0)
        @Max(1_000_000)
        @Nullable Integer slowMilliseconds) {}
