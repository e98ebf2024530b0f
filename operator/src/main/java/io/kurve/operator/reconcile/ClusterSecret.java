package io.kurve.operator.reconcile;

import io.fabric8.kubernetes.api.model.Secret;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.Pool;
import io.kurve.operator.api.ClusterSpec;
import io.kurve.operator.api.ExternalEtcd;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.kubernetes.Manifests;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import io.kurve.pki.Issued;
import io.kurve.protocol.control.ClusterContact;
import io.kurve.protocol.handshake.ClusterKey;
import io.kurve.protocol.tls.TlsMaterial;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A cluster's id and keys, and the order to make it (rule 28).
 *
 * <pre>
 *   no Secret, no id in the status ──one create──> id, keys, the order
 *   an MDS of that id has answered ──one update──> id, keys            only now disks are taken
 * </pre>
 *
 * Nothing puts the order back, except that {@code DiskRecoverySteps} lets etcd begin anew. Pods
 * read it at each start: without it an empty etcd stays empty, and an MDS makes no cluster. The
 * Secret outlives a cluster whose data is retained.
 */
public record ClusterSecret(Secret secret) {

  private static final String ID = "cluster-id";
  private static final String KEY = "cluster.key";
  private static final String SHAPE = "shape";
  private static final String ETCD_CERTIFICATE = "etcd.crt";
  private static final String ETCD_KEY = "etcd.key";
  private static final String FORMER_ID = "former-cluster-id";
  private static final String RESTORED_CLAIMS = "restored-claims";
  private static final String ETCD_VERSION = "etcd-version";
  private static final String NEWEST_ETCD = "3.6";
  public static final String LAST_RECOVERY = "last-recovery";
  public static final String NEW_ETCD = "new-etcd";
  private static final List<String> ORDER = List.of(NEW_ETCD, "bootstrap");

  public static Optional<ClusterSecret> find(OperatorContext context, String cluster) {
    return Secrets.find(context, Manifests.secretName(cluster)).map(ClusterSecret::new);
  }

  public static ClusterSecret create(OperatorContext context, KurveCluster cluster) {
    ClusterSpec spec = cluster.getSpec();
    Map<String, String> order = new HashMap<>();
    order.put(
        ORDER.get(1),
        "--bootstrap --replicas %1$d --chunkservers %1$d --copysets %2$d%3$s"
            .formatted(
                spec.pool().replicas(),
                spec.pool().copysets(),
                spec.zoneLabel(Pool.DEFAULT).isPresent() ? " --failure-domain zone" : ""));
    if (spec.etcd().external() == null) {
      order.put(NEW_ETCD, "true");
      // Another image may have an etcd that is two versions older.
      if (spec.image() == null || spec.image().equals(context.image())) {
        order.put(ETCD_VERSION, NEWEST_ETCD);
      }
    }
    return create(context, cluster, new ClusterId(UUID.randomUUID()), spec.etcd().members(), order);
  }

  /** With a new cluster key. */
  public static ClusterSecret create(
      OperatorContext context,
      KurveCluster cluster,
      ClusterId id,
      int etcdMembers,
      Map<String, String> order) {
    String name = Owned.name(cluster);
    ClusterSpec spec = cluster.getSpec();
    Map<String, String> data = new HashMap<>(order);
    data.put(ID, id.toString());
    data.put(KEY, ClusterKey.draw());

    data.put(SHAPE, shape(spec, etcdMembers, spec.pool().replicas()));
    Secret secret = Secrets.empty(context, Manifests.secretName(name));
    secret.getMetadata().setLabels(Map.of(Owned.CLUSTER, name));
    secret.setStringData(data);
    return new ClusterSecret(context.client().resource(secret).create());
  }

  /** The ids of all clusters that have a Secret here, retained clusters included. */
  public static Set<String> allIds(OperatorContext context) {
    return Pages.stream(
            context.client().secrets().inNamespace(context.namespace()).withLabel(Owned.CLUSTER))
        .map(found -> new ClusterSecret(found).text(ID))
        .collect(Collectors.toSet());
  }

  /**
   * One update gives a cluster that has never served the id of an earlier cluster, and another
   * order.
   */
  public void adopt(OperatorContext context, ClusterId earlier, Map<String, String> order) {
    Map<String, String> texts = new HashMap<>(order);
    texts.put(FORMER_ID, text(ID));
    texts.put(ID, earlier.toString());
    ORDER.forEach(secret.getData()::remove);
    put(context, texts);
  }

  /** After {@link #adopt}, the status has the former id for one more pass. */
  public boolean belongsTo(String statusId) {
    return statusId.equals(text(ID)) || statusId.equals(text(FORMER_ID));
  }

  /** Whether the spec describes this cluster, perhaps with more members or replicas. */
  public boolean fits(ClusterSpec spec) {
    return shape()
        .equals(shape(spec, etcdMembers(spec), Math.min(replicas(spec), spec.pool().replicas())));
  }

