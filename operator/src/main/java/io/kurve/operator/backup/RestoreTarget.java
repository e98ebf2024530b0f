package io.kurve.operator.backup;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.core.metadata.BackupLabelKeys;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.StandbyPoint;
import io.kurve.core.metadata.Volume;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.cluster.ClusterAccess;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import io.kurve.operator.reconcile.OperatorContext;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * The claim and the volume that a restore creates.
 *
 * @param volume the name of the Kurve volume, of its PersistentVolume and of the Job that fills it
 * @param keepsClaim whether the claim outlives a failure, because its application may be deployed
 *     already and would create an empty claim in its place (rule R4)
 */
record RestoreTarget(String volume, String namespace, String claim, boolean keepsClaim) {
  /** A label of Jobs, and the annotation of a restore that has taken a Pending claim over. */
  static final String VOLUME = "kurve.io/restore";

  /** The label of a child restore: the uid of the restore of its namespace. */
  static final String PARENT = "kurve.io/parent-restore";

  private static final String KEEPS_CLAIM = "kurve.io/keeps-claim";

  /** As many as {@code kurve fs backup restore} keeps. */
  private static final int SHORTENED_NAME_CHARACTERS = 30;

  /** Labels and annotations count only in the operator's namespace, where no tenant writes them. */
  static RestoreTarget of(KurveRestore restore, String operatorNamespace) {
    Optional<KurveRestore.Target> target = Optional.ofNullable(restore.getSpec().target());
    Optional<String> takenOver =
        Optional.ofNullable(restore.getMetadata().getAnnotations().get(VOLUME))
            .filter(RestoreTarget::isVolumeName)
            .filter(_ -> operatorNamespace.equals(restore.getMetadata().getNamespace()));
    return new RestoreTarget(
        takenOver.orElse("restore-" + Owned.digest(restore.getMetadata().getUid())),
        target.map(KurveRestore.Target::namespace).orElse(restore.getMetadata().getNamespace()),
        target.map(KurveRestore.Target::claim).orElse(restore.getSpec().source().onlyClaim()),
        takenOver.isPresent() || parentOf(restore, operatorNamespace).isPresent());
  }

  static Optional<String> parentOf(KurveRestore restore, String operatorNamespace) {
    return Optional.of(Owned.label(restore, PARENT))
        .filter(uid ->
            !uid.isEmpty() && restore.getMetadata().getNamespace().equals(operatorNamespace));
  }

  static boolean isVolumeName(String name) {
    return name.matches("restore-[0-9a-f]{32}");
  }

  /** Whether a restore has created the claim, and has not bound it. */
  static boolean awaitsRestore(PersistentVolumeClaim claim) {
    return !claim.isMarkedForDeletion()
        && "Pending".equals(claim.getStatus().getPhase())
        && isVolumeName(Objects.requireNonNullElse(claim.getSpec().getVolumeName(), ""));
  }

  /** Reads what {@link #mark} has written. */
  static RestoreTarget of(Job job) {
    Map<String, String> annotations = job.getMetadata().getAnnotations();
    return new RestoreTarget(
        Owned.label(job, VOLUME),
        Objects.requireNonNull(annotations.get(BackupLabelKeys.NAMESPACE)),
        Objects.requireNonNull(annotations.get(BackupLabelKeys.CLAIM)),
        Boolean.parseBoolean(annotations.get(KEEPS_CLAIM)));
  }

  /** The Jobs of all restores. */
  static List<Job> jobs(OperatorContext context) {
    return Pages.all(
        context.client().resources(Job.class).inNamespace(context.namespace()).withLabel(VOLUME));
  }

  /** The Jobs of the restores into one cluster, as the pass has listed them. */
  static List<Job> listedJobs(ClusterAccess cluster) {
    return cluster.owned().all(Job.class).stream()
        .filter(job -> !Owned.label(job, VOLUME).isEmpty())
        .toList();
  }

  /** Lets the operator clean up after the KurveRestore is gone. */
  ObjectNode mark(ObjectNode job, String name) {
    job.withObject("/metadata").put("name", name);
    job.withObject("/metadata/labels").put(VOLUME, volume);
    job.withObject("/metadata/annotations")
        .put(BackupLabelKeys.NAMESPACE, namespace)
        .put(BackupLabelKeys.CLAIM, claim)
        .put(KEEPS_CLAIM, String.valueOf(keepsClaim));
    return job;
  }

  String title() {
    return namespace + "/" + claim;
  }

  /** Any claim of that name. */
  Optional<PersistentVolumeClaim> findClaim(KubernetesClient client) {
    return Optional.ofNullable(
        client.persistentVolumeClaims().inNamespace(namespace).withName(claim).get());
  }

  boolean owns(PersistentVolumeClaim found) {
    return volume.equals(found.getSpec().getVolumeName()) && !found.isMarkedForDeletion();
  }

  /** Whether it is complete or still being created. */
  boolean owns(SharedFileSystem found) {
    return found.name().equals(volume)
        && (found.state() == SharedFileSystem.State.CREATING
            || found.state() == SharedFileSystem.State.READY);
  }

  boolean hasPersistentVolume(KubernetesClient client) {
    return client.persistentVolumes().withName(volume).get() != null;
  }

  /** {@code kurve backup restore} gives the volume its name only when it is complete. */
  boolean isComplete(Volume found) {
    return found.state() == Volume.State.ACTIVE && found.name().equals(volume);
  }

  boolean isStandby(Volume found) {
    return found.state() != Volume.State.DELETING
        && found.name().startsWith(StandbyPoint.VOLUME_PREFIX + volume);
  }

  List<Job> jobsIn(ClusterAccess cluster) {
    return cluster.owned().all(Job.class).stream()
        .filter(job -> Owned.label(job, VOLUME).equals(volume))
        .toList();
  }

  /** A file system's volumes have a shortened name, and a second prefix while they are filled. */
  boolean isPartial(Volume found) {
    return found.state() == Volume.State.ACTIVE
        && found
            .name()
            .matches("(restoring-){1,2}" + volume.substring(0, SHORTENED_NAME_CHARACTERS) + ".*");
  }
}
