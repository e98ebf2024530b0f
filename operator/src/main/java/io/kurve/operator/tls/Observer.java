package io.kurve.operator.tls;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.kurve.core.security.CertificateRole;
import io.kurve.operator.api.TlsStep;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.Pods;
import io.kurve.operator.kubernetes.TlsMounts;
import io.kurve.operator.reconcile.Reconciliation;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Asks Kubernetes and the MDS how far a change of TLS has come. */
final class Observer {
  /** The chart gives this volume to a CSI driver that can use certificates. */
  private static final String DRIVER_VOLUME = "contacts";

  private static final Set<String> JOB_ENDINGS = Set.of("Complete", "Failed");

  private final Reconciliation reconciliation;

  Observer(Reconciliation reconciliation) {
    this.reconciliation = reconciliation;
  }

  Observation observe(TlsPlan plan, Map<CertificateRole, Instant> expiries) {
    return new Observation(
        reconciliation.context().clock().instant(),
        reconciliation.context().kubeletDelay(),
        Answer.of(reconciliation.engine().tlsStatus()),
        expiries,
        outdatedPods(plan.step()),
        outdatedDrivers(),
        TlsPlanner.isLowering(plan)
            ? Answer.of(
                reconciliation
                    .engine()
                    .volumes()
                    .masterKeys()
                    .thenApply(
                        keys -> keys.stream().anyMatch(key -> !key.volumesByVersion().isEmpty())))
            : new Answer<>(Optional.empty(), Optional.empty()));
  }

  /** Jobs count too, because a Job keeps its template for all of its attempts. */
  List<String> outdatedPods(TlsStep step) {
    Owned owned = reconciliation.owned();
    Stream<String> pods =
        Stream.of(PodRole.values())
            .flatMap(role ->
                owned.of(Pod.class, role).stream()
                    .filter(pod -> !Pods.hasEnded(pod))
                    .filter(pod -> !TlsMounts.matches(pod.getSpec(), role, step)))
            .map(pod -> "pod " + Owned.name(pod));
    Stream<String> jobs =
        owned.all(Job.class).stream()
            .filter(job -> !hasEnded(job))
            .filter(job ->
                !TlsMounts.matches(job.getSpec().getTemplate().getSpec(), PodRole.BACKUP, step))
            .map(job -> "Job " + Owned.name(job));
    return Stream.concat(pods, jobs).toList();
  }

  private List<String> outdatedDrivers() {
    return Pages.all(
            reconciliation
                .client()
                .pods()
                .inNamespace(reconciliation.context().namespace())
                .withLabel("app.kubernetes.io/name", "kurve")
                .withLabelIn("app.kubernetes.io/component", "csi-controller", "csi-node"))
        .stream()
        .filter(pod -> !Pods.hasEnded(pod))
        .filter(pod -> !TlsMounts.hasVolume(pod.getSpec(), DRIVER_VOLUME))
        .map(pod -> "pod " + Owned.name(pod))
        .toList();
  }

  private static boolean hasEnded(Job job) {
    return job.getStatus() != null
        && job.getStatus().getConditions().stream()
            .anyMatch(one -> JOB_ENDINGS.contains(one.getType()) && one.getStatus().equals("True"));
  }
}
