package io.kurve.operator.etcd;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.kurve.core.failure.KurveException;
import io.kurve.core.unit.Count;
import io.kurve.operator.api.ExternalEtcd;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Manifests;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.Pods;
import io.kurve.operator.reconcile.ClusterSecret;
import io.kurve.operator.reconcile.Reconciliation;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The servers of a cluster's metadata: etcd, then the MDS. */
public final class MetadataServers {

  /** How a member ends that is empty and finds no etcd to join. */
  private static final int EXIT_NOTHING_TO_JOIN = 3;

  private static final String VERSION_VARIABLE = "KURVE_ETCD_VERSION";

  private final Reconciliation reconciliation;
  private final Owned owned;
  private final Manifests manifests;

  /** Set by {@link #applyEtcd}, unless etcd is external. */
  private Optional<EtcdCertificates> certificates = Optional.empty();

  public MetadataServers(Reconciliation reconciliation) {
    this.reconciliation = reconciliation;
    this.owned = reconciliation.owned();
    this.manifests = reconciliation.manifests();
  }

  /**
   * Holds when etcd has its majority; for an external one, when an MDS can try it.
   *
   * @param ifLost the remedy for members without data
   */
  public Finding applyEtcd(ClusterSecret secret, String ifLost) {
    ExternalEtcd external = reconciliation.spec().etcd().external();
    if (external != null) {
      return ExternalEtcdSecrets.check(reconciliation.context(), external);
    }
    EtcdSecrets secrets = new EtcdSecrets(reconciliation);
    Optional<Finding> conflict = secrets.conflict();
    if (conflict.isPresent()) {
      return conflict.get();
    }
    EtcdCertificates current;
    try {
      current = secrets.reconcile(secret);
    } catch (KurveException e) {
      return Finding.not(Reason.Refused, "no certificate can be issued for etcd: " + e.oneLine());
    }
    certificates = Optional.of(current);
    if (reconciliation.spec().etcd().usesNodeFolders()) {
      boolean unused =
          secret.ordersBootstrap() && owned.of(StatefulSet.class, PodRole.MDS).isEmpty();
      Optional<Finding> unplaced = new EtcdVolumes(reconciliation).place(unused);
      if (unplaced.isPresent()) {
        return unplaced.get();
      }
    }
    applySet(PodRole.ETCD, manifests.etcdPods(), manifests.etcdPods().size());
    ObjectNode members = manifests.etcd();
    new ServiceAddresses(reconciliation).addAliases(members);
    EtcdSecrets.annotateMembers(members, current);
    addVersion(members, secret);
    owned.apply(StatefulSet.class, members);
    secrets.cutOff(current).forEach(owned::delete);
    return etcdFinding(ifLost);
  }

  private void addVersion(ObjectNode members, ClusterSecret secret) {
    // The Secret may be new, or a copy from before the upgrade.
    if (secret.etcdVersion().isEmpty()
        && owned.of(StatefulSet.class, PodRole.ETCD).stream()
            .flatMap(set ->
                set.getSpec().getTemplate().getSpec().getContainers().getFirst().getEnv().stream())
            .anyMatch(variable -> variable.getName().equals(VERSION_VARIABLE))) {
      secret.upgradeEtcd(reconciliation.context());
    }
    secret
        .etcdVersion()
        .ifPresent(version ->
            members
                .withArray("/spec/template/spec/containers/0/env")
                .addObject()
                .put("name", VERSION_VARIABLE)
                .put("value", version));
  }

  /**
   * For a cluster that no earlier release can run. Returns whether the members now have to be
   * replaced.
   */
  public boolean upgradeEtcd(ClusterSecret secret) {
    // A member with another image may be two versions behind.
    List<String> images =
        owned.of(Pod.class, PodRole.MDS).stream().map(pod -> Pods.image(pod.getSpec())).toList();
    boolean due =
        secret.etcdVersion().isEmpty()
            && owned.of(Pod.class, PodRole.ETCD).stream()
                    .filter(pod -> Pods.isReady(pod) && images.contains(Pods.image(pod.getSpec())))
                    .count()
                == manifests.etcdPods().size();
    if (due) {
      secret.upgradeEtcd(reconciliation.context());
    }
    return due;
  }

  /** The operator sees an external etcd only through the MDS, which can't lead without it. */
  public Finding seenThroughMds(Finding etcd, Finding ready) {
    boolean unseen =
        reconciliation.spec().etcd().external() != null && ready.reason() == Reason.MdsUnreachable;
    return unseen ? ready : etcd;
  }

