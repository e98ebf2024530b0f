package io.kurve.diagnosis.why;

import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.Pool;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Follows one claim to its volume, its attachments, their nodes and the pool's disks. */
final class ClaimTrace {
  /** A KurveVolume with these reasons only repeats what the MDS reports. */
  private static final Set<String> NOT_REPEATED =
      Set.of(
          "AsWanted",
          "Stalled",
          "Degraded",
          "HostSilent",
          "WaitingForMetaserver",
          "FileSystemFailed");

  private final Inventory inventory;
  private final Resource claim;
  private final Findings findings;
  private final String object;
  private final List<Resource> pods;
  private final List<Reason> problems = new ArrayList<>();

  ClaimTrace(Inventory inventory, Resource claim, Findings findings) {
    this.inventory = inventory;
    this.claim = claim;
    this.findings = findings;
    this.object = "pvc/" + claim.name();
    this.pods =
        inventory
            .all("Pod")
            .filter(pod -> pod.namespace().equals(claim.namespace()))
            .filter(pod -> !pod.hasEnded())
            .filter(pod -> claimsOf(pod).anyMatch(claim.name()::equals))
            .toList();
  }

  static Stream<String> claimsOf(Resource pod) {
    return pod.list("/spec/volumes")
        .map(volume -> claimOf(pod, volume))
        .filter(name -> !name.isEmpty());
  }

  private static String claimOf(Resource pod, Resource volume) {
    return volume.has("/ephemeral")
        ? pod.name() + "-" + volume.text("/name")
        : volume.text("/persistentVolumeClaim/claimName");
  }

  void follow() {
    findings.step(
        "claim",
        claim.name(),
        "%s, %s, %s, StorageClass %s"
            .formatted(
                claim.isDeleted() ? "Terminating" : claim.text("/status/phase"),
                claim.text("/spec/resources/requests/storage"),
                claim
                    .list("/spec/accessModes")
                    .map(mode -> mode.text(""))
                    .collect(Collectors.joining(" and ")),
                claim.text("/spec/storageClassName", "none")));
    String name = claim.text("/spec/volumeName");
    if (name.isEmpty()) {
      unbound();
      return;
    }
    Optional<Resource> volume = inventory.named("PersistentVolume", name);
    if (volume.isEmpty()) {
      findings.add(BindingCauses.withoutVolume(claim));
    } else if (BindingCauses.isOfAnotherClaim(volume.get(), claim)) {
      findings.add(BindingCauses.taken(volume.get(), claim));
    } else if (volume.get().text("/spec/csi/driver").equals(Inventory.DRIVER)) {
      bound(volume.get());
    } else {
      findings.step("volume", name, "not Kurve's, so it is not examined");
    }
  }

  private void unbound() {
    Optional<Resource> storageClass =
        inventory.named("StorageClass", claim.text("/spec/storageClassName"));
    if (storageClass.isEmpty()) {
      findings.add(ProvisioningCauses.withoutClass(inventory, claim));
      return;
    }
    if (!storageClass.get().text("/provisioner").equals(Inventory.DRIVER)) {
      findings.step("volume", "-", "the StorageClass is not Kurve's, so it is not examined");
      return;
    }
    ProvisioningCauses causes = new ProvisioningCauses(inventory, claim, storageClass.get());
    findings.step(
        "volume", "-", causes.waitsForPod() ? "created when a pod is scheduled" : "not created");
    causes.find().ifPresent(problems::add);
    finish(
        inventory.clusterOf(storageClass.get()),
        new Scope.Claim(storageClass.get().text("/parameters/pool", Pool.DEFAULT), "", Set.of()));
  }

