package io.kurve.simulation;

import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.log.Membership;
import io.kurve.core.metadata.ByteRange;
import io.kurve.core.metadata.ChunkserverCommands;
import io.kurve.core.metadata.CopysetContents;
import io.kurve.core.metadata.DiskCopies.CopyPiece;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.ScrubSteps;
import io.kurve.core.metadata.SnapshotStep;
import io.kurve.core.metadata.VolumeUsage;
import io.kurve.testkit.world.SimNetwork;
import io.kurve.testkit.world.SimProcess;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Chunkservers as an MDS reaches them; its commands may come twice, much later. */
record RemoteCommands(SimCluster cluster, SimProcess from) implements ChunkserverCommands {
  @Override
  public CompletionStage<Void> createCopyset(
      ReplicaId target, Authority authority, CopysetKey copyset, Membership membership) {
    return ask(
        target,
        "create " + copyset,
        endpoint -> endpoint.createCopyset(target, authority, copyset, membership));
  }

  @Override
  public CompletionStage<Void> grant(
      ReplicaId target, Authority authority, CopysetKey copyset, Grant grant) {
    return ask(
        target, "grant " + grant, endpoint -> endpoint.grant(target, authority, copyset, grant));
  }

  @Override
  public CompletionStage<Boolean> snapshotStep(
      ReplicaId target,
      Authority authority,
      CopysetKey copyset,
      Lineage lineage,
      SnapshotStep step) {
    return ask(
        target,
        step + " of " + lineage,
        endpoint -> endpoint.snapshotStep(target, authority, copyset, lineage, step));
  }

  @Override
  public CompletionStage<List<ByteRange>> changedBlocks(
      ReplicaId target,
      CopysetKey copyset,
      Lineage.Origin snapshot,
      Optional<Lineage.Origin> since,
      long segmentIndex) {
    return ask(
        target,
        "changes in " + snapshot,
        endpoint -> endpoint.changedBlocks(target, copyset, snapshot, since, segmentIndex));
  }

  @Override
  public CompletionStage<List<VolumeUsage>> usage(ReplicaId target, CopysetKey copyset) {
    return ask(target, "usage of " + copyset, endpoint -> endpoint.usage(target, copyset));
  }

  @Override
  public CompletionStage<Void> purgeVolume(
      ReplicaId target,
      Authority authority,
      CopysetKey copyset,
      VolumeId volume,
      long deletingTransaction) {
    return ask(
        target,
        "purge " + volume,
        endpoint -> endpoint.purgeVolume(target, authority, copyset, volume, deletingTransaction));
  }

  @Override
  public CompletionStage<Void> changeMembership(
      ReplicaId target, Authority authority, CopysetKey copyset, Membership wanted) {
    return ask(
        target,
        "change " + copyset,
        endpoint -> endpoint.changeMembership(target, authority, copyset, wanted));
  }

  @Override
  public CompletionStage<Void> purgeReplica(
      ReplicaId target, Authority authority, CopysetKey copyset, long removingTransaction) {
    return ask(
        target,
        "purge replica of " + copyset,
        endpoint -> endpoint.purgeReplica(target, authority, copyset, removingTransaction));
  }

  @Override
  public CompletionStage<Void> succeed(
      ReplicaId target, Authority authority, CopysetKey old, CopysetKey next) {
    return ask(
        target, "succeed " + old, endpoint -> endpoint.succeed(target, authority, old, next));
  }

  @Override
  public CompletionStage<CopysetContents> contents(ReplicaId target, CopysetKey copyset) {
    return ask(target, "contents of " + copyset, endpoint -> endpoint.contents(target, copyset));
  }

  @Override
  public CompletionStage<List<Long>> chunksOf(
      ReplicaId target, CopysetKey copyset, VolumeId volume) {
    return ask(
        target, "chunks of " + volume, endpoint -> endpoint.chunksOf(target, copyset, volume));
  }

  @Override
  public CompletionStage<ScrubSteps.Verified> verify(
      ReplicaId target, CopysetKey copyset, ScrubSteps.Verify step) {
    return ask(target, "verify " + copyset, endpoint -> endpoint.verify(target, copyset, step));
  }

  @Override
  public CompletionStage<ScrubSteps.Prepared> prepareComparison(
      ReplicaId target, CopysetKey copyset, long comparison, long firstChunk) {
    return ask(
        target,
        "prepare " + copyset,
        endpoint -> endpoint.prepareComparison(target, copyset, comparison, firstChunk));
  }

  @Override
  public CompletionStage<Void> mark(
      ReplicaId target, Authority authority, CopysetKey copyset, OptionalLong comparison) {
    return ask(
        target,
        "mark " + copyset,
        endpoint -> endpoint.mark(target, authority, copyset, comparison));
  }

  @Override
  public CompletionStage<ScrubSteps.Digests> digests(
      ReplicaId target, CopysetKey copyset, long comparison, long ticket) {
    return ask(
        target,
        "digests " + copyset,
        endpoint -> endpoint.digests(target, copyset, comparison, ticket));
  }

  @Override
  public CompletionStage<Void> writeMetadataCopy(
      ReplicaId target, Authority authority, CopyPiece piece) {
    return askServer(
        target,
        "write copy " + piece.header().revision(),
        server ->
            // As in the real server, only a confirmed store accepts a copy.
            server
                .running()
                .map(_ -> server.copies(target.store()))
                .orElseThrow(SimCluster::notRunning)
                .write(authority, piece));
  }

  @Override
  public CompletionStage<CopyPiece> readMetadataCopy(ReplicaId target, int index) {
    return askServer(target, "read copy", server -> server.copies(target.store()).read(index));
  }

  private <T> CompletionStage<T> ask(
      ReplicaId target, String what, Function<ChunkserverCommands, CompletionStage<T>> call) {
    return askServer(
        target,
        what,
        server -> call.apply(server.running().orElseThrow(SimCluster::notRunning).commands()));
  }

  private <T> CompletionStage<T> askServer(
      ReplicaId target, String what, Function<SimChunkserver, CompletionStage<T>> call) {
    SimChunkserver to = cluster.chunkserver(target.store());
    return cluster
        .network()
        .ask(from, to.process(), SimNetwork.Kind.DOUBLED, what, () -> call.apply(to));
  }
}
