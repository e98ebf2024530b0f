package io.kurve.operator.cluster;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.apps.DaemonSet;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.ClaimHolds;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.core.metadata.ClusterInspection.DiskInfo;
import io.kurve.core.metadata.DiskAgent.FoundStore;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.security.CertificateRole;
import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.ClusterState;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.api.KurvePool;
import io.kurve.operator.api.Reason;
import io.kurve.operator.cluster.SoleServers.DrainOrder;
import io.kurve.operator.disk.Chunkservers;
import io.kurve.operator.disk.DiskVolumes;
import io.kurve.operator.disk.Disks;
import io.kurve.operator.disk.FolderStorage;
import io.kurve.operator.disk.FoundStores;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.engine.Engine;
import io.kurve.operator.etcd.EtcdVolumes;
import io.kurve.operator.etcd.MetadataServers;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Manifests;
import io.kurve.operator.kubernetes.Nodes;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import io.kurve.operator.kubernetes.Quantities;
import io.kurve.operator.kubernetes.Templates;
import io.kurve.operator.pool.PoolObjects;
import io.kurve.operator.pool.PoolSetup;
import io.kurve.operator.reconcile.AbsenceTimers;
import io.kurve.operator.reconcile.ClusterSecret;
import io.kurve.operator.reconcile.OnlyNode;
import io.kurve.operator.reconcile.OperatorContext;
import io.kurve.operator.reconcile.Reconciliation;
import io.kurve.operator.reconcile.Report;
import io.kurve.operator.rollout.FileSystemFormats;
import io.kurve.operator.rollout.Formats;
import io.kurve.operator.rollout.Roll;
import io.kurve.operator.rollout.Verdicts;
import io.kurve.operator.tls.ClusterTls;
import io.kurve.operator.volume.ClaimRecords;
import io.kurve.operator.volume.EarlierPublications;
import io.kurve.operator.volume.SavedVolumes;
import io.kurve.protocol.control.ClusterContact;
import io.kurve.protocol.handshake.ClusterKey;
import java.net.HttpURLConnection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reconciles KurveCluster resources: it creates and updates a cluster's servers, writes the
 * cluster's status, and tears the cluster down when the resource is deleted. A reconciliation
 * handles the parts in the order in which they depend on each other:
 *
 * <pre>
 *   Secret ─> id in the status ─> certificates ─> etcd ─> MDS ─> once it answers, bootstrap is disabled
 *          ─> metaservers, pools, disks ─> chunkservers ─> policy ─> one step of a rolling update
 *          ─> format ─> object stores ─> one step of a TLS change ─> status
 * </pre>
 *
 * <p>A reconciliation never waits for a part to become ready. It does what it can, reports what is
 * missing, and runs again later.
 */
public final class Clusters {

  private static final int UNPROCESSABLE = 422;

  private final OperatorContext context;
  private final Templates templates;
  private final Map<String, Long> generations = new ConcurrentHashMap<>();

  private final Map<String, Memory> memories = new ConcurrentHashMap<>();

  /** What is kept between the reconciliations of one cluster, which never run at the same time. */
  private record Memory(
      StoreWatch stores, AbsenceTimers disks, AbsenceTimers members, ClaimRecords claims) {}

  public Clusters(OperatorContext context) {
    this.context = context;
    this.templates =
        new Templates(context.client().getKubernetesSerialization(), context.pullSecrets());
  }

  /** Reconciles the cluster. Returns true if nothing is wrong or in progress. */
  public boolean reconcile(String name) {
    KurveCluster cluster = read(name);
    return cluster == null || reconcile(cluster, new Report(context.statuses(), cluster));
  }