  private void bound(Resource volume) {
    String handle = volume.text("/spec/csi/volumeHandle");
    Optional<Resource> mirror =
        inventory
            .all("KurveVolume")
            .filter(one -> one.text("/status/handle").equals(handle))
            .findFirst();
    findings.step(
        "volume",
        volume.name(),
        mirror
            .map(found ->
                "%s, %s: %s"
                    .formatted(
                        found.text("/status/kind", "BlockVolume"),
                        found.text("/status/size"),
                        found.reason().equals("AsWanted") ? found.message() : found.reason()))
            .orElse("no KurveVolume shows it; the operator may be behind, or the volume deleted"));
    Set<String> nodes = attachments(handle);
    mirror.ifPresent(found -> mirror(found, nodes));
    pods.stream().map(Resource::node).filter(node -> !node.isEmpty()).forEach(nodes::add);
    nodes.forEach(node -> node(node, volume));
    if (problems.isEmpty()) {
      pods.stream().filter(ClaimTrace::isStarting).forEach(this::startingPod);
    }
    if (claim.isDeleted() && !pods.isEmpty()) {
      problems.add(
          new Reason(
              "CLAIM_IN_USE",
              object,
              "the claim is deleted once no pod uses it",
              BindingCauses.howToKeep(volume)
                  + "to let the claim go, delete the pods' controllers, if any, and then run "
                  + delete(pods)));
    }
    if (claim.list("/status/conditions").findAny().isPresent()) {
      inventory
          .latestEvent(claim, "VolumeResizeFailed")
          .ifPresent(event ->
              problems.add(
                  Cause.ofEvent(event, remedy(event.text("/message")))
                      .as("RESIZE_FAILED", object)));
    }
    // The KurvePool of the pool default has the cluster's name, and the others are CLUSTER.POOL.
    String[] pool = mirror.map(found -> found.text("/spec/pool")).orElse("").split("\\.", 2);
    Optional<Resource> cluster =
        inventory
            .all("KurveCluster")
            .filter(one -> handle.startsWith(one.text("/status/clusterId") + ":"))
            .findFirst();
    if (cluster.isEmpty()) {
      problems.add(
          new Reason(
              "NO_SUCH_CLUSTER",
              object,
              "no KurveCluster has the id of the volume's handle " + handle,
              "apply the KurveCluster again, or correct the PersistentVolume"));
    }
    finish(
        cluster,
        new Scope.Claim(
            pool.length == 2 ? pool[1] : Pool.DEFAULT,
            mirror.map(Resource::name).orElse(volume.name()),
            nodes));
  }

  /** Returns their nodes. */
  private Set<String> attachments(String handle) {
    List<Resource> attachments = inventory.attachmentsOf(handle);
    if (attachments.isEmpty()) {
      findings.step("attachment", "-", "not attached");
    }
    for (Resource attachment : attachments) {
      String state = attachment.is("/status/attached") ? "attached" : "attaching";
      findings.step("attachment", attachment.node(), attachment.isDeleted() ? "detaching" : state);
      for (String step : List.of("attach", "detach")) {
        String error = attachment.text("/status/" + step + "Error/message");
        if (!error.isEmpty()) {
          problems.add(
              Cause.quoting(error, remedy(error))
                  .after("the " + step + " on " + attachment.node() + " fails: ")
                  .as("ATTACHMENT_FAILED", object));
        }
      }
    }
    return attachments.stream().map(Resource::node).collect(Collectors.toCollection(TreeSet::new));
  }

  private void mirror(Resource mirror, Set<String> attachedTo) {
    if (hasFailedFileSystem(mirror)) {
      List<Resource> mounting =
          pods.stream().filter(pod -> attachedTo.contains(pod.node()) && !isStarting(pod)).toList();
      problems.add(
          new Reason(
              "FILE_SYSTEM_FAILED",
              object,
              Quote.of(mirror.message()),
              mounting.isEmpty()
                  ? "wait: it is checked before the next pod gets it; if the pod's event says that the check fails, see \"Repair a file system\" in docs/use/use-volumes.md"
                  : "look for the cause in the node's dmesg, then run %s; the file system is checked and mounted writable for the next pod%s"
                      .formatted(
                          delete(mounting),
                          mounting.stream().allMatch(pod -> pod.has("/metadata/ownerReferences"))
                              ? ""
                              : ". Create pods without a controller again yourself")));
    } else if (!NOT_REPEATED.contains(mirror.reason())) {
      mirror.condition("Ready").ifPresent(ready -> problems.add(Cause.ofCondition(mirror, ready)));
    }
  }

