package io.kurve.operator.volume;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.SavedClaim;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.SnapshotHandle;
import io.kurve.operator.engine.Engine;
import io.kurve.operator.kubernetes.ObjectNames;
import io.kurve.operator.kubernetes.VolumeSnapshots;
import io.kurve.operator.reconcile.Reconciliation;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Turns a cluster's VolumeSnapshots into records, and back. */
final class SavedSnapshots {
  private final Reconciliation reconciliation;
  private final KubernetesClient client;
  private final VolumeSnapshots objects;
  private final List<VolumeSnapshots.Published> present;
  private final Set<String> presentHandles;
  private final boolean incomplete;
  private @Nullable Set<String> existing;

  SavedSnapshots(Reconciliation reconciliation) {
    this.reconciliation = reconciliation;
    this.client = reconciliation.client();
    this.objects = new VolumeSnapshots(client);
    // First, so that a handle that appears between the two lists is not missed by both.
    this.incomplete = objects.awaitHandle(reconciliation.id());
    this.present = objects.published(reconciliation.id());
    this.presentHandles =
        present.stream().map(VolumeSnapshots.Published::handle).collect(Collectors.toSet());
  }

  /** Whether the MDS may have a snapshot for which {@link #records} has no record yet. */
  boolean areIncomplete() {
    return incomplete;
  }

  Stream<SavedClaim> records(String stamp) {
    return present.stream()
        .map(one ->
            new SavedClaim(
                SavedClaim.Kind.SNAPSHOT,
                one.namespace(),
                one.name(),
                stamp,
                false,
                client.getKubernetesSerialization().asJson(one)));
  }

  RestoreOutcome restore(SavedClaim record) {
    VolumeSnapshots.Published saved =
        client
            .getKubernetesSerialization()
            .unmarshal(record.details(), VolumeSnapshots.Published.class);
    if (presentHandles.contains(saved.handle())
        || !existing().contains(saved.handle())
        || !Stream.of(saved.namespace(), saved.name(), saved.content())
            .allMatch(ObjectNames::isValid)) {
      return new RestoreOutcome.Settled();
    }
    if (client.namespaces().withName(saved.namespace()).get() == null) {
      return new RestoreOutcome.Pending("its namespace does not exist");
    }
    objects.republish(saved);
    return new RestoreOutcome.Pending("the snapshot controller has not bound it");
  }

  private Set<String> existing() {
    if (existing == null) {
      Engine engine = reconciliation.engine();
      existing =
          Stream.concat(
                  Stages.await(engine.snapshots().listSnapshots(Optional.empty())).stream()
                      .map(Snapshot::id),
                  Stages.await(engine.fileSystems().listFileSystemSnapshots(Optional.empty()))
                      .stream()
                      .map(FileSystemSnapshot::id))
              .map(id -> SnapshotHandle.Kind.SNAPSHOT.of(reconciliation.id(), id).toString())
              .collect(Collectors.toSet());
    }
    return existing;
  }
}
