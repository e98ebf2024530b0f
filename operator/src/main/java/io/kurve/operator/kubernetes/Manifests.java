package io.kurve.operator.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.LabelSelectorRequirement;
import io.fabric8.kubernetes.api.model.Pod;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.DiskFiles;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.Pool;
import io.kurve.core.unit.ChunkserverHeap;
import io.kurve.operator.api.ClusterSpec;
import io.kurve.operator.api.ExternalEtcd;
import io.kurve.operator.api.FileSystemsSpec;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.api.MasterKeySpec;
import io.kurve.operator.api.Mesh;
import io.kurve.operator.api.PoolSpec;
import io.kurve.operator.api.TlsStep;
import io.kurve.operator.api.VolumeClaimsSpec;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What one cluster runs on, from its spec. Pure: the same spec gives the same objects. */
public final class Manifests {

  public static final String HOSTNAME = "kubernetes.io/hostname";

  /** The label of the chunkservers and claim agents of every pool but the default. */
  public static final String POOL = "kurve.io/pool";

  private final Templates templates;
  private final String cluster;
  private final String namespace;
  private final ClusterSpec spec;
  private final TlsStep tls;
  private final int etcdMembers;
  private final List<MasterKeySpec> masterKeys;
  private final Map<String, Object> values = new HashMap<>();

  /**
   * @param image for a cluster that names none
   * @param etcdMembers fewer than in the spec while etcd grows
   * @param masterKeys more than in the spec while volumes use a removed key
   */
  public Manifests(
      Templates templates,
      KurveCluster object,
      ClusterId id,
      String namespace,
      String image,
      TlsStep tls,
      int etcdMembers,
      List<MasterKeySpec> masterKeys) {
    this.masterKeys = masterKeys;
    this.etcdMembers = etcdMembers;
    this.templates = templates;
    this.cluster = Owned.name(object);
    this.namespace = namespace;
    this.spec = object.getSpec();
    this.tls = tls;
    values.put("cluster", cluster);
    values.put("clusterId", id.toString());
    values.put("namespace", namespace);
    values.put("secret", secretName(cluster));
    values.put("image", Objects.requireNonNullElse(spec.image(), image));
    values.put("cacheFolder", cacheFolder(id));
    values.put("cacheSize", FileSystemsSpec.cacheSizeOf(spec));
    values.put("cacheFreePercent", Integer.toString(FileSystemsSpec.cacheFreePercentOf(spec)));
    values.put("objectStores", objectStoresName(cluster));
    values.put("domainLabel", spec.failureDomainLabel());
    values.put(
        "storageNodes", Objects.requireNonNullElse(spec.chunkservers().nodeSelector(), Map.of()));
    values.put("storageTolerations", Placing.of(spec, PodRole.CHUNKSERVER).tolerations());
    values.put(
        "mds", mdsAddresses().stream().map(HostAndPort::toString).collect(Collectors.joining(",")));
    values.put(
        "etcdPeers",
        etcd(pod -> pod + "=https://" + host(pod, namespace) + ":" + ServerPorts.ETCD_PEER));
  }

  public static String poolOf(Pod chunkserver) {
    return chunkserver.getMetadata().getLabels().getOrDefault(POOL, Pool.DEFAULT);
  }

  /** On every node that has a volume host. */
  public static String cacheFolder(ClusterId id) {
    return "/var/lib/kurve/" + id + "/cache";
  }

  /** The Secret into which the operator copies the cluster's object stores. */
  public static String objectStoresName(String cluster) {
    return cluster + "-object-store-copies";
  }

  public static String secretName(String cluster) {
    return cluster + "-secret";
  }

  /**
   * Each server of a set has a Service of its own: its address stays while its pod comes and goes.
   */
  public static String host(String pod, String namespace) {
    return pod + "." + namespace + ".svc";
  }

