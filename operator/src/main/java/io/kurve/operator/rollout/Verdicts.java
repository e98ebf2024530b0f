package io.kurve.operator.rollout;

import io.fabric8.kubernetes.api.model.Pod;
import io.kurve.core.metadata.ClusterInspection;
import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.core.metadata.ClusterInspection.Health;
import io.kurve.core.metadata.ScrubStatus;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.api.Reason;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.NameLists;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.Pods;
import io.kurve.operator.reconcile.Reconciliation;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** What a pass has seen, as conditions: the first thing that is wrong, and its next step. */
public final class Verdicts {

  private static final int MOST_PROBLEMS = 20;

  private Verdicts() {}

  /** Holds when volumes can be made and used. */
  public static Finding ready(
      Reconciliation reconciliation,
      Finding etcd,
      Answer<ClusterStatus> answer,
      List<String> silentNodes,
      Optional<Finding> selectors) {
    if (answer.value().isEmpty()) {
      return etcd.holds()
          ? Finding.not(
              Reason.MdsUnreachable,
              notReady(reconciliation.owned().of(Pod.class, PodRole.MDS)).orElse(answer.trouble()))
          : etcd;
    }
    ClusterStatus status = answer.value().get();
    for (ClusterInspection.Reason reason : status.reasons()) {
      if (reason.code().equals("POOL_INCOMPLETE")) {
        String agents =
            silentNodes.isEmpty() ? "" : "; no disk agent answers on " + NameLists.of(silentNodes);
        return Finding.not(
            Reason.WaitingForDisks,
            reason.text()
                + agents
                + selectors
                    .filter(found -> !found.holds())
                    .map(found -> "; " + found.message())
                    .orElse(" — `kubectl get kurvedisks -o wide` shows the reason for each disk"));
      }
    }
    if (status.health() == Health.STALLED) {
      return Finding.not(Reason.Stalled, String.join("; ", problems(status)));
    }
    List<Pod> hosts = reconciliation.owned().of(Pod.class, PodRole.VOLUME_HOST);
    return hosts.stream().anyMatch(Pods::isReady)
        ? Finding.good("volumes can be created and used")
        : Finding.not(
            Reason.VolumeHostsStarting, notReady(hosts).orElse("no volume host is running yet"));
  }

  /** Holds when the disks and the MDS report no problem. The pods are checked separately. */
  public static Finding healthy(
      Finding ready,
      Optional<Finding> metaservers,
      boolean firstMetaservers,
      Optional<ClusterStatus> status,
      List<KurveDisk> disks) {
    for (KurveDisk disk : disks) {
      if (disk.getStatus().state() == KurveDisk.State.Failed) {
        return Finding.not(
            Reason.DiskFailed,
            "disk " + Owned.name(disk) + ": " + disk.getStatus().conditions().getFirst().message());
      }
    }
    if (!ready.holds()) {
      return Finding.not(Reason.ClusterNotReady, "see the condition Ready");
    }
    Optional<String> starting =
        metaservers
            .filter(finding -> finding.reason() == Reason.MetaserversStarting)
            .map(Finding::message);
    boolean expected = firstMetaservers && starting.isPresent();
    return lines(
            status.stream()
                .flatMap(known -> known.reasons().stream())
                .filter(reason -> !expected || !reason.code().equals("FILE_SYSTEM_UNSERVED")))
        .stream()
        .findFirst()
        .map(problem -> Finding.not(Reason.Degraded, problem))
        .or(() ->
            starting.map(why ->
                expected
                    ? Finding.not(
                        Reason.MetaserversStarting,
                        "the first shared file system is waiting for the metaservers to start: "
                            + why)
                    : Finding.not(Reason.PodNotReady, why)))
        .orElse(Finding.good("no problems found"));
  }

  /** Holds unless damage remains. The reason is Degraded also for notices, such as a repair. */
  public static Finding scrub(ScrubStatus status) {
    List<String> findings =
        lines(Stream.concat(status.problems().stream(), status.notices().stream()));
    return findings.isEmpty()
        ? Finding.good("the scrub has no findings")
        : new Finding(status.problems().isEmpty(), Reason.Degraded, String.join("; ", findings));
  }

  public static List<String> problems(ClusterStatus status) {
    return lines(status.reasons().stream());
  }

  private static List<String> lines(Stream<ClusterInspection.Reason> reasons) {
    return reasons
        .limit(MOST_PROBLEMS)
        .map(reason -> reason.code() + ": " + reason.text() + " — " + reason.cure())
        .toList();
  }

  public static Map<String, List<String>> versions(Reconciliation reconciliation) {
    Map<String, List<String>> versions = new TreeMap<>();
    // These run only for a moment.
    for (PodRole role :
        EnumSet.complementOf(
            EnumSet.of(PodRole.CLAIM_AGENT, PodRole.CACHE_CLEANER, PodRole.BACKUP))) {
      versions.put(
          role.label(),
          reconciliation.owned().of(Pod.class, role).stream()
              .filter(Pods::isRunning)
              .map(pod -> Pods.image(pod.getSpec()))
              .distinct()
              .sorted()
              .toList());
    }
    return versions;
  }

  public static Optional<String> notReady(List<Pod> pods) {
    return pods.stream().filter(pod -> !Pods.isReady(pod)).findFirst().map(Pods::trouble);
  }
}