  /**
   * Takes one step of a deleted cluster's teardown, and returns whether the resource may now be
   * removed. While volumes or snapshots block the deletion, the cluster is reconciled as usual.
   */
  public boolean release(String name) {
    KurveCluster cluster = read(name);
    if (cluster == null) {
      return true;
    }
    Report report = new Report(context.statuses(), cluster);
    Optional<ClusterSecret> secret = ClusterSecret.find(context, name);
    Optional<String> id =
        Optional.ofNullable(report.clusterId).or(() -> secret.map(found -> found.id().toString()));
    Optional<Finding> blocked = id.flatMap(known -> Teardown.blocked(context.client(), known));
    if (blocked.isPresent()) {
      report.find(ClusterConditions.DELETION_BLOCKED, blocked.get());
      reconcile(cluster, report);
      return false;
    }
    if (id.isEmpty()) {
      return true;
    }
    // A resource that never adopted the retained cluster of its name must not delete that cluster's
    // data.
    Optional<ClusterSecret> own =
        secret.filter(found -> found.id().toString().equals(report.clusterId));
    ClusterId clusterId = ClusterId.parse(id.get());
    ClusterTls tls = new ClusterTls(context, cluster, clusterId);
    Owned owned = owned(cluster);
    // A wipe needs the disk agents, so renew certificates that expired while the cluster was off.
    own.filter(_ -> tls.hasExpired())
        .flatMap(found -> tls.prepare(owned, found.ordersBootstrap()))
        .ifPresent(refusal -> report.find(ClusterConditions.TLS_UP_TO_DATE, refusal));
    Reconciliation reconciliation = reconciliation(cluster, clusterId, owned, own, tls);
    try (Engine _ = reconciliation.engine()) {
      Teardown teardown = new Teardown(reconciliation);
      Optional<Finding> waits = teardown.attached().or(() -> teardown.step(own, tls));
      waits.ifPresent(finding -> {
        report.find(ClusterConditions.DELETION_BLOCKED, finding);
        if (!finding.holds()) {
          report.find(
              Condition.READY, Finding.not(Reason.Stopping, "the cluster is being deleted"));
        }
        report.write();
      });
      if (waits.isEmpty()) {
        memories.remove(name);
      }
      return waits.isEmpty();
    }
  }

  /** Connects to the cluster; empty if it does not exist yet. The caller closes the connection. */
  public Optional<Engine> connect(String name) {
    return open(name).map(Reconciliation::engine);
  }

  /** Access to the cluster; empty if it does not exist yet. The caller closes the result. */
  public Optional<ClusterAccess> access(String name) {
    return open(name).map(ClusterAccess::new);
  }

  /**
   * Opens the cluster for a caller that needs its servers; empty if it does not exist yet. The
   * caller closes the result's engine.
   */
  public Optional<Reconciliation> open(String name) {
    return Optional.ofNullable(read(name))
        .flatMap(cluster ->
            ClusterSecret.find(context, name)
                .map(secret ->
                    reconciliation(
                        cluster,
                        secret.id(),
                        owned(cluster),
                        Optional.of(secret),
                        new ClusterTls(context, cluster, secret.id()))));
  }

  /** Reads from the API server, because a cache may lack what the last reconciliation recorded. */
  private @Nullable KurveCluster read(String name) {
    return context.client().resources(KurveCluster.class).withName(name).get();
  }

  /** Without the cluster's Secret, the connection gets a random key, which every server refuses. */
  private Reconciliation reconciliation(
      KurveCluster cluster,
      ClusterId id,
      Owned owned,
      Optional<ClusterSecret> secret,
      ClusterTls tls) {
    Manifests manifests =
        new Manifests(
            templates,
            cluster,
            id,
            context.namespace(),
            context.image(),
            tls.step(),
            secret
                .map(found -> found.etcdMembers(cluster.getSpec()))
                .orElse(cluster.getSpec().etcd().members()),
            secret
                .map(found -> new RetainedMasterKeys(context, found, cluster.getSpec()).mounted())
                .orElse(List.of()));
    ClusterContact contact =
        secret
            .map(found ->
                found.contact(manifests.mdsAddresses(), tls.material(CertificateRole.ADMIN)))
            .orElseGet(() -> new ClusterContact(id, ClusterKey.draw(), manifests.mdsAddresses()));
    return new Reconciliation(
        context,
        cluster,
        id,
        owned,
        manifests,
        context.engines().apply(contact),
        OnlyNode.NOT_ALONE,
        Set.of());
  }

