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
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Storage that needs no spare disk. */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record StorageSpec(
    @JsonPropertyDescription(
            "A folder on each storage node, in which preallocated files serve as disks of the pool default.")
        @Nullable Folder folder) {

  /** Where the files are, and how much space they take. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Folder(
      @JsonPropertyDescription(
              "An absolute path on ext4 or XFS. It is created if it is missing. A change applies only once the cluster has no file in the old folder.")
          @Default("/var/lib/kurve")
          @Size(max = 255)
          @Pattern("^(/[.]?[^/.:$][^/:$]*)+/?$")
          @ValidationRule(
              value =
                  "!self.matches('^/(boot|dev|etc|proc|run|sys|tmp|var/run|var/tmp|var/lib/kubelet)(/|$)')",
              message =
                  "the system owns or clears this folder, so data is not durable there: use one such as /var/lib/kurve")
          String path,
      @JsonPropertyDescription(
              "The total size of the files on each node, such as 20Gi. Raising it by 2Gi or more adds a file. Lowering it removes none.")
          @Required
          @Size(max = 20)
          @Pattern("^[0-9]{1,6}([.][0-9]{1,3})?[MGT]i?$")
          @ValidationRule(
              value = "isQuantity(self) && !quantity(self).isLessThan(quantity('2Gi'))",
              message = "a folder needs a size of at least 2Gi")
          String size,
      @JsonPropertyDescription(
              "The share of the file system that a new file must leave free: the kubelet's eviction threshold. Kurve adds a margin of 5 percent, at most 5Gi.")
          @Default("15")
          @Min(0)
          @Max(90)
          int freePercent,
      @JsonPropertyDescription(
              "Limits the folder to some of the nodes of chunkservers.nodeSelector.")
          @Nullable Map<String, String> nodeSelector) {}
}