  public static List<String> pods(String cluster, PodRole role, int count) {
    return IntStream.range(0, count).mapToObj(i -> cluster + "-" + role.label() + "-" + i).toList();
  }

  public List<String> etcdPods() {
    return pods(cluster, PodRole.ETCD, etcdMembers);
  }

  public List<String> mdsPods() {
    return pods(cluster, PodRole.MDS, spec.mds().replicas());
  }

  public List<HostAndPort> mdsAddresses() {
    return mdsPods().stream()
        .map(pod -> new HostAndPort(host(pod, namespace), ServerPorts.MDS))
        .toList();
  }

  private String etcd(UnaryOperator<String> ofPod) {
    return etcdPods().stream().map(ofPod).collect(Collectors.joining(","));
  }

  public Placing placing(PodRole role) {
    return Placing.of(spec, role);
  }

  /**
   * The MDS speaks gRPC, but its port is declared as TCP: a session is bound to its connection, and
   * a proxy that knows of gRPC would pool the connections (ADR 126).
   */
  public ObjectNode service(PodRole role, String pod) {
    List<Map<String, Object>> ports =
        role == PodRole.ETCD
            ? List.of(
                port("client", ServerPorts.ETCD_CLIENT, "https"),
                port("peer", ServerPorts.ETCD_PEER, "https"))
            : List.of(port("control", ServerPorts.MDS, "tcp"));
    return fill("service", role, Map.of("pod", pod, "ports", ports));
  }

  /**
   * For the servers that are dialed by pod address. A sidecar uses mutual TLS only towards the
   * addresses and ports of a Service, so the exempt metrics ports must not be listed.
   */
  public List<ObjectNode> meshServices() {
    if (spec.mesh() != Mesh.Sidecar) {
      return List.of();
    }
    List<Map<String, Object>> agent = List.of(port("control", ServerPorts.AGENT, "tcp"));
    return List.of(
        headless(
            PodRole.CHUNKSERVER,
            List.of(
                port("data", ServerPorts.CHUNKSERVER_DATA, "tcp"),
                port("control", ServerPorts.CHUNKSERVER_CONTROL, "tcp"))),
        headless(PodRole.METASERVER, List.of(port("files", ServerPorts.METASERVER, "tcp"))),
        headless(PodRole.DISK_AGENT, agent),
        headless(PodRole.CLAIM_AGENT, agent));
  }

  private ObjectNode headless(PodRole role, List<Map<String, Object>> ports) {
    return fill("headless-service", role, Map.of("ports", ports));
  }

  private static Map<String, Object> port(String name, int number, String appProtocol) {
    return new TreeMap<>(Map.of("name", name, "port", number, "appProtocol", appProtocol));
  }

  public ObjectNode etcd() {
    String storageClass = Objects.requireNonNullElse(spec.etcd().storageClassName(), "");
    ObjectNode set =
        workload(
            PodRole.ETCD,
            Map.of(
                "replicas",
                etcdMembers,
                "storageClass",
                storageClass,
                "memberSecret",
                MetastoreAccess.memberSecret(cluster)),
            List.of("spread"));
    if (!storageClass.isEmpty()) {
      SpotLabels.avoid(set, false, spec, templates);
    }
    return set;
  }

  public ObjectNode mds() {
    return workload(PodRole.MDS, Map.of("replicas", spec.mds().replicas()), List.of("spread"));
  }