  /** Tells the CSI controller which claims must get no new volume. */
  public void holdClaims(ClaimHolds holds) {
    DriverContacts.holdClaims(context, holds);
  }

  private Owned owned(KurveCluster cluster) {
    return new Owned(context.client(), context.namespace(), Owned.name(cluster), generations);
  }

  private boolean reconcile(KurveCluster cluster, Report report) {
    if (cluster.getStatus() == null) {
      SpentAnnotations.markAll(context.client(), cluster);
    } else {
      SpentAnnotations.removeOutdatedMarks(context.client(), cluster);
    }
    Owned owned = owned(cluster);
    Optional<ClusterSecret> secret =
        checkMesh(cluster, owned, report)
            ? new ClusterIdentity(context, cluster, owned, report).secret()
            : Optional.empty();
    if (secret.isPresent()) {
      try {
        reconcile(cluster, owned, secret.get(), report);
      } catch (KubernetesClientException e) {
        if (e.getCode() != HttpURLConnection.HTTP_FORBIDDEN && e.getCode() != UNPROCESSABLE) {
          throw e;
        }
        report.find(
            ClusterConditions.UP_TO_DATE,
            Finding.not(
                Reason.Refused,
                "Kubernetes refused a request: "
                    + e.getStatus().getMessage()
                    + " — fix the spec or the operator's permissions"));
      }
    }
    return report.write();
  }

  private void reconcile(KurveCluster cluster, Owned owned, ClusterSecret secret, Report report) {
    ClusterTls tls = new ClusterTls(context, cluster, secret.id());
    Optional<Finding> refusal = tls.prepare(owned, secret.ordersBootstrap());
    refusal.ifPresent(finding -> report.find(ClusterConditions.TLS_UP_TO_DATE, finding));
    // A new cluster that asks for TLS must not start without it.
    if (refusal.isPresent() && owned.all(StatefulSet.class).isEmpty()) {
      report.find(Condition.READY, refusal.get());
      return;
    }
    Reconciliation unordered =
        reconciliation(cluster, secret.id(), owned, Optional.of(secret), tls);
    try (Engine _ = unordered.engine()) {
      Reconciliation reconciliation = orderDrains(unordered);
      // The CSI driver may learn of a recovered cluster only after its claims are restored (rule
      // 61). Otherwise the driver would give those claims new, empty volumes.
      if (!secret.hasRestoredClaims()
          && report.capacity == null
          && new SavedVolumes(reconciliation).areAbsent()) {
        // The driver may know the cluster already, from Secrets that were restored from a backup.
        DriverContacts.forget(context, reconciliation.name());
      }
      boolean mayTellDriver =
          secret.hasRestoredClaims() || DriverContacts.knows(context, reconciliation.name());
      if (mayTellDriver) {
        tellDriver(reconciliation, secret, tls);
      }
      reconcile(reconciliation, secret, report);
      if (!mayTellDriver && secret.hasRestoredClaims()) {
        tellDriver(reconciliation, secret, tls);
      }
      report.find(
          ClusterConditions.TLS_UP_TO_DATE, refusal.orElseGet(() -> tls.advance(reconciliation)));
      report.findPods(new PodChecks(reconciliation).check());
    }
    report.tls = tls.summary();
  }

  private static Reconciliation orderDrains(Reconciliation unordered) {
    OnlyNode state = OnlyNodeDrain.find(unordered.client(), unordered.spec());
    DrainOrder order =
        state == OnlyNode.NOT_ALONE ? SoleServers.drainOrder(unordered) : DrainOrder.NONE;
    Reconciliation ordered = unordered.on(state, order.heldRoles());
    OnlyNodeDrain.applyBudgets(ordered, order.needsOperator());
    return ordered;
  }

  private void tellDriver(Reconciliation reconciliation, ClusterSecret secret, ClusterTls tls) {
    List<HostAndPort> mds = reconciliation.manifests().mdsAddresses();
    DriverContacts.tell(
        context,
        reconciliation.name(),
        secret.contact(mds, tls.material(CertificateRole.NODE)),
        secret.contact(mds, tls.material(CertificateRole.ADMIN)));
  }

