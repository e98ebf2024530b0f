package io.kurve.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import io.kurve.core.metadata.Pool;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A pool, and the disks that it gets. */
@JsonInclude(JsonInclude.Include.NON_NULL)
@ValidationRule(
    value = "size(self.devices) > 0 || has(self.volumeClaims)",
    message = "a pool needs devices or volumeClaims")
@ValidationRule(
    value = "!has(self.volumeClaims) || size(self.name) <= 18",
    message = "with volumeClaims, a pool's name is part of pod names: use at most 18 characters")
public record PoolSpec(
    @JsonPropertyDescription("The name for the StorageClass parameter pool.")
        @Required
        @Size(max = 63)
        @Pattern(Forms.SHORT_NAME)
        @ValidationRule(
            value = "self != '" + Pool.DEFAULT + "'",
            message = "spec.pool and spec.chunkservers describe the pool " + Pool.DEFAULT)
        String name,
    @Default("3") @Min(1) @Max(Pool.MOST_REPLICAS) int replicas,
    @JsonPropertyDescription("Which of the selected disks the pool takes.") @Default("Any")
        ClusterSpec.DeviceClass deviceClass,
    @JsonPropertyDescription(
            "Limits devices and volumeClaims to some of the nodes of chunkservers.nodeSelector.")
        @Nullable Map<String, String> nodeSelector,
    @JsonPropertyDescription("Selectors for the pool's disks, as in chunkservers.devices.")
        @Default("[]")
        @Size(max = 1000)
        List<ClusterSpec.DeviceSelector> devices,
    @JsonPropertyDescription("Claims of another StorageClass to use as the pool's disks.")
        @Nullable VolumeClaimsSpec volumeClaims,
    @JsonPropertyDescription(PoolSpec.SNAPSHOT_RESERVE) @Min(0) @Max(100)
        @Nullable Integer snapshotReservePercent) {

  static final String SNAPSHOT_RESERVE =
      "How much of a volume's mapped size is kept free for writes after its snapshots. It needs cluster format 3. If unset, the pool keeps its value, which is 20 for a new pool.";
}
