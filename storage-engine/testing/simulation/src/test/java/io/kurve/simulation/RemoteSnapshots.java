package io.kurve.simulation;

import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ByteRange;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.Volume;
import io.kurve.testkit.world.SimNetwork;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** The MDS's snapshots over the simulated network. */
record RemoteSnapshots(RemoteMds mds) implements Snapshots {
  @Override
  public CompletionStage<List<Snapshot>> createSnapshots(
      String requestId, List<VolumeId> volumes, String name, boolean group) {
    return mds.ask(
        SimNetwork.Kind.ONCE,
        "snapshot " + name,
        services -> services.snapshots().createSnapshots(requestId, volumes, name, group));
  }

  @Override
  public CompletionStage<List<Snapshot>> listSnapshots(Optional<VolumeId> volume) {
    return mds.ask(
        SimNetwork.Kind.DOUBLED,
        "list snapshots",
        services -> services.snapshots().listSnapshots(volume));
  }

  @Override
  public CompletionStage<Snapshot> snapshotById(SnapshotId snapshot) {
    return mds.ask(
        SimNetwork.Kind.DOUBLED,
        "find " + snapshot,
        services -> services.snapshots().snapshotById(snapshot));
  }

  @Override
  public CompletionStage<Snapshot> snapshotByName(String volumeName, String name) {
    return mds.ask(
        SimNetwork.Kind.DOUBLED,
        "find " + name,
        services -> services.snapshots().snapshotByName(volumeName, name));
  }

  @Override
  public CompletionStage<Void> deleteSnapshot(SnapshotId snapshot) {
    return mds.ask(
        SimNetwork.Kind.DOUBLED,
        "delete " + snapshot,
        services -> services.snapshots().deleteSnapshot(snapshot));
  }

  @Override
  public CompletionStage<Volume> cloneVolume(String requestId, NewClone clone) {
    return mds.ask(
        SimNetwork.Kind.ONCE,
        "clone " + clone.name(),
        services -> services.snapshots().cloneVolume(requestId, clone));
  }

  @Override
  public CompletionStage<Volume> rollback(String requestId, SnapshotId snapshot) {
    return mds.ask(
        SimNetwork.Kind.DOUBLED,
        "roll back to " + snapshot,
        services -> services.snapshots().rollback(requestId, snapshot));
  }

  @Override
  public CompletionStage<Void> flatten(VolumeId volume) {
    return mds.ask(
        SimNetwork.Kind.DOUBLED,
        "flatten " + volume,
        services -> services.snapshots().flatten(volume));
  }

  @Override
  public CompletionStage<Map<VolumeId, CloneOrigin>> origins() {
    return mds.ask(SimNetwork.Kind.DOUBLED, "origins", services -> services.snapshots().origins());
  }

  @Override
  public CompletionStage<Optional<CloneOrigin>> originOf(VolumeId volume) {
    return mds.ask(
        SimNetwork.Kind.DOUBLED,
        "origin of " + volume,
        services -> services.snapshots().originOf(volume));
  }

  @Override
  public CompletionStage<List<ByteRange>> changedBlocks(
      SnapshotId snapshot, Optional<SnapshotId> since, long segmentIndex) {
    return mds.ask(
        SimNetwork.Kind.DOUBLED,
        "changes in " + snapshot,
        services -> services.snapshots().changedBlocks(snapshot, since, segmentIndex));
  }

  @Override
  public CompletionStage<Volume> createReader(String requestId, SnapshotId snapshot) {
    return mds.ask(
        SimNetwork.Kind.ONCE,
        "reader of " + snapshot,
        services -> services.snapshots().createReader(requestId, snapshot));
  }
}