  /**
   * Checks the spec against the service mesh. Returns false if a mismatch refuses a new cluster. An
   * existing cluster is still reconciled, because its certificates must be renewed.
   */
  private boolean checkMesh(KurveCluster cluster, Owned owned, Report report) {
    Optional<Finding> mismatch = MeshChecks.mismatch(cluster.getSpec(), context.mesh());
    if (mismatch.isPresent() && report.clusterId == null) {
      report.find(Condition.READY, mismatch.get());
      return false;
    }
    if (mismatch.isPresent()
        || context.mesh().isPresent()
        || report.had(ClusterConditions.MESH_MATCHES)) {
      report.find(
          ClusterConditions.MESH_MATCHES,
          mismatch.orElseGet(() -> MeshChecks.injection(owned.all(Pod.class))));
    }
    return true;
  }

  private void reconcile(Reconciliation reconciliation, ClusterSecret secret, Report report) {
    Owned owned = reconciliation.owned();
    owned.apply(ConfigMap.class, reconciliation.manifests().telemetry());
    reconciliation.manifests().meshServices().forEach(one -> owned.apply(Service.class, one));
    FolderStorage folder =
        new FolderStorage(
            reconciliation.spec(),
            reconciliation.id(),
            Pages.all(context.client().resources(KurveDisk.class)));
    owned.apply(DaemonSet.class, reconciliation.manifests().diskAgents(folder.forAgents()));
    Keepers.apply(reconciliation);
    RetainedMasterKeys keys = new RetainedMasterKeys(context, secret, reconciliation.spec());
    keys.save();
    report.find(
        ClusterConditions.MASTER_KEYS_READY, MasterKeyChecks.of(reconciliation, keys.mounted()));
    MetadataServers servers = new MetadataServers(reconciliation);
    Memory memory =
        memories.computeIfAbsent(
            reconciliation.name(),
            _ ->
                new Memory(
                    new StoreWatch(),
                    new AbsenceTimers(),
                    new AbsenceTimers(),
                    new ClaimRecords()));
    DiskRecoverySteps recovery =
        new DiskRecoverySteps(reconciliation, secret, report, memory.stores());
    Optional<Finding> earlier =
        new EarlierClusters(reconciliation, secret, report, memory.stores()).obstacle();
    if (report.foundClusters != null && earlier.isPresent()) {
      report.find(Condition.READY, earlier.get());
      report.find(ClusterConditions.METASTORE_READY, earlier.get());
      return;
    }
    if (recovery.isReplacingEtcd()) {
      new EtcdVolumes(reconciliation).leaveDepartedNodes(memory.members(), true);
    }
    Finding etcd = servers.applyEtcd(secret, recovery.remedy());
    report.find(ClusterConditions.METASTORE_READY, etcd);

    if (earlier.isPresent()) {
      report.find(Condition.READY, etcd.holds() ? earlier.get() : etcd);
      report.find(ClusterConditions.UP_TO_DATE, roll(reconciliation, report));
      return;
    }
    if (!servers.applyMds(etcd.holds())) {
      report.find(Condition.READY, etcd);
      if (recovery.advance(etcd, Optional.empty())) {
        startChunkservers(reconciliation, recovery);
      } else {
        report.find(ClusterConditions.UP_TO_DATE, roll(reconciliation, report));
      }
      return;
    }
    Answer<ClusterStatus> answer = Answer.of(reconciliation.engine().inspection().status());
    if (recovery.advance(etcd, answer.value())) {
      startChunkservers(reconciliation, recovery);
    } else {
      serve(reconciliation, secret, report, memory, etcd, answer);
    }
  }

  /**
   * Starts the chunkservers during a recovery from the disks. The recovery waits for them, and
   * everything else waits for the recovery.
   */
  private static void startChunkservers(Reconciliation reconciliation, DiskRecoverySteps recovery) {
    Set<StoreId> stores =
        recovery.isOrdered()
            ? FoundStores.search(reconciliation).of(reconciliation.id()).stream()
                .map(FoundStore::id)
                .collect(Collectors.toSet())
            : Set.of();
    List<KurveDisk> own =
        new Disks(
                reconciliation,
                Optional.empty(),
                new PoolSetup(reconciliation, Optional.empty()),
                stores)
            .reconcile();
    var _ = new DiskVolumes(reconciliation).apply(own);
    Chunkservers.apply(reconciliation, own, Optional.empty(), Optional.empty());
    Roll.unblock(reconciliation);
  }