  /** The MDS reports the failure of a shared file system itself. */
  static boolean hasFailedFileSystem(Resource mirror) {
    return mirror.reason().equals("FileSystemFailed")
        && !mirror.text("/status/kind").equals("SharedFileSystem");
  }

  private void node(String node, Resource volume) {
    findings.step("node", node, inventory.isDown(node) ? "down" : "ready");
    pods.stream()
        .filter(pod -> pod.node().equals(node))
        .forEach(pod ->
            findings.step(
                "pod",
                pod.name(),
                pod.text("/status/phase")
                    + readOnlyBy(pod, volume)
                        .map(who -> "; the volume is read-only, as " + who + " asks")
                        .orElse("")));
  }

  private Optional<String> readOnlyBy(Resource pod, Resource volume) {
    if (claim.list("/spec/accessModes").allMatch(mode -> mode.text("").equals("ReadOnlyMany"))) {
      return Optional.of("the claim's access mode");
    }
    if (volume.is("/spec/csi/readOnly")
        || volume.list("/spec/mountOptions").anyMatch(option -> option.text("").equals("ro"))) {
      return Optional.of("the PersistentVolume");
    }
    return pod.list("/spec/volumes")
        .filter(used -> claimOf(pod, used).equals(claim.name()))
        .filter(used ->
            used.is("/persistentVolumeClaim/readOnly")
                || pod.list("/spec/containers")
                    .flatMap(container -> container.list("/volumeMounts"))
                    .anyMatch(mount ->
                        mount.text("/name").equals(used.text("/name")) && mount.is("/readOnly")))
        .findFirst()
        .map(_ -> "readOnly in the pod's spec");
  }

  /** Whether no container has run yet. The kubelet mounts the volumes before it creates one. */
  private static boolean isStarting(Resource pod) {
    return pod.text("/status/phase").equals("Pending")
        && Stream.of("/status/initContainerStatuses", "/status/containerStatuses")
            .flatMap(pod::list)
            .allMatch(container ->
                container
                    .text("/state/waiting/reason")
                    .matches("ContainerCreating|PodInitializing"));
  }

  private void startingPod(Resource pod) {
    List<Resource> holders =
        pods.stream()
            .filter(other -> !isStarting(other) && !other.node().equals(pod.node()))
            .toList();
    boolean heldElsewhere =
        !holders.isEmpty()
            && claim.list("/spec/accessModes").noneMatch(mode -> mode.text("").endsWith("Many"));
    String describe = pod.kubectl("describe pod " + pod.name());
    (pod.node().isEmpty()
            ? inventory.latestEvent(pod, "FailedScheduling")
            : inventory.latestEvent(pod, "FailedAttachVolume", "FailedMount", "FailedMapVolume"))
        .map(event ->
            Cause.ofEvent(
                event,
                heldElsewhere && !pod.node().isEmpty()
                    ? "only one node can have the volume; to move it, run " + delete(holders)
                    : (pod.node().isEmpty() ? Remedies.NODE_LABEL : "")
                        + Remedies.ofFailedCall(event.text("/message"), describe)))
        .ifPresent(cause -> problems.add(cause.as("POD_WAITING", "pod/" + pod.name())));
  }

  private String delete(List<Resource> doomed) {
    return claim.kubectl(
        "delete pod " + doomed.stream().map(Resource::name).collect(Collectors.joining(" ")));
  }

  private String remedy(String failure) {
    return Remedies.ofFailedCall(failure, claim.kubectl("describe " + object));
  }

  private void finish(Optional<Resource> cluster, Scope.Claim scope) {
    if (cluster.isEmpty()) {
      problems.forEach(findings::add);
      return;
    }
    // A waiting pod is often the effect of one of the cluster's problems, and causes come first.
    Map<Boolean, List<Reason>> waits =
        problems.stream()
            .collect(Collectors.partitioningBy(one -> one.code().equals("POD_WAITING")));
    findings.add(cluster.get(), waits.getOrDefault(false, List.of()));
    findings.addCluster(cluster.get(), scope);
    findings.add(cluster.get(), waits.getOrDefault(true, List.of()));
  }
}
