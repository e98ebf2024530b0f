package io.kurve.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import io.fabric8.kubernetes.api.model.Toleration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** What is wanted of a {@link KurveCluster}. The API server fills the defaults in. */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record ClusterSpec(
    @JsonPropertyDescription("Of all its pods; the operator's own if none is named.")
        @Nullable String image,
    @JsonPropertyDescription("The metadata store, which the operator runs.")
        @Default("{\"members\":3}")
        @ValidationRule(
            value = Forms.UNCHANGED,
            message = "etcd can't be changed once the cluster is made")
        Etcd etcd,
    @JsonPropertyDescription("The metadata servers; one of them leads.")
        @Default("{\"replicas\":3}")
        Mds mds,
    @JsonPropertyDescription("Which disks hold the data; each gets a chunkserver.") @Required
        Chunkservers chunkservers,
    @JsonPropertyDescription("Replicas lie on nodes that differ in this label.")
        @Default("kubernetes.io/hostname")
        @ValidationRule(
            value = Forms.UNCHANGED,
            message = "the failure domain can't be changed once the cluster is made")
        String failureDomainLabel,
    @JsonPropertyDescription("With fewer than 3 replicas I/O waits whenever a disk is away.")
        @Default("{\"replicas\":3,\"copysets\":16,\"deviceClass\":\"Any\"}")
        @ValidationRule(
            value = Forms.UNCHANGED,
            message = "the pool can't be changed once the cluster is made")
        Pool pool,
    @JsonPropertyDescription("Resources, placement and patches for the pods of each kind.")
        @Nullable Roles roles,
    @JsonPropertyDescription(
            "Retain leaves disks, metadata and key: the same cluster applied again finds them.")
        @Default("Retain")
        DeletionPolicy deletionPolicy,
    @JsonPropertyDescription("The cluster's name, to allow Wipe.") @Nullable String confirmWipe) {

  /** The metadata store that the operator runs. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Etcd(
      @Default("3")
          @ValidationRule(value = "self == 1 || self == 3", message = "etcd has 1 or 3 members")
          int members,
      @JsonPropertyDescription(
              "Of its claims, never one of Kurve; without one, a folder on each of some nodes.")
          @Nullable String storageClassName) {}

  /** One of them leads. */
  public record Mds(@Default("3") @Min(1) @Max(5) int replicas) {}

  /** Where data lies. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Chunkservers(
      @JsonPropertyDescription("Nodes whose disks are looked at; all if none is given.")
          @Nullable Map<String, String> nodeSelector,
      @JsonPropertyDescription("An empty disk that one of these matches is formatted.")
          @Required
          @Size(min = 1, max = 1000)
          List<DeviceSelector> devices,
      @JsonPropertyDescription("For container runtimes that hand devices over to a pod's user.")
          @Default("false")
          boolean nonRoot) {}

  /** Names disks in one way. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  @ValidationRule(
      value =
          "[has(self.serial), has(self.wwn), has(self.byId), has(self.filter)].exists_one(given, given)",
      message = "name a device by exactly one of serial, wwn, byId and filter")
  public record DeviceSelector(
      @Size(min = 1, max = 255) @Nullable String serial,
      @Size(min = 1, max = 255) @Nullable String wwn,
      @JsonPropertyDescription("A name in /dev/disk/by-id; * stands for any text.")
          @Pattern("^[^/]+$")
          @Nullable String byId,
      @JsonPropertyDescription(
              "All that fit; an empty one takes every empty disk. Never a loop device.")
          @Nullable Filter filter) {}

  /** What is not said does not count. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Filter(
      @JsonPropertyDescription("* stands for any text.") @Nullable String model,
      @Pattern(Forms.SIZE) @Nullable String minSize,
      @Pattern(Forms.SIZE) @Nullable String maxSize) {}

  /** The pool that the cluster is born with. */
  public record Pool(
      @Default("3") @Min(1) @Max(7) int replicas,
      @JsonPropertyDescription("Raft groups; at least as many as there will be disks.")
          @Default("16")
          @Min(1)
          @Max(4096)
          int copysets,
      @Default("Any") DeviceClass deviceClass) {}

  /** Which of the selected disks a pool takes. */
  public enum DeviceClass {
    Any,
    Ssd,
    Hdd
  }

  /** What becomes of the data when the cluster is deleted. */
  public enum DeletionPolicy {
    Retain,
    Wipe
  }

  /** Changes to the pods of each kind. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Roles(
      @Nullable RoleSpec etcd,
      @Nullable RoleSpec mds,
      @Nullable RoleSpec chunkserver,
      @Nullable RoleSpec diskAgent,
      @Nullable RoleSpec volumeHost,
      @Nullable RoleSpec keeper) {}

  /** Laid over what the operator would make, in this order. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record RoleSpec(
      @Nullable ResourceRequirements resources,
      @Nullable Placement placement,
      @JsonPropertyDescription(
              "Part of a pod template. Lists of named things are merged by name; the container is called kurve.")
          @Nullable ObjectNode podTemplatePatch) {}

  /** As in a pod's spec. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Placement(
      @Nullable Map<String, String> nodeSelector,
      @Nullable List<Toleration> tolerations,
      @Nullable ObjectNode affinity) {}
}