  /**
   * Reconciles everything that comes after the MDS. Steps that need the MDS's answer are skipped
   * without it.
   */
  private void serve(
      Reconciliation reconciliation,
      ClusterSecret secret,
      Report report,
      Memory memory,
      Finding etcd,
      Answer<ClusterStatus> answer) {
    MetadataServers servers = new MetadataServers(reconciliation);
    Optional<ClusterStatus> status = answer.value();
    if (status.isPresent()) {
      secret.withdrawOrder(context);
      SpentAnnotations.markAll(context.client(), reconciliation.cluster());
      VolumeHosts.ensure(reconciliation);
      // This needs a majority of etcd. Ready pods don't prove one, because the pod of a dead node
      // stays ready for a minute. An answer from the MDS does.
      new EtcdVolumes(reconciliation).leaveDepartedNodes(memory.members(), false);
    }
    Optional<Answer<List<SharedFileSystem>>> fileSystems =
        status.map(_ -> Answer.of(reconciliation.engine().fileSystems().listFileSystems()));
    Metaservers fileServers = new Metaservers(reconciliation, fileSystems);
    Optional<Finding> metaservers = fileServers.apply();
    metaservers.ifPresent(finding -> report.find(ClusterConditions.METASERVERS_READY, finding));
    Optional<List<DiskInfo>> registered =
        status.flatMap(_ -> Answer.of(reconciliation.engine().inspection().disks()).value());
    Optional<Answer<Integer>> format = status.map(_ -> Formats.ask(reconciliation.engine()));
    Optional<Integer> version = format.flatMap(Answer::value);
    PoolSetup pools = new PoolSetup(reconciliation, version);
    pools.createMissing();
    // Until the cluster's format is known, a disk could be claimed without its zone.
    Disks disks =
        new Disks(reconciliation, registered.filter(_ -> version.isPresent()), pools, Set.of());
    disks.followDepartures(memory.disks());
    List<KurveDisk> own = disks.reconcile();
    Optional<Finding> claimWaits = new DiskVolumes(reconciliation).apply(own);
    Chunkservers.apply(reconciliation, own, status, registered);
    registered.ifPresent(known -> Chunkservers.removeSpare(reconciliation, own, known));

    registered
        .flatMap(known -> pools.finish(own, known))
        .ifPresent(finding -> report.find(ClusterConditions.POOLS_READY, finding));
    Optional<Finding> selectors = claimWaits.or(disks::selectors);
    selectors.ifPresent(finding -> report.find(ClusterConditions.DISKS_FOUND, finding));
    Finding ready = Verdicts.ready(reconciliation, etcd, answer, disks.silentNodes(), selectors);
    version.ifPresent(known -> saveClaims(reconciliation, secret, report, memory.claims(), known));
    boolean driverWaits =
        !secret.hasRestoredClaims() && !DriverContacts.knows(context, reconciliation.name());
    report.find(
        Condition.READY,
        ready.holds() && driverWaits
            ? Finding.not(Reason.Recovering, "the PersistentVolumes are being restored")
            : ready);
    report.find(ClusterConditions.METASTORE_READY, servers.seenThroughMds(etcd, ready));
    report.find(
        ClusterConditions.HEALTHY,
        Verdicts.healthy(ready, metaservers, fileServers.areFirst(), status, own));
    List<Node> nodes = Nodes.summaries(context.client(), Map.of());
    report.find(ClusterConditions.KERNELS_SUPPORTED, Kernels.of(reconciliation, nodes));
    registered.ifPresent(known -> DrainLimits.check(reconciliation, nodes, own, known, report));
    report.versions = Verdicts.versions(reconciliation);
    report.problems = status.map(Verdicts::problems).orElse(List.of());
    version.ifPresent(known -> {
      report.find(
          ClusterConditions.POLICY_APPLIED, new Policies(reconciliation, report).apply(known));
      Answer.of(reconciliation.engine().scrubbing().scrubStatus())
          .value()
          .ifPresent(scrub -> report.find(ClusterConditions.SCRUB_CLEAN, Verdicts.scrub(scrub)));
    });
    status.ifPresent(known -> show(reconciliation, known, pools, ready, report));
    pools
        .existing(Pool.DEFAULT)
        .ifPresent(pool -> secret.recordReplicas(context, reconciliation.spec(), pool.replicas()));
    Finding rollout =
        servers.growEtcd(secret, status.isPresent(), () -> roll(reconciliation, report));
    Finding upToDate =
        format.map(known -> Formats.follow(reconciliation, known, rollout, report)).orElse(rollout);
    report.find(ClusterConditions.UP_TO_DATE, upToDate);
    status
        .flatMap(known ->
            new RetainedMasterKeys(context, secret, reconciliation.spec())
                .review(reconciliation.engine(), rollout.holds())
                .or(() -> MasterKeyChecks.reportedBy(known)))
        .ifPresent(problem -> report.addProblem(ClusterConditions.MASTER_KEYS_READY, problem));
    if (upToDate.holds()
        && Objects.requireNonNullElse(report.formatVersion, 0) >= ClusterFormat.WITH_METADATA_COPIES
        && servers.upgradeEtcd(secret)) {
      report.find(
          ClusterConditions.UP_TO_DATE, Finding.not(Reason.Rolling, "etcd is being upgraded"));
    }
    fileSystems
        .flatMap(Answer::value)
        .ifPresent(known ->
            report.find(
                ClusterConditions.FILE_SYSTEMS_UP_TO_DATE,
                FileSystemFormats.follow(reconciliation, known, upToDate)));
    // This comes last, so that nothing else is blocked if Kubernetes refuses the Secret as too
    // large.
    report.find(
        ClusterConditions.OBJECT_STORES_READY,
        ObjectStores.reconcile(reconciliation, fileSystems.flatMap(Answer::value)));
  }

