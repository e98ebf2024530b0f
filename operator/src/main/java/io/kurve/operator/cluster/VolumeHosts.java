package io.kurve.operator.cluster;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.DaemonSet;
import io.fabric8.kubernetes.api.model.apps.DaemonSetStatus;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.Pods;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A cluster's volume hosts. A node's I/O waits for its host, so they get a change last, when all
 * servers have taken it: a bad image stops at a member of etcd. Kubernetes replaces them, one node
 * at a time.
 */
final class VolumeHosts {
  private VolumeHosts() {}

  static void ensure(Pass pass) {
    if (set(pass).isEmpty()) {
      apply(pass);
    }
  }

  /**
   * @param servers of their roll
   * @return of that, then of the hosts'
   */
  static Finding follow(Pass pass, Finding servers) {
    List<Pod> pods = pass.owned().of(Pod.class, PodRole.VOLUME_HOST);
    // What mends a host that can't start must not wait for a roll that stands still.
    boolean broken = pods.stream().anyMatch(Pods::failsToStart);
    if (set(pass).isPresent() && (servers.holds() || broken)) {
      apply(pass);
    }
    if (!servers.holds() || set(pass).filter(VolumeHosts::isRolling).isEmpty()) {
      return servers;
    }
    return Finding.not(
        Reason.Rolling,
        "the volume hosts are being replaced"
            + Verdicts.notReady(pods).map(why -> "; " + why).orElse(""));
  }

  private static boolean isRolling(DaemonSet set) {
    long generation = set.getMetadata().getGeneration();
    DaemonSetStatus status = set.getStatus();
    return generation > 1
        && (!Objects.equals(generation, status.getObservedGeneration())
            || Objects.requireNonNullElse(status.getUpdatedNumberScheduled(), 0)
                < status.getCurrentNumberScheduled());
  }

  private static Optional<DaemonSet> set(Pass pass) {
    return pass.owned().of(DaemonSet.class, PodRole.VOLUME_HOST).stream().findFirst();
  }

  private static void apply(Pass pass) {
    pass.owned().apply(DaemonSet.class, pass.manifests().daemonSet(PodRole.VOLUME_HOST));
  }
}
