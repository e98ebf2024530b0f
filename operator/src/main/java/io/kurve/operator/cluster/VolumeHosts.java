package io.kurve.operator.cluster;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.apps.DaemonSet;
import io.fabric8.kubernetes.api.model.apps.DaemonSetStatus;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.Pods;
import io.kurve.operator.kubernetes.TlsMounts;
import io.kurve.operator.reconcile.Reconciliation;
import io.kurve.operator.rollout.Verdicts;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A cluster's volume hosts. A node's I/O waits for its host, so they get a new image last, when all
 * servers have taken it: a bad image stops at a member of etcd or an MDS. Kubernetes replaces them,
 * one node at a time.
 */
final class VolumeHosts {
  private VolumeHosts() {}

  static void ensure(Reconciliation reconciliation) {
    if (set(reconciliation).isEmpty()) {
      apply(reconciliation);
    }
  }

  /**
   * @param servers of their roll
   * @return of that, then of the hosts'
   */
  static Finding follow(Reconciliation reconciliation, Finding servers) {
    List<Pod> pods = reconciliation.owned().of(Pod.class, PodRole.VOLUME_HOST);
    if (set(reconciliation).filter(set -> waitsForMds(reconciliation, set, pods)).isPresent()) {
      return servers.holds() ? MdsPause.delays("the volume hosts") : servers;
    }
    if (set(reconciliation)
        .filter(set -> servers.holds() || needNotWait(reconciliation, set, pods))
        .isPresent()) {
      apply(reconciliation);
    }
    if (!servers.holds() || set(reconciliation).filter(VolumeHosts::isRolling).isEmpty()) {
      return servers;
    }
    return Finding.not(
        Reason.Rolling,
        "the volume hosts are being replaced"
            + Verdicts.notReady(pods).map(why -> "; " + why).orElse(""));
  }

  /** A change that may repair broken hosts does not wait. */
  private static boolean waitsForMds(Reconciliation reconciliation, DaemonSet set, List<Pod> pods) {
    return !isRolling(set)
        && pods.stream().anyMatch(Pods::isReady)
        && reconciliation
            .owned()
            .isOutdated(DaemonSet.class, reconciliation.manifests().daemonSet(PodRole.VOLUME_HOST))
        && MdsPause.isDue(reconciliation);
  }

  /** The roll may stand still: a way back to an image that works must not wait for it. */
  private static boolean needNotWait(Reconciliation reconciliation, DaemonSet set, List<Pod> pods) {
    if (getsUnprovenTls(reconciliation, set)) {
      return false;
    }
    String image = reconciliation.image(reconciliation.manifests().daemonSet(PodRole.VOLUME_HOST));
    boolean oneIsAway =
        !pods.stream().allMatch(Pods::isReady)
            || pods.size() < set.getStatus().getDesiredNumberScheduled();
    // Not etcd, which runs no Java.
    boolean works =
        Stream.of(
                reconciliation.owned().of(Pod.class, PodRole.MDS),
                pods,
                earlierKeepers(reconciliation))
            .flatMap(List::stream)
            .anyMatch(pod -> Pods.isReady(pod) && Pods.image(pod.getSpec()).equals(image));
    return image.equals(Pods.image(set.getSpec().getTemplate().getSpec())) || (oneIsAway && works);
  }

  /** An image without TLS can't start with a certificate, so an MDS must try that first. */
  private static boolean getsUnprovenTls(Reconciliation reconciliation, DaemonSet set) {
    PodSpec wanted =
        reconciliation
            .client()
            .getKubernetesSerialization()
            .convertValue(
                reconciliation.manifests().daemonSet(PodRole.VOLUME_HOST).at("/spec/template/spec"),
                PodSpec.class);
    return TlsMounts.hasCertificate(wanted)
        && !TlsMounts.hasCertificate(set.getSpec().getTemplate().getSpec())
        && reconciliation.owned().of(Pod.class, PodRole.MDS).stream()
            .filter(Pods::isReady)
            .map(Pod::getSpec)
            .noneMatch(
                mds -> TlsMounts.hasCertificate(mds) && Pods.image(mds).equals(Pods.image(wanted)));
  }

  /** They have the old image still when all hosts have lost it; a new one has any image at once. */
  private static List<Pod> earlierKeepers(Reconciliation reconciliation) {
    List<String> newest =
        reconciliation.owned().of(DaemonSet.class, PodRole.KEEPER).stream()
            .map(set -> set.getMetadata().getGeneration().toString())
            .toList();
    return reconciliation.owned().of(Pod.class, PodRole.KEEPER).stream()
        .filter(pod -> !newest.contains(Owned.label(pod, "pod-template-generation")))
        .toList();
  }

  private static boolean isRolling(DaemonSet set) {
    long generation = set.getMetadata().getGeneration();
    DaemonSetStatus status = set.getStatus();
    return generation > 1
        && (!Objects.equals(generation, status.getObservedGeneration())
            || Objects.requireNonNullElse(status.getUpdatedNumberScheduled(), 0)
                < status.getCurrentNumberScheduled());
  }

  private static Optional<DaemonSet> set(Reconciliation reconciliation) {
    return reconciliation.owned().of(DaemonSet.class, PodRole.VOLUME_HOST).stream().findFirst();
  }

  private static void apply(Reconciliation reconciliation) {
    reconciliation
        .owned()
        .apply(DaemonSet.class, reconciliation.manifests().daemonSet(PodRole.VOLUME_HOST));
  }
}