  public ObjectNode metaservers() {
    // Kubernetes refuses two constraints with the same key.
    List<ObjectNode> spread =
        Stream.of(HOSTNAME, spec.failureDomainLabel())
            .distinct()
            .map(key -> fill("even-spread", PodRole.METASERVER, Map.of("key", key)))
            .toList();
    Optional<FileSystemsSpec> wanted = Optional.ofNullable(spec.fileSystems());
    Optional<String> key = wanted.map(FileSystemsSpec::recoveryPointKeySecret);
    Map<String, Object> values =
        new HashMap<>(Map.of("replicas", FileSystemsSpec.metaserversOf(spec), "spread", spread));
    key.map(EncryptionKeyMount::keyValues).ifPresent(values::putAll);
    ObjectNode workload =
        workload(
            PodRole.METASERVER,
            values,
            key.isPresent()
                ? List.of("object-stores", "encryption-key")
                : List.of("object-stores"));
    // Only if they are set, because an older image refuses these options.
    ArrayNode arguments = workload.withArray("/spec/template/spec/containers/0/args");
    wanted
        .map(FileSystemsSpec::recoveryPoints)
        .ifPresent(count -> arguments.add("--recovery-points").add(count.toString()));
    key.ifPresent(_ -> arguments.add("--recovery-point-key-file").add(EncryptionKeyMount.KEY_FILE));
    return workload;
  }

  /**
   * @param all also written data that was never uploaded; otherwise only the read cache
   */
  public ObjectNode cacheCleaner(boolean all) {
    return workload(
        PodRole.CACHE_CLEANER,
        Map.of("doomed", all ? "/mnt/*" : "/mnt/*/read"),
        List.of("privileged"));
  }

  private MetastoreAccess metastoreAccess() {
    ExternalEtcd external = spec.etcd().external();
    return external == null
        ? MetastoreAccess.own(
            templates,
            etcd(pod -> host(pod, namespace) + ":" + ServerPorts.ETCD_CLIENT),
            MetastoreAccess.clientSecret(cluster))
        : MetastoreAccess.external(templates, external);
  }

  /** The ConfigMap with the settings of the servers' logs and traces. */
  public ObjectNode telemetry() {
    return templates.fill(
        "telemetry-files", Map.of("cluster", cluster, "files", TelemetryFiles.of(spec)));
  }

  public ObjectNode daemonSet(PodRole role) {
    if (role == PodRole.VOLUME_HOST) {
      return workload(role, Map.of(), List.of("privileged", "object-stores"));
    }
    return workload(role, Map.of(), List.of("privileged"));
  }

  public ObjectNode diskAgents(Optional<AgentFolder> folder) {
    Map<String, Object> more = new HashMap<>();
    List<String> layers = new ArrayList<>(List.of("privileged"));
    if (spec.etcd().usesNodeFolders()) {
      more.put("etcdFolder", etcdFolder());
      layers.add("etcd-folder");
    }
    if (folder.isPresent()) {
      more.putAll(folder.get().templateValues());
      layers.add("disk-folder");
    }
    return workload(PodRole.DISK_AGENT, more, layers);
  }

  /** Short, whatever node and disk are called: it goes into labels. */
  public String chunkserverName(KurveDisk disk) {
    return cluster + "-chunkserver-" + Owned.digest(Owned.name(disk)).substring(0, 10);
  }

  public ObjectNode chunkserver(KurveDisk disk, KurveDisk.Claim claim, long diskBytes) {
    boolean isFile = DiskFiles.isFile(disk.getSpec().identity());
    Map<String, Object> more =
        Map.of(
            "store",
            isFile ? "/mnt/" + disk.getSpec().identity() : "/dev/kurve-disk",
            "volumeMode",
            isFile ? "Filesystem" : "Block",
            "name",
            chunkserverName(disk),
            "disk",
            Owned.name(disk),
            "node",
            disk.getSpec().node(),
            "memory",
            (ChunkserverHeap.bytesFor(diskBytes) >> 20) + "Mi",
            "storeId",
            claim.storeId(),
            "domain",
            claim.failureDomain());
    String volumeClaim = disk.getSpec().volumeClaim();
    ObjectNode set;
    if (isFile) {
      set = workload(PodRole.CHUNKSERVER, more, List.of());
      Templates.merge(set.withObject("/spec/template"), fill("on-file", PodRole.CHUNKSERVER, more));
    } else if (volumeClaim == null) {
      set = workload(PodRole.CHUNKSERVER, more, deviceLayers());
    } else {
      set =
          onClaim(
              PodRole.CHUNKSERVER,
              more,
              volumeClaim,
              claim.poolName(),
              Optional.of(claim.failureDomain()));
      set.withObject("/spec").remove("volumeClaimTemplates");
    }
    addToPool(set, claim.poolName());
    addOption(set, "--pool", claim.pool());
    addOption(set, "--zone", claim.zone());
    return set;
  }

