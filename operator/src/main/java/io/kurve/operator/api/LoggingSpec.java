package io.kurve.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Pattern;
import org.jspecify.annotations.Nullable;

/** What the cluster's servers log. A field that is unset has the chart's value. */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record LoggingSpec(
    @JsonPropertyDescription("error, warn, info or debug.") @Pattern(Forms.LOG_LEVEL)
        @Nullable String level,
    @JsonPropertyDescription("The levels of single roles, which override level.")
        @Nullable RoleLevels roles,
    @JsonPropertyDescription("The level of the chunkservers' Raft library. Defaults to error.")
        @Pattern(Forms.LOG_LEVEL)
        @Nullable String raftLevel,
    @JsonPropertyDescription("text, or json for one object per line.") @Pattern("^(text|json)$")
        @Nullable String format) {

  /** The roles that run a server of Kurve. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record RoleLevels(
      @Pattern(Forms.LOG_LEVEL) @Nullable String mds,
      @Pattern(Forms.LOG_LEVEL) @Nullable String chunkserver,
      @Pattern(Forms.LOG_LEVEL) @Nullable String metaserver,
      @Pattern(Forms.LOG_LEVEL) @Nullable String diskAgent,
      @Pattern(Forms.LOG_LEVEL) @Nullable String volumeHost,
      @Pattern(Forms.LOG_LEVEL) @Nullable String keeper) {}
}
