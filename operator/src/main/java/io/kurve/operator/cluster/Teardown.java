package io.kurve.operator.cluster;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.apps.DaemonSet;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.batch.v1.CronJob;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.DiskAgent;
import io.kurve.core.metadata.DiskFiles;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.operator.api.ClusterSpec;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.api.KurveVolume;
import io.kurve.operator.api.Reason;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.etcd.EtcdSecrets;
import io.kurve.operator.etcd.EtcdVolumes;
import io.kurve.operator.etcd.ServiceAddresses;
import io.kurve.operator.kubernetes.Bindings;
import io.kurve.operator.kubernetes.ClaimOrigins;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.NameLists;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.VolumeSnapshots;
import io.kurve.operator.pool.PoolObjects;
import io.kurve.operator.reconcile.ClusterSecret;
import io.kurve.operator.reconcile.DiskOwnership;
import io.kurve.operator.reconcile.Reconciliation;
import io.kurve.operator.tls.ClusterTls;
import io.kurve.operator.volume.SavedVolumes;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Takes a deleted cluster away: never under a bound volume or snapshot; chunkservers first; and its
 * disks, metadata and key only if it says Wipe.
 */
public final class Teardown {

  /** On a volume claim, the id of the cluster that has created the claim. */
  private static final String CREATED_FOR = "kurve.io/created-for";

  private static final List<String> LAST_TO_GO =
      List.of(PodRole.DISK_AGENT.label(), PodRole.CACHE_CLEANER.label());

  /** Only the driver detaches and deletes volumes, and the driver needs a cluster that works. */
  private static final String WITHOUT_THE_DRIVER =
      "if the cluster is broken, skip the wait: set each volume's reclaim policy to Retain, find"
          + " its attachments with `kubectl get volumeattachments`, and for each run `kubectl"
          + " delete volumeattachment/NAME --wait=false` and `kubectl patch volumeattachment/NAME"
          + " --type merge --patch '{\"metadata\":{\"finalizers\":null}}'`";

  private final Reconciliation reconciliation;
  private final Owned owned;

  Teardown(Reconciliation reconciliation) {
    this.reconciliation = reconciliation;
    this.owned = reconciliation.owned();
  }

  /** Empty when nothing holds it up. */
  static Optional<Finding> blocked(KubernetesClient client, String clusterId) {
    List<String> bound =
        Bindings.boundVolumes(client, handle -> handle.startsWith(clusterId + ":"));
    return bound.isEmpty()
        ? boundSnapshots(client, ClusterId.parse(clusterId))
        : Optional.of(
            new Finding(
                true,
                Reason.VolumesBound,
                "the cluster is still serving %d PersistentVolumes — delete their claims, and wait until they are detached; %s. The volumes: %s"
                    .formatted(bound.size(), WITHOUT_THE_DRIVER, String.join(", ", bound))));
  }