  /** The pods of the pool default stay as they were before there were pools. */
  private static void addToPool(ObjectNode set, String pool) {
    if (!pool.equals(Pool.DEFAULT)) {
      set.withObject("/spec/template/metadata/labels").put(POOL, pool);
    }
  }

  private static void addOption(ObjectNode set, String option, @Nullable String value) {
    for (JsonNode container : set.at("/spec/template/spec/containers")) {
      if (value != null && container.path("name").asText().equals("kurve")) {
        container.withArrayProperty("args").add(option).add(value);
      }
    }
  }

  public ObjectNode volumeClaim(String name, VolumeClaimsSpec wanted) {
    return fill(
        "volume-claim",
        PodRole.CLAIM_AGENT,
        Map.of("claim", name, "storageClass", wanted.storageClassName(), "size", wanted.size()));
  }

  /**
   * @param domain empty if the claim belongs to no failure domain yet
   */
  public ObjectNode claimAgent(String claim, String pool, Optional<String> domain) {
    ObjectNode set = onClaim(PodRole.CLAIM_AGENT, Map.of(), claim, pool, domain);
    addToPool(set, pool);
    return set;
  }

  private ObjectNode onClaim(
      PodRole role, Map<String, ?> own, String claim, String pool, Optional<String> domain) {
    Map<String, String> nodes =
        new TreeMap<>(Objects.requireNonNullElse(spec.chunkservers().nodeSelector(), Map.of()));
    domain.ifPresent(value -> nodes.put(spec.failureDomainLabel(), value));
    Map<String, Object> more = new HashMap<>(own);
    more.put("claim", claim);
    more.put("nodes", nodes);
    List<String> layers = new ArrayList<>(deviceLayers());
    layers.add("on-claim");
    if (domain.isEmpty()) {
      spec.poolNamed(pool).map(PoolSpec::nodeSelector).ifPresent(nodes::putAll);
      more.put("spreadLabel", spec.zoneLabel(pool).orElse(spec.failureDomainLabel()));
      more.put(
          "samePool",
          pool.equals(Pool.DEFAULT)
              ? new LabelSelectorRequirement(POOL, "DoesNotExist", List.of())
              : new LabelSelectorRequirement(POOL, "In", List.of(pool)));
      layers.add("claim-spread");
    }
    ObjectNode set = workload(role, more, layers);
    SpotLabels.avoid(set, domain.isEmpty(), spec, templates);
    return set;
  }

  private List<String> deviceLayers() {
    return spec.chunkservers().nonRoot() ? List.of() : List.of("root");
  }

  /**
   * A local volume that only one pod's claim can have; it is called as that claim is.
   *
   * @param hostname its node's label kubernetes.io/hostname
   */
  public ObjectNode localVolume(PodRole role, String pod, String hostname, String path) {
    ObjectNode volume =
        fill("local-volume", role, Map.of("name", volumeName(pod), "hostname", hostname));
    boolean isDevice = role == PodRole.CHUNKSERVER && path.startsWith("/dev/");
    Templates.merge(
        volume, fill(isDevice ? "device-source" : "folder-source", role, Map.of("path", path)));
    return volume;
  }

  /** The name of a pod's claim, and of the local volume for that claim. */
  public static String volumeName(String pod) {
    return "data-" + pod;
  }

  /** The disk agent's pod hands it to etcd's user. */
  public String etcdFolder() {
    String dataDir = Objects.requireNonNullElse(spec.etcd().dataDir(), "/var/lib/kurve");
    return Path.of(dataDir, values.get("clusterId") + "/etcd").toString();
  }

