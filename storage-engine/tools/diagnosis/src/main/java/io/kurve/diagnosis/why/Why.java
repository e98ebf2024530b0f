package io.kurve.diagnosis.why;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ClusterInspection.Reason;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.List;
import java.util.Set;

/** Answers the three forms of the question. {@link Inventory} describes the input. */
public final class Why {
  private static final Set<String> HARMLESS_FOR_SCHEDULES = Set.of("AsWanted", "Suspended");

  private final Inventory inventory;
  private final Findings findings;

  private Why(Inventory inventory) {
    this.inventory = inventory;
    this.findings = new Findings(inventory);
  }

  public static Explanation everything(InputStream objects, String kurveNamespace, Instant now)
      throws IOException {
    Why why = new Why(Inventory.read(objects, kurveNamespace, "", "", now));
    why.clusters();
    why.troubledClaims();
    return why.findings.explanation();
  }

  /**
   * @param subject pvc/NAME or pod/NAME
   */
  public static Explanation about(
      String subject, String namespace, InputStream objects, String kurveNamespace, Instant now)
      throws IOException {
    if (!subject.matches("(pvc|pod)/[^/]+")) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "'" + subject + "' is neither a claim nor a pod",
          "name pvc/NAME or pod/NAME");
    }
    Why why = new Why(Inventory.read(objects, kurveNamespace, namespace, subject, now));
    boolean isPod = subject.startsWith("pod/");
    Resource found =
        why.inventory
            .named(isPod ? "Pod" : "PersistentVolumeClaim", namespace, subject.substring(4))
            .orElseThrow(() ->
                new KurveException(
                    ErrorCode.NOT_FOUND,
                    "namespace " + namespace + " has no " + subject,
                    "check the name and --namespace"));
    if (isPod) {
      why.pod(found);
    } else {
      why.claim(found);
    }
    return why.findings.explanation();
  }

  private void claim(Resource claim) {
    new ClaimTrace(inventory, claim, findings).follow();
  }

  private void pod(Resource pod) {
    List<String> claims = ClaimTrace.claimsOf(pod).distinct().toList();
    findings.step(
        "pod",
        pod.name(),
        pod.text("/status/phase") + (claims.isEmpty() ? "; it uses no claim" : ""));
    for (String name : claims) {
      inventory
          .named("PersistentVolumeClaim", pod.namespace(), name)
          .ifPresentOrElse(
              this::claim,
              () ->
                  findings.add(
                      new Reason(
                          "CLAIM_MISSING",
                          "pvc/" + Quote.unlessName(name),
                          "pod %s needs the claim %s, which does not exist"
                              .formatted(pod.name(), Quote.unlessName(name)),
                          "create the claim in namespace "
                              + pod.namespace()
                              + ", or correct the pod's spec")));
    }
  }

  private void clusters() {
    List<Resource> clusters = inventory.all("KurveCluster").toList();
    if (clusters.isEmpty()) {
      findings.add(
          new Reason(
              "NO_SUCH_CLUSTER",
              "Kurve",
              "there is no KurveCluster",
              "apply one; see docs/start/install.md"));
    }
    for (Resource cluster : clusters) {
      findings.addCluster(cluster, new Scope.Everything());
      findings.add(
          cluster,
          inventory
              .all("KurveSchedule")
              .filter(one -> one.text("/spec/cluster", cluster.name()).equals(cluster.name()))
              .filter(one -> !HARMLESS_FOR_SCHEDULES.contains(one.reason()))
              .flatMap(one ->
                  one.condition("Ready").map(ready -> Cause.ofCondition(one, ready)).stream())
              .toList());
    }
  }

  /** Only points to them: their pods and events would have to be read from all namespaces. */
  private void troubledClaims() {
    inventory
        .all("PersistentVolumeClaim")
        .forEach(claim -> {
          if (isPending(claim)) {
            pointTo(claim, "CLAIM_PENDING", "has no volume");
          }
          inventory
              .named("KurveVolume", claim.text("/spec/volumeName"))
              .filter(ClaimTrace::hasFailedFileSystem)
              .ifPresent(_ -> pointTo(claim, "FILE_SYSTEM_FAILED", "has a failed file system"));
        });
  }

  private boolean isPending(Resource claim) {
    return claim.text("/status/phase").equals("Pending")
        && inventory
            .named("StorageClass", claim.text("/spec/storageClassName"))
            .filter(one -> one.text("/provisioner").equals(Inventory.DRIVER))
            .filter(one -> !new ProvisioningCauses(inventory, claim, one).waitsForPod())
            .isPresent();
  }

  private void pointTo(Resource claim, String code, String what) {
    findings.add(
        new Reason(
            code,
            "pvc/" + claim.name(),
            "claim %s in namespace %s %s".formatted(claim.name(), claim.namespace(), what),
            "run `kurve why pvc/%s --namespace %s`".formatted(claim.name(), claim.namespace())));
  }
}
