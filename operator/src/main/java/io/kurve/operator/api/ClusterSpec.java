package io.kurve.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import io.fabric8.kubernetes.api.model.Toleration;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.Pools;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What is wanted of a {@link KurveCluster}. The API server fills the defaults in. */
@JsonInclude(JsonInclude.Include.NON_NULL)
@ValidationRule(
    value =
        "size(self.chunkservers.devices) > 0 || has(self.chunkservers.volumeClaims) || (has(self.pools) && size(self.pools) > 0) || (has(self.storage) && has(self.storage.folder))",
    message =
        "chunkservers.devices should have at least 1 item, unless storage.folder, chunkservers.volumeClaims or pools is set")
@ValidationRule(
    value =
        "!has(self.zones) || !has(self.zones.pools) || self.zones.pools.all(name, name == 'default' || (has(self.pools) && self.pools.exists(pool, pool.name == name)))",
    message = "zones.pools can name only default and the entries of pools")
@ValidationRule(
    value =
        "!has(self.masterKeys) || size(self.masterKeys) == 0 || (has(self.tls) && has(self.tls.mode) && self.tls.mode == 'Required')",
    message = "masterKeys needs tls.mode Required")
@ValidationRule(
    value = "has(self.mesh) ? has(oldSelf.mesh) && self.mesh == oldSelf.mesh : !has(oldSelf.mesh)",
    message =
        "mesh can't be added, changed or removed after the cluster is created, because replaced pods could not reach the others")