  private Finding etcdFinding(String ifLost) {
    List<Pod> pods = owned.of(Pod.class, PodRole.ETCD);
    List<Pod> away = pods.stream().filter(pod -> !Pods.isReady(pod)).toList();
    int members = manifests.etcdPods().size();
    int ready = pods.size() - away.size();
    String count = Count.outOf(ready, members, "member", "of etcd is ready", "of etcd are ready");
    String why = away.isEmpty() ? count : count + "; " + Pods.trouble(away.getFirst());
    Optional<String> notDurable = new EtcdVolumes(reconciliation).notDurable(away);
    if (notDurable.isPresent()) {
      return new Finding(
          ready > members / 2, Reason.EtcdVolumeNotDurable, count + "; " + notDurable.get());
    }
    if (ready > members / 2) {
      return ready == members ? Finding.good(count) : new Finding(true, Reason.EtcdDegraded, why);
    }
    long empty =
        away.stream()
            .flatMap(pod -> Pods.lastEnd(pod).stream())
            .filter(end -> end.getExitCode() == EXIT_NOTHING_TO_JOIN)
            .count();
    return empty > members / 2
        ? Finding.not(
            Reason.MetastoreLost,
            "%s no data; etcd is not bootstrapped again and no disk is touched — restore the members' volumes, or %s"
                .formatted(
                    Count.outOf(empty, members, "member", "of etcd has", "of etcd have"), ifLost))
        : Finding.not(
            Reason.EtcdStarting,
            why + " — etcd needs a majority; if this lasts, `kubectl kurve why` says what to do");
  }

  /** The first ones only once etcd serves: they would end, and be started ever more slowly. */
  public boolean applyMds(boolean etcdServes) {
    if (!etcdServes && owned.of(StatefulSet.class, PodRole.MDS).isEmpty()) {
      return false;
    }
    int count = manifests.mdsPods().size();
    if (isGrowing() || !allClientsKnowAllMds()) {
      count =
          Math.min(
              count,
              owned.of(StatefulSet.class, PodRole.MDS).stream()
                  .mapToInt(set -> set.getSpec().getReplicas())
                  .findFirst()
                  .orElse(isGrowing() ? 1 : count));
    }
    applySet(PodRole.MDS, manifests.mdsPods(), count);
    ObjectNode servers = manifests.mds();
    servers.withObject("/spec").put("replicas", count);
    certificates.ifPresent(current -> EtcdSecrets.annotateClients(servers, current));
    // Without certificates, a new MDS could not reach the cluster's own etcd.
    if (certificates.isPresent() || reconciliation.spec().etcd().external() != null) {
      owned.apply(StatefulSet.class, servers);
    }
    return true;
  }

  /**
   * A client follows no leader that is missing from its list, so a further MDS starts only after
   * the roll.
   */
  private boolean allClientsKnowAllMds() {
    String last = manifests.mdsAddresses().getLast().toString();
    return Stream.of(PodRole.CHUNKSERVER, PodRole.METASERVER, PodRole.VOLUME_HOST)
        .flatMap(role -> owned.of(Pod.class, role).stream())
        .filter(pod -> Pods.isRunning(pod) && !pod.isMarkedForDeletion())
        .flatMap(pod -> Pods.option(pod, "--mds").stream())
        .allMatch(addresses -> addresses.contains(last));
  }

  private boolean isGrowing() {
    return manifests.etcdPods().size() < reconciliation.spec().etcd().members();
  }

  /** Whether etcd is to get more members, and has the nodes for them. */
  public boolean canGrowEtcd() {
    return isGrowing()
        && new EtcdVolumes(reconciliation).eligibleNodes().size()
            >= reconciliation.spec().etcd().members();
  }

  /**
   * Adds one member once all members vote (rule 64). Otherwise takes a step of the roll, which a
   * member that fails to start may need.
   *
   * @return holds when etcd has all its members and the roll is complete
   */
  public Finding growEtcd(ClusterSecret secret, boolean mdsAnswers, Supplier<Finding> roll) {
    if (!isGrowing()) {
      return roll.get();
    }
    int members = manifests.etcdPods().size();
    int wanted = reconciliation.spec().etcd().members();
    int nodes = new EtcdVolumes(reconciliation).eligibleNodes().size();
    String growth = "etcd has %d of %d members".formatted(members, wanted);
    if (nodes >= wanted
        && mdsAnswers
        && owned.of(Pod.class, PodRole.ETCD).stream().filter(Pods::isReady).count() == members) {
      secret.addEtcdMember(reconciliation.context(), reconciliation.spec());
      return Finding.not(Reason.Rolling, growth + "; the next member is being added");
    }
    Finding rollout = roll.get();
    return nodes < wanted
        ? Finding.not(
            Reason.TooFewNodes,
            "%s, and grows when %d storage nodes are ready instead of %d — add nodes"
                .formatted(growth, wanted, nodes))
        : Finding.not(Reason.Rolling, growth + "; " + rollout.message());
  }

  private void applySet(PodRole role, List<String> pods, int running) {
    pods.forEach(pod -> owned.apply(Service.class, manifests.service(role, pod)));
    owned.of(Service.class, role).stream()
        .filter(service -> !pods.contains(Owned.name(service)))
        .forEach(owned::delete);
    new ServiceAddresses(reconciliation).publish();
    // Two members of etcd need each other.
    reconciliation.applyBudget(role, running, role == PodRole.ETCD && running == 2 ? 0 : 1, true);
  }
}