  /**
   * @param unreadyMayGo whatever the others do; else one that runs goes only while enough are ready
   */
  public ObjectNode budget(PodRole role, int staying, boolean unreadyMayGo) {
    return fill(
        "budget",
        role,
        Map.of("staying", staying, "unready", unreadyMayGo ? "AlwaysAllow" : "IfHealthyBudget"));
  }

  /** Allows no eviction of the operator. */
  public ObjectNode operatorBudget() {
    return templates.fill("operator-budget", Map.of());
  }

  private ObjectNode workload(PodRole role, Map<String, ?> more, List<String> layers) {
    ObjectNode workload = withPod(role, more, layers, role == PodRole.MDS);
    workload
        .withObject("/spec/selector/matchLabels")
        .put(Owned.CLUSTER, cluster)
        .put(Owned.ROLE, role.label());
    return workload;
  }

  /** Its pod is what all have, then the layers, then the role's own, then the user's changes. */
  ObjectNode withPod(
      PodRole role, Map<String, ?> more, List<String> layers, boolean usesMetastore) {
    ObjectNode workload = fill(role.label(), role, more);
    ObjectNode pod = fill("pod", role, more);
    if (TelemetryFiles.areReadBy(role)) {
      Templates.merge(pod, fill("telemetry", role, more));
    }
    if (role.dialsByName()) {
      Templates.merge(pod, fill("hosts", role, more));
    }
    layers.forEach(layer -> Templates.merge(pod, fill(layer, role, more)));
    Templates.merge(pod, workload.at("/spec/template"));
    TlsMounts.addTo(pod, role, tls, cluster, templates);
    if (usesMetastore) {
      metastoreAccess().addTo(pod);
    }
    if (role == PodRole.MDS) {
      MasterKeyFiles.addTo(pod, templates, masterKeys);
    }
    ProxyVariables.addTo(pod, role, spec.proxy());
    MeshMembership.addTo(pod, role, spec.mesh(), templates);
    role.changes(spec).ifPresent(changes -> change(pod, role, changes));
    Placing.addFixedRules(pod, templates);
    if (role == PodRole.CHUNKSERVER || role == PodRole.ETCD) {
      Placing.toleratePressure(pod);
    }
    workload.withObject("/spec").set("template", pod);
    workload.withObject("/metadata/labels").put(Owned.ROLE, role.label());
    return workload;
  }

  private void change(ObjectNode pod, PodRole role, ClusterSpec.RoleSpec changes) {
    ObjectNode patch = JsonNodeFactory.instance.objectNode();
    if (changes.placement() != null) {
      patch.set("spec", templates.tree(changes.placement()));
      if (role == PodRole.CHUNKSERVER || role == PodRole.DISK_AGENT) {
        // Its own stay, and come last: of a user's for the same taint, the first counts.
        patch.withArray("/spec/tolerations").addAll(pod.withArray("/spec/tolerations"));
      }
    }
    if (changes.resources() != null) {
      patch
          .withObject("/spec")
          .putArray("containers")
          .addObject()
          .put("name", "kurve")
          .set("resources", templates.tree(changes.resources()));
      // A ResourceQuota asks init containers for limits too. They run before the server, so they
      // cost nothing more.
      pod.at("/spec/initContainers")
          .forEach(container ->
              Templates.merge(
                  container.withObjectProperty("resources"), templates.tree(changes.resources())));
    }
    Templates.merge(pod, patch);
    if (changes.podTemplatePatch() != null) {
      Templates.merge(pod, changes.podTemplatePatch());
    }
  }

  ObjectNode fill(String template, PodRole role, Map<String, ?> more) {
    Map<String, Object> all = new HashMap<>(values);
    all.put("role", role.label());
    all.putAll(more);
    return templates.fill(template, all);
  }
}