  /** The members that etcd has been given so far. */
  public int etcdMembers(ClusterSpec spec) {
    return Math.min(spec.etcd().members(), count("etcd.members").orElse(spec.etcd().members()));
  }

  private int replicas(ClusterSpec spec) {
    return count("pool.replicas").orElse(spec.pool().replicas());
  }

  private Optional<Integer> count(String field) {
    return Pattern.compile(field + " ([0-9])")
        .matcher(shape())
        .results()
        .findFirst()
        .map(found -> Integer.valueOf(found.group(1)));
  }

  /** Empty while the members run the version that earlier releases can open (ADR 068). */
  public Optional<String> etcdVersion() {
    return Optional.of(text(ETCD_VERSION)).filter(version -> !version.isEmpty());
  }

  public void upgradeEtcd(OperatorContext context) {
    put(context, Map.of(ETCD_VERSION, NEWEST_ETCD));
  }

  public void addEtcdMember(OperatorContext context, ClusterSpec spec) {
    put(context, Map.of(SHAPE, shape(spec, etcdMembers(spec) + 1, replicas(spec))));
  }

  public void recordReplicas(OperatorContext context, ClusterSpec spec, int reached) {
    if (reached > replicas(spec) && reached <= spec.pool().replicas()) {
      put(context, Map.of(SHAPE, shape(spec, etcdMembers(spec), reached)));
    }
  }

  /**
   * Changes with each new Secret and each recovery: Kubernetes may then lack the objects of the
   * claims.
   */
  public String claimStamp() {
    return secret.getMetadata().getUid() + text(LAST_RECOVERY);
  }

  public boolean hasRestoredClaims() {
    return ordersBootstrap() || text(RESTORED_CLAIMS).equals(claimStamp());
  }

  public void recordRestoredClaims(OperatorContext context) {
    if (!hasRestoredClaims()) {
      put(context, Map.of(RESTORED_CLAIMS, claimStamp()));
    }
  }

  /**
   * What can't change or fall, and would if a retained cluster were applied anew in another form.
   */
  private static String shape(ClusterSpec spec, int members, int replicas) {
    ExternalEtcd external = spec.etcd().external();
    String etcd =
        external == null
            ? "etcd.members %d, etcd.storageClassName '%s'"
                .formatted(members, Objects.requireNonNullElse(spec.etcd().storageClassName(), ""))
            : "etcd.external, keyPrefix '%s'".formatted(external.keyPrefix());
    return "%s, pool.replicas %d, failureDomainLabel %s"
        .formatted(etcd, replicas, spec.failureDomainLabel());
  }

  public String shape() {
    return text(SHAPE);
  }

  public ClusterId id() {
    return ClusterId.parse(text(ID));
  }

  /** With a certificate, the contact does not have the cluster key. */
  public ClusterContact contact(List<HostAndPort> mds, Optional<TlsMaterial> tls) {
    return new ClusterContact(id(), tls.isPresent() ? "" : text(KEY), mds, tls);
  }

  /** Whether no MDS of this cluster has ever answered. */
  public boolean ordersBootstrap() {
    return secret.getData().containsKey(ORDER.get(1));
  }

  /** An MDS has served: from now on an empty metadata store is a lost one. */
  public void withdrawOrder(OperatorContext context) {
    // A new cluster has no claims to restore.
    if (ordersBootstrap()) {
      put(context, Map.of(RESTORED_CLAIMS, claimStamp()));
    }
    remove(context, ORDER);
  }

  /** Earlier releases kept etcd's only certificate here, where every kubelet can read its key. */
  public Optional<Issued> sharedEtcdCertificate() {
    return secret.getData().keySet().containsAll(List.of(ETCD_CERTIFICATE, ETCD_KEY))
        ? Optional.of(new Issued(text(ETCD_CERTIFICATE), text(ETCD_KEY)))
        : Optional.empty();
  }

  public void removeSharedEtcdCertificate(OperatorContext context) {
    remove(context, List.of(ETCD_CERTIFICATE, ETCD_KEY));
  }

  public void put(OperatorContext context, Map<String, String> texts) {
    texts.forEach((key, text) ->
        secret
            .getData()
            .put(key, Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8))));
    secret.setMetadata(context.client().resource(secret).update().getMetadata());
  }

  public void remove(OperatorContext context, List<String> keys) {
    if (secret.getData().keySet().removeAll(keys)) {
      secret.setMetadata(context.client().resource(secret).update().getMetadata());
    }
  }

  /** Empty if the key is missing. */
  public String text(String key) {
    return Secrets.texts(secret).getOrDefault(key, "");
  }

  /** Without what is secret. */
  @Override
  public String toString() {
    return "Secret " + Owned.name(secret);
  }
}