  private void saveClaims(
      Reconciliation reconciliation,
      ClusterSecret secret,
      Report report,
      ClaimRecords records,
      int format) {
    new EarlierPublications(reconciliation).end(secret);
    if (format < ClusterFormat.WITH_METADATA_COPIES
        || records.synchronize(reconciliation, secret.claimStamp(), report)) {
      secret.recordRestoredClaims(context);
    }
  }

  private static void show(
      Reconciliation reconciliation,
      ClusterStatus status,
      PoolSetup setup,
      Finding ready,
      Report report) {
    report.capacity = Quantities.of(status.capacityBytes());
    report.used = Quantities.of(status.usedBytes());
    if (setup.pools().isEmpty()) {
      return;
    }
    List<Pool> pools = setup.pools().get();
    pools.stream()
        .map(Pool::availableBytes)
        .max(Comparator.naturalOrder())
        .or(() -> Answer.of(reconciliation.engine().provisioning().room()).value())
        .ifPresent(bytes -> report.free = Quantities.of(bytes));
    // The operator of the release with format 1 can't read this field.
    report.pools = setup.formatAllows() ? pools.stream().map(Clusters::state).toList() : null;
    new PoolObjects(reconciliation, ready)
        .reconcile(pools, new KurvePool.Status(report.capacity, report.free, null, List.of()));
  }

  private static ClusterState.PoolState state(Pool pool) {
    return new ClusterState.PoolState(
        pool.name(),
        pool.replicas(),
        pool.failureDomain().label(),
        pool.disks(),
        Quantities.of(pool.capacityBytes()),
        Quantities.of(pool.usedBytes()),
        Quantities.of(pool.availableBytes()));
  }

  private static Finding roll(Reconciliation reconciliation, Report report) {
    Finding servers =
        new Roll(
                reconciliation,
                Optional.ofNullable(report.stopping),
                domain -> {
                  report.stopping = domain.orElse(null);
                  report.write();
                })
            .step();
    return VolumeHosts.follow(reconciliation, Metaservers.follow(reconciliation, servers));
  }
}