  private static Optional<Finding> boundSnapshots(KubernetesClient client, ClusterId cluster) {
    List<String> bound = new VolumeSnapshots(client).bound(cluster);
    return bound.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Finding(
                true,
                Reason.VolumesBound,
                "the cluster still has %d VolumeSnapshotContents — delete their VolumeSnapshots; to keep the data, or if the cluster is broken, first set each content's deletionPolicy to Retain. The contents: %s"
                    .formatted(bound.size(), String.join(", ", bound))));
  }

  /**
   * Empty unless the MDS says that a living host has a volume or a file system, whatever Kubernetes
   * knows of it.
   */
  Optional<Finding> attached() {
    if (owned.of(StatefulSet.class, PodRole.MDS).isEmpty()) {
      return Optional.empty();
    }
    return attachedVolume().or(this::mountedFileSystem);
  }

  private Optional<Finding> mountedFileSystem() {
    return Answer.of(reconciliation.engine().fileSystems().listFileSystems())
        .value()
        .orElse(List.of())
        .stream()
        .filter(fileSystem -> fileSystem.state() != SharedFileSystem.State.RETAINED)
        .flatMap(fileSystem ->
            fileSystem.report().stream()
                .flatMap(report -> report.sessions().stream())
                .filter(SharedFileSystem.Session::isLive)
                .map(session ->
                    "the cluster is still serving: file system %s is mounted on %s — stop the workload that uses it"
                        .formatted(fileSystem.name(), session.host())))
        .findFirst()
        .map(message -> new Finding(true, Reason.VolumesBound, message));
  }

  private Optional<Finding> attachedVolume() {
    return Answer.of(reconciliation.engine().provisioning().allProvisioned())
        .value()
        .orElse(List.of())
        .stream()
        .flatMap(volume -> volume.use().attachments().stream())
        .filter(attachment -> attachment.state() == Attachment.State.OPEN)
        .findFirst()
        .map(attachment ->
            new Finding(
                true,
                Reason.VolumesBound,
                "the cluster is still serving: volume %s is attached to %s — stop the workload that uses the volume"
                    .formatted(attachment.volumeName(), attachment.host())));
  }

  /**
   * Empty when all is gone; else what it waits for.
   *
   * @param secret without its own it wipes nothing
   */
  Optional<Finding> step(Optional<ClusterSecret> secret, ClusterTls tls) {
    DriverContacts.forget(reconciliation.context(), reconciliation.name());
    ObjectStores.tellDriver(reconciliation, List.of());
    owned.all(CronJob.class).forEach(owned::delete);
    owned.all(Job.class).forEach(owned::delete);
    owned.all(Deployment.class).forEach(owned::delete);
    owned.all(StatefulSet.class).forEach(owned::delete);
    Stream.of(PodRole.VOLUME_HOST, PodRole.KEEPER)
        .flatMap(role -> owned.of(DaemonSet.class, role).stream())
        .toList()
        .forEach(owned::delete);
    Optional<Pod> left =
        owned.all(Pod.class).stream()
            .filter(pod -> !LAST_TO_GO.contains(Owned.label(pod, Owned.ROLE)))
            .findFirst();
    if (left.isPresent()) {
      return Optional.of(
          Finding.not(
              Reason.Stopping,
              "pod "
                  + Owned.name(left.get())
                  + " has not terminated yet — if its node is dead, taint the node"
                  + " out-of-service"));
    }
    boolean wipe =
        secret.isPresent()
            && reconciliation.spec().deletionPolicy() == ClusterSpec.DeletionPolicy.Wipe;
    // A cluster whose MDS has never answered has had no volume host.
    Optional<Finding> wiping =
        secret
            .filter(own -> !own.ordersBootstrap())
            .flatMap(_ -> Caches.remove(reconciliation, wipe))
            .or(() -> releaseDisks(wipe));
    if (wiping.isPresent()) {
      return wiping;
    }
    owned.of(DaemonSet.class, PodRole.DISK_AGENT).forEach(owned::delete);
    owned.all(ConfigMap.class).forEach(owned::delete);
    owned.all(Service.class).forEach(owned::delete);
    new ServiceAddresses(reconciliation).publish();
    owned.all(PodDisruptionBudget.class).forEach(owned::delete);
    // These volumes only point to the disks.
    owned.of(PersistentVolumeClaim.class, PodRole.CHUNKSERVER).forEach(owned::delete);
    owned.of(PersistentVolume.class, PodRole.CHUNKSERVER).forEach(owned::delete);
    Pages.all(
            reconciliation
                .client()
                .resources(KurveVolume.class)
                .withLabel(KurveVolume.MIRROR, reconciliation.name()))
        .forEach(mirror -> reconciliation.client().resource(mirror).delete());
    PoolObjects.deleteAll(reconciliation);
    if (wipe) {
      new EtcdVolumes(reconciliation).deleteOwn(!secret.orElseThrow().ordersBootstrap());
      deleteEmptyClaims();
      reportKeptClaims();
      new SavedVolumes(reconciliation).deleteReserved();
      ObjectStores.deleteCopies(reconciliation);
      tls.delete();
      new EtcdSecrets(reconciliation).delete();
      reconciliation.client().resource(secret.orElseThrow().secret()).delete();
    }
    // Last, because a pass that is repeated would start the cache cleaners again.
    owned.all(DaemonSet.class).forEach(owned::delete);
    return Optional.empty();
  }

  /**
   * A claim's labels have only the cluster's name, which an earlier cluster may have had. A claim
   * that this cluster has not taken as a disk therefore stays, unless it never got a volume.
   */
  private void deleteEmptyClaims() {
    for (PersistentVolumeClaim claim : owned.of(PersistentVolumeClaim.class, PodRole.CLAIM_AGENT)) {
      if (claim.getSpec().getVolumeName() == null
          && reconciliation
              .id()
              .toString()
              .equals(claim.getMetadata().getAnnotations().get(CREATED_FOR))) {
        owned.delete(claim);
      }
    }
  }

  private void reportKeptClaims() {
    List<String> kept =
        Stream.of(PodRole.CLAIM_AGENT, PodRole.ETCD)
            .flatMap(role -> owned.of(PersistentVolumeClaim.class, role).stream())
            .filter(claim -> !claim.isMarkedForDeletion())
            .map(Owned::name)
            .toList();
    if (!kept.isEmpty()) {
      reconciliation
          .context()
          .statuses()
          .tellOnce(
              reconciliation.cluster(),
              Reason.Wiping,
              "the wipe keeps the claims that are not known to hold this cluster's data: %s — if nobody needs their data, delete these claims"
                  .formatted(NameLists.of(kept)),
              reconciliation.cluster().getMetadata().getUid());
    }
  }

  /** What is on a disk says whose it is: its object can go. */
  private Optional<Finding> releaseDisks(boolean wipe) {
    Map<String, DiskAgent> agents = reconciliation.agents();
    boolean last = Pages.all(reconciliation.client().resources(KurveCluster.class)).size() <= 1;
    for (KurveDisk disk : Pages.all(reconciliation.client().resources(KurveDisk.class))) {
      Optional<KurveDisk.Claim> claim = DiskOwnership.ownClaim(reconciliation, disk);
      String volumeClaim = disk.getSpec().volumeClaim();
      if (wipe && claim.isPresent() && volumeClaim != null) {
        owned
            .named(PersistentVolumeClaim.class, volumeClaim)
            .filter(found -> !ClaimOrigins.mayBeSwapped(found, disk))
            .ifPresent(owned::delete);
      } else if (wipe && claim.isPresent()) {
        Optional<String> why = wipe(agents.get(disk.getSpec().node()), disk, claim.get());
        if (why.isPresent()) {
          return Optional.of(
              Finding.not(
                  Reason.Wiping,
                  "disk %s is not wiped yet: %s — to skip the wipe, delete its KurveDisk"
                      .formatted(Owned.name(disk), why.get())));
        }
      }
      if (claim.isPresent()
          || DiskOwnership.isOfOwnVolume(reconciliation, disk)
          || DiskFiles.isFileOf(reconciliation.id(), disk.getSpec().identity())
          || (last && DiskOwnership.claim(disk).isEmpty())) {
        reconciliation.client().resource(disk).delete();
      }
    }
    return Optional.empty();
  }

  private static Optional<String> wipe(
      @Nullable DiskAgent agent, KurveDisk disk, KurveDisk.Claim claim) {
    return agent == null
        ? Optional.of("its node has no disk agent that is ready")
        : Answer.failureOf(agent.wipe(disk.getSpec().identity(), StoreId.parse(claim.storeId())))
            .map(KurveException::text);
  }
}
