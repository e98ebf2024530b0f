package io.kurve.operator.disk;

import io.fabric8.kubernetes.api.model.Pod;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.metadata.ClusterInspection.DiskInfo;
import io.kurve.core.metadata.ClusterInspection.DiskState;
import io.kurve.core.metadata.CopysetPlacement;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.kubernetes.Manifests;
import io.kurve.operator.kubernetes.Nodes;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.reconcile.AbsenceTimers;
import io.kurve.operator.reconcile.DiskOwnership;
import io.kurve.operator.reconcile.DiskSites;
import io.kurve.operator.reconcile.Reconciliation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Has the disks of deleted and reinstalled nodes rebuilt, and deletes their KurveDisks (ADR 198).
 * No disk is erased: a store that returns is claimed again (rule 62).
 */
final class NodeDepartures {
  /** On a KurveDisk: the Node and the machine on which its store was last seen. */
  private static final String MACHINE = "kurve.io/machine";

  private final DiskSurvey survey;
  private final Reconciliation reconciliation;
  private final DepartedDisks departed;
  private @Nullable Set<String> allNodes;

  NodeDepartures(DiskSurvey survey) {
    this.survey = survey;
    this.reconciliation = survey.reconciliation();
    this.departed = new DepartedDisks(reconciliation);
  }

  /** Returns the KurveDisks that have been deleted. */
  List<KurveDisk> follow(AbsenceTimers timers) {
    List<KurveDisk> disks =
        survey.inventory().objects().stream()
            .filter(disk ->
                DiskOwnership.claim(disk).isEmpty()
                    || DiskOwnership.ownClaim(reconciliation, disk).isPresent())
            .toList();
    disks.forEach(this::recordMachine);
    Set<String> gone =
        timers.gone(
            disks.stream().filter(this::isMissing).map(Owned::name).collect(Collectors.toSet()),
            reconciliation.context().clock().instant());
    survey.registered().ifPresent(departed::takeBackReturned);
    List<KurveDisk> deleted = new ArrayList<>();
    for (KurveDisk disk : disks) {
      if (gone.contains(Owned.name(disk))
          && survey.registered().isPresent()
          && reconciliation.spec().replacesNodes()
          && release(disk)) {
        reconciliation
            .client()
            .resource(disk)
            .lockResourceVersion(disk.getMetadata().getResourceVersion())
            .delete();
        deleted.add(disk);
      }
    }
    return deleted;
  }

  private void recordMachine(KurveDisk disk) {
    machine(disk)
        .filter(_ -> !DiskSites.isOnClaim(disk) && showsStore(disk))
        .ifPresent(machine -> {
          if (!machine.equals(disk.getMetadata().getAnnotations().put(MACHINE, machine))) {
            disk.setMetadata(reconciliation.client().resource(disk).update().getMetadata());
          }
        });
  }

  private Optional<String> machine(KurveDisk disk) {
    return Optional.ofNullable(survey.nodes().get(disk.getSpec().node()))
        .map(node ->
            node.getMetadata().getUid() + "/" + node.getStatus().getNodeInfo().getMachineID());
  }

  private boolean showsStore(KurveDisk disk) {
    return DiskOwnership.claim(disk)
        .filter(claim ->
            survey.inventory().of(disk).stream()
                .flatMap(found -> found.store().stream())
                .anyMatch(claim::covers))
        .isPresent();
  }

  private boolean isMissing(KurveDisk disk) {
    // A volume claim follows its pod within a zone, but a failure domain of one node ends with that
    // node.
    if (DiskSites.isOnClaim(disk)
        && !reconciliation.spec().failureDomainLabel().equals(Manifests.HOSTNAME)) {
      return false;
    }
    if (DiskSites.isOnClaim(disk)
        && reconciliation
            .owned()
            .named(Pod.class, reconciliation.manifests().chunkserverName(disk) + "-0")
            .filter(pod -> pod.getSpec().getNodeName() == null)
            .isPresent()
        && reconciliation.isCordoned(disk.getSpec().node())) {
      return true;
    }
    Optional<String> machine = machine(disk);
    if (machine.isEmpty()) {
      return !exists(disk.getSpec().node());
    }
    // On the same machine, a missing store may be a loose cable or a folder that is not mounted.
    String recorded = disk.getMetadata().getAnnotations().getOrDefault(MACHINE, machine.get());
    return !recorded.equals(machine.get())
        && survey.inventory().answered(disk)
        && !showsStore(disk);
  }

  /** One list serves the disks on all nodes of other clusters. */
  private boolean exists(String node) {
    if (allNodes == null) {
      allNodes =
          Nodes.summaries(reconciliation.client(), Map.of()).stream()
              .map(Owned::name)
              .collect(Collectors.toSet());
    }
    return allNodes.contains(node);
  }

  /** Returns whether the KurveDisk may be deleted. */
  private boolean release(KurveDisk disk) {
    Optional<DiskInfo> known =
        DiskOwnership.claim(disk).flatMap(claim -> survey.registration(claim::covers));
    if (known
        .filter(info -> info.state() == DiskState.ONLINE || info.state() == DiskState.UNSTABLE)
        .isPresent()) {
      return false;
    }
    String volumeClaim = disk.getSpec().volumeClaim();
    if (volumeClaim != null) {
      return releaseClaim(volumeClaim);
    }
    return known
        .map(info ->
            Answer.of(reconciliation.engine().inspection().copysets())
                    .value()
                    .filter(copysets -> canBeRebuilt(info.replica(), copysets, online()))
                    .isPresent()
                && departed.remove(info))
        .orElse(true);
  }

  /** The claim's agent then finds the store on a node without another disk of the pool. */
  private boolean releaseClaim(String name) {
    String pool = survey.volumes().poolOf(name);
    Set<String> taken =
        survey.inventory().objects().stream()
            .filter(disk ->
                DiskOwnership.ownClaim(reconciliation, disk)
                    .filter(claim -> claim.poolName().equals(pool))
                    .isPresent())
            .map(disk -> disk.getSpec().node())
            .collect(Collectors.toSet());
    boolean hasPlace =
        survey.nodes().values().stream()
            .anyMatch(node ->
                !taken.contains(Owned.name(node))
                    && reconciliation.takesPods(node, PodRole.CHUNKSERVER)
                    && reconciliation.unwantedSpotLabel(node).isEmpty());
    if (hasPlace) {
      survey.volumes().forgetDomain(name);
    }
    return hasPlace;
  }

  private Set<ReplicaId> online() {
    return survey.registered().orElseThrow().stream()
        .filter(info -> info.state() == DiskState.ONLINE)
        .map(DiskInfo::replica)
        .collect(Collectors.toSet());
  }

  /** Whether each copyset of the disk has a majority on disks that are online. */
  static boolean canBeRebuilt(
      ReplicaId disk, List<CopysetPlacement> copysets, Set<ReplicaId> online) {
    return copysets.stream()
        .map(copyset -> copyset.members().stream().map(CopysetPlacement.Member::replica).toList())
        .filter(voters -> voters.contains(disk))
        .allMatch(voters -> voters.stream().filter(online::contains).count() > voters.size() / 2);
  }
}