public record ClusterSpec(
    @JsonPropertyDescription(
            "The image for all pods of the cluster. Defaults to the operator's image.")
        @Nullable String image,
    @JsonPropertyDescription(
            "Raises the format of the stored data once all pods match the spec. Older images can't"
                + " be used afterwards. If unset, an existing cluster keeps its format. A new"
                + " cluster always starts with the newest.")
        @Min(ClusterFormat.FIRST)
        @Max(ClusterFormat.NEWEST)
        @ValidationRule(value = "self >= oldSelf", message = "the format can't be lowered")
        @Nullable Integer formatVersion,
    @JsonPropertyDescription("The metadata store. The operator runs it, unless external is set.")
        @Default("{\"members\":3}")
        @ValidationRule(
            value =
                "self.members >= oldSelf.members && (has(self.storageClassName) ?"
                    + " has(oldSelf.storageClassName) && self.storageClassName =="
                    + " oldSelf.storageClassName : !has(oldSelf.storageClassName))",
            message =
                "etcd can't be changed after the cluster is created, except for more members, dataDir, and the endpoints and Secrets of external")
        @ValidationRule(
            value = "has(self.external) == has(oldSelf.external)",
            message =
                "etcd.external can't be added or removed after the cluster is created, because the"
                    + " metadata would stay behind")
        Etcd etcd,
    @JsonPropertyDescription(
            "The metadata servers (MDS). One is the leader; the others are standbys.")
        @Default("{\"replicas\":3}")
        Mds mds,
    @JsonPropertyDescription(
            "The storage nodes, and the disks of the pool default. Each disk gets one chunkserver.")
        @Default("{\"devices\":[],\"nonRoot\":false}")
        Chunkservers chunkservers,
    @JsonPropertyDescription("Storage for nodes without a spare disk.")
        @Nullable StorageSpec storage,
    @JsonPropertyDescription(
            "The node label that defines failure domains. Replicas of the same data are placed on"
                + " nodes with different values.")
        @Default("kubernetes.io/hostname")
        @ValidationRule(
            value = Forms.UNCHANGED,
            message = "the failure domain can't be changed after the cluster is created")
        String failureDomainLabel,
    @JsonPropertyDescription(
            "The pool default. With fewer than 3 replicas, I/O stalls whenever a disk is down.")
        @Default("{\"replicas\":3,\"copysets\":16,\"deviceClass\":\"Any\"}")
        @ValidationRule(
            value =
                "self.replicas >= oldSelf.replicas && self.copysets == oldSelf.copysets && self.deviceClass == oldSelf.deviceClass",
            message =
                "the pool can't be changed after the cluster is created, except for more replicas and snapshotReservePercent")
        Pool pool,
    @JsonPropertyDescription("More pools, each with disks of its own. They need cluster format 2.")
        @Size(max = Pools.MOST_POOLS - 1)
        @ValidationRule(
            value = "self.all(one, self.exists_one(other, other.name == one.name))",
            message = "each pool needs a name of its own")
        @ValidationRule(
            value =
                "self.all(now, oldSelf.all(old, old.name != now.name || (old.replicas <= now.replicas && old.deviceClass == now.deviceClass)))",
            message =
                "a pool's replicas and deviceClass can't be changed, except that the replicas can rise")
        @Nullable List<PoolSpec> pools,
    @JsonPropertyDescription(
            "Places replicas of the same data in different racks or zones. It needs cluster format 2, and can be set on a running cluster.")
        @Nullable ZonesSpec zones,
    @JsonPropertyDescription("Limits on rebuilding and rebalancing. They need cluster format 2.")
        @Nullable RebuildSpec rebuild,
    @JsonPropertyDescription("The schedule of the scrub. Changing it needs cluster format 2.")
        @Nullable ScrubSpec scrub,
    @JsonPropertyDescription(
            "Moves pods off a node that has lost power or network. It is on by default.")
        @Default(FailoverSpec.DEFAULTS_JSON)
        @Nullable FailoverSpec failover,
    @JsonPropertyDescription(
            "Rebuilds the disks of a deleted Node, and moves etcd members off deleted and drained nodes. Defaults to true.")
        @Nullable Boolean replaceNodes,
    @JsonPropertyDescription(
            "Starts a new cluster although selected disks or the folder hold an earlier cluster's data. That data is not touched. Defaults to false.")
        @Nullable Boolean ignoreEarlierClusters,
    @JsonPropertyDescription("The metaservers and the disk caches of shared file systems.")
        @Nullable FileSystemsSpec fileSystems,
    @JsonPropertyDescription("Mutual TLS on all connections. It can be changed under I/O.")
        @Nullable TlsSpec tls,
    @JsonPropertyDescription(
            "Runs the pods inside an Istio mesh. It must equal the chart's value mesh, and can't be changed. If unset, the pods opt out of meshes.")
        @Nullable Mesh mesh,
    @JsonPropertyDescription("The S3 buckets in which shared file systems can keep their data.")
        @Size(max = 32)
        @ValidationRule(
            value = "self.all(one, self.exists_one(other, other.name == one.name))",
            message = "each object store needs a name of its own")
        @Nullable List<ObjectStoreSpec> objectStores,
    @JsonPropertyDescription(
            "The keys for encrypted volumes. They need cluster format 3 and the TLS mode Required. A change restarts the MDS.")
        @Size(max = 32)
        @ValidationRule(
            value = "self.all(one, self.exists_one(other, other.name == one.name))",
            message = "each master key needs a name of its own")
        @ValidationRule(
            value =
                "self.all(one, oldSelf.all(old, old.name != one.name || has(old.secret) == has(one.secret)))",
            message =
                "a master key can't move between secret and vault, so add a key with a new name")
        @Nullable List<MasterKeySpec> masterKeys,
    @JsonPropertyDescription(
            "The HTTP proxy for S3. A change restarts the MDS, the metaservers and the volume hosts.")
        @Nullable ProxySpec proxy,
    @JsonPropertyDescription("The level and the format of the logs. A change restarts no pod.")
        @Nullable LoggingSpec logging,
    @JsonPropertyDescription("OpenTelemetry traces. A change restarts no pod.")
        @Nullable TracingSpec tracing,
    @JsonPropertyDescription("Resources, placement and patches for the pods of each role.")
        @Nullable Roles roles,
    @JsonPropertyDescription(
            "What happens when this object is deleted. Retain keeps the disks, the metadata and the"
                + " key, so applying the same cluster again restores it. Wipe destroys all data.")
        @Default("Retain")
        DeletionPolicy deletionPolicy,
    @JsonPropertyDescription("Set to the cluster's name to confirm deletionPolicy Wipe.")
        @Nullable String confirmWipe) {

  /** The pool default, and then the entries of {@link #pools}. */
  public List<PoolSpec> allPools() {
    PoolSpec first =
        new PoolSpec(
            io.kurve.core.metadata.Pool.DEFAULT,
            pool.replicas(),
            pool.deviceClass(),
            null,
            chunkservers.devices(),
            chunkservers.volumeClaims(),
            pool.snapshotReservePercent());
    return Stream.concat(Stream.of(first), Stream.ofNullable(pools).flatMap(List::stream)).toList();
  }

  public boolean replacesNodes() {
    return !Boolean.FALSE.equals(replaceNodes);
  }

  public List<MasterKeySpec> allMasterKeys() {
    return masterKeys == null ? List.of() : masterKeys;
  }

  public Optional<PoolSpec> poolNamed(String name) {
    return allPools().stream().filter(one -> one.name().equals(name)).findFirst();
  }

  /** Empty unless the pool's replicas are to be in different zones. */
  public Optional<String> zoneLabel(String poolName) {
    return Optional.ofNullable(zones)
        .filter(wanted -> wanted.pools() == null || wanted.pools().contains(poolName))
        .map(ZonesSpec::label);
  }

  /** The metadata store. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  @ValidationRule(
      value =
          "[has(self.dataDir), has(self.storageClassName), has(self.external)].filter(given, given).size() <= 1",
      message = "set only one of dataDir, storageClassName and external")
  public record Etcd(
      @Default("3")
          @ValidationRule(
              value = "self == 1 || self == 3",
              message = "etcd must have 1 or 3 members")
          int members,
      @JsonPropertyDescription(
              "The StorageClass for etcd's claims; it must not be a Kurve class. If unset, each"
                  + " member uses a local directory on its node.")
          @Size(max = 253)
          @Nullable String storageClassName,
      @JsonPropertyDescription(
              "The absolute path on the nodes under which members without a StorageClass keep their"
                  + " data. It must survive a reboot. Defaults to /var/lib/kurve. A change does not"
                  + " move a member that has data.")
          @Pattern("^(/[.]?[^/.][^/]*)+/?$")
          @Nullable String dataDir,
      @JsonPropertyDescription(
              "An etcd that you run. The operator then runs none, and ignores members.")
          @Nullable ExternalEtcd external) {

    /** Whether the members keep their data in folders of their nodes. */
    public boolean usesNodeFolders() {
      return storageClassName == null && external == null;
    }
  }

  /** One of them leads. */
  public record Mds(@Default("3") @Min(1) @Max(5) int replicas) {}

  /** Where data lies. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Chunkservers(
      @JsonPropertyDescription("The nodes whose disks are discovered. Defaults to all nodes.")
          @Nullable Map<String, String> nodeSelector,
      @JsonPropertyDescription(
              "Selectors for the disks to use. An empty disk that matches any selector is"
                  + " formatted.")
          @Default("[]")
          @Size(max = 1000)
          List<DeviceSelector> devices,
      @JsonPropertyDescription(
              "Claims of another StorageClass to use as disks, spread over the failure domains.")
          @Nullable VolumeClaimsSpec volumeClaims,
      @JsonPropertyDescription(
              "A node gets its first disk only while fewer than this many nodes store data. No disk is removed for this limit. If unset or 0, there is no limit.")
          @Min(0)
          @Nullable Integer maxNodes,
      @JsonPropertyDescription(
              "Runs chunkservers as a non-root user. Needs a container runtime that gives the pod's"
                  + " user ownership of its devices.")
          @Default("false")
          boolean nonRoot) {}

  /** Names disks in one way. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  @ValidationRule(
      value =
          "[has(self.serial), has(self.wwn), has(self.byId), has(self.byPath), has(self.filter)].exists_one(given, given)",
      message = "name a device by exactly one of serial, wwn, byId, byPath and filter")
  public record DeviceSelector(
      @Size(min = 1, max = 255) @Nullable String serial,
      @Size(min = 1, max = 255) @Nullable String wwn,
      @JsonPropertyDescription("A name in /dev/disk/by-id; * matches any text.") @Pattern("^[^/]+$")
          @Nullable String byId,
      @JsonPropertyDescription(
              "A full name in /dev/disk/by-path, for a disk that has no other name.")
          @Pattern("^[^/*]+$")
          @Nullable String byPath,
      @JsonPropertyDescription(
              "Selects all local disks that match. An empty filter selects every empty one. Loop devices, partitions and remote disks never match.")
          @Nullable Filter filter) {}

  /** What is not said does not count. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Filter(
      @JsonPropertyDescription("The disk model; * matches any text.") @Nullable String model,
      @Pattern(Forms.SIZE) @Nullable String minSize,
      @Pattern(Forms.SIZE) @Nullable String maxSize) {}

  /** The pool default, which the bootstrap creates. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Pool(
      @Default("3") @Min(1) @Max(7) int replicas,
      @JsonPropertyDescription(
              "The number of Raft groups at first. More are added as the pool gets disks.")
          @Default("16")
          @Min(1)
          @Max(4096)
          int copysets,
      @Default("Any") DeviceClass deviceClass,
      @JsonPropertyDescription(PoolSpec.SNAPSHOT_RESERVE) @Min(0) @Max(100)
          @Nullable Integer snapshotReservePercent) {}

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
      @Nullable RoleSpec metaserver,
      @Nullable RoleSpec diskAgent,
      @Nullable RoleSpec volumeHost,
      @Nullable RoleSpec keeper,
      @Nullable RoleSpec backup) {}

  /** Laid over what the operator would make, in this order. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record RoleSpec(
      @Nullable ResourceRequirements resources,
      @Nullable Placement placement,
      @JsonPropertyDescription(
              "A partial pod template that is merged into the role's pods. Lists of named items are"
                  + " merged by name; the container is named kurve.")
          @Nullable ObjectNode podTemplatePatch) {}

  /** As in a pod's spec. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Placement(
      @Nullable Map<String, String> nodeSelector,
      @Nullable List<Toleration> tolerations,
      @Nullable ObjectNode affinity) {}
}
