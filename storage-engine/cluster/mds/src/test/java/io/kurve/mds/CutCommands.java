package io.kurve.mds;

import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.log.Membership;
import io.kurve.core.metadata.ByteRange;
import io.kurve.core.metadata.ChunkserverCommands;
import io.kurve.core.metadata.CopysetContents;
import io.kurve.core.metadata.DiskCopies.CopyPiece;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.Lineage.Origin;
import io.kurve.core.metadata.ScrubSteps;
import io.kurve.core.metadata.SnapshotStep;
import io.kurve.core.metadata.VolumeUsage;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** One MDS process's way to the chunkservers; what a killed process sends never arrives. */
final class CutCommands implements ChunkserverCommands {
  boolean cut;
  private final ChunkserverCommands chunkservers;

  CutCommands(ChunkserverCommands chunkservers) {
    this.chunkservers = chunkservers;
  }

  @Override
  public CompletionStage<Void> createCopyset(
      ReplicaId target, Authority authority, CopysetKey copyset, Membership membership) {
    return unlessCut(() -> chunkservers.createCopyset(target, authority, copyset, membership));
  }

  @Override
  public CompletionStage<Void> grant(
      ReplicaId target, Authority authority, CopysetKey copyset, Grant grant) {
    return unlessCut(() -> chunkservers.grant(target, authority, copyset, grant));
  }

  @Override
  public CompletionStage<Void> purgeVolume(
      ReplicaId target,
      Authority authority,
      CopysetKey copyset,
      VolumeId volume,
      long deletingTransaction) {
    return unlessCut(
        () -> chunkservers.purgeVolume(target, authority, copyset, volume, deletingTransaction));
  }

  @Override
  public CompletionStage<Boolean> snapshotStep(
      ReplicaId target,
      Authority authority,
      CopysetKey copyset,
      Lineage lineage,
      SnapshotStep step) {
    return unlessCut(() -> chunkservers.snapshotStep(target, authority, copyset, lineage, step));
  }

  @Override
  public CompletionStage<List<ByteRange>> changedBlocks(
      ReplicaId target,
      CopysetKey copyset,
      Origin snapshot,
      Optional<Origin> since,
      long segmentIndex) {
    return unlessCut(
        () -> chunkservers.changedBlocks(target, copyset, snapshot, since, segmentIndex));
  }

  @Override
  public CompletionStage<Void> changeMembership(
      ReplicaId target, Authority authority, CopysetKey copyset, Membership wanted) {
    return unlessCut(() -> chunkservers.changeMembership(target, authority, copyset, wanted));
  }

  @Override
  public CompletionStage<Void> purgeReplica(
      ReplicaId target, Authority authority, CopysetKey copyset, long removingTransaction) {
    return unlessCut(
        () -> chunkservers.purgeReplica(target, authority, copyset, removingTransaction));
  }

  @Override
  public CompletionStage<Void> succeed(
      ReplicaId target, Authority authority, CopysetKey old, CopysetKey next) {
    return unlessCut(() -> chunkservers.succeed(target, authority, old, next));
  }

  @Override
  public CompletionStage<CopysetContents> contents(ReplicaId target, CopysetKey copyset) {
    return unlessCut(() -> chunkservers.contents(target, copyset));
  }

  @Override
  public CompletionStage<List<Long>> chunksOf(
      ReplicaId target, CopysetKey copyset, VolumeId volume) {
    return unlessCut(() -> chunkservers.chunksOf(target, copyset, volume));
  }

  @Override
  public CompletionStage<List<VolumeUsage>> usage(ReplicaId target, CopysetKey copyset) {
    return unlessCut(() -> chunkservers.usage(target, copyset));
  }

  private <T> CompletionStage<T> unlessCut(Supplier<CompletionStage<T>> send) {
    return cut ? new CompletableFuture<>() : send.get();
  }

  @Override
  public CompletionStage<ScrubSteps.Verified> verify(
      ReplicaId target, CopysetKey copyset, ScrubSteps.Verify step) {
    return unlessCut(() -> chunkservers.verify(target, copyset, step));
  }

  @Override
  public CompletionStage<ScrubSteps.Prepared> prepareComparison(
      ReplicaId target, CopysetKey copyset, long comparison, long firstChunk) {
    return unlessCut(() -> chunkservers.prepareComparison(target, copyset, comparison, firstChunk));
  }

  @Override
  public CompletionStage<Void> mark(
      ReplicaId target, Authority authority, CopysetKey copyset, OptionalLong comparison) {
    return unlessCut(() -> chunkservers.mark(target, authority, copyset, comparison));
  }

  @Override
  public CompletionStage<ScrubSteps.Digests> digests(
      ReplicaId target, CopysetKey copyset, long comparison, long ticket) {
    return unlessCut(() -> chunkservers.digests(target, copyset, comparison, ticket));
  }

  @Override
  public CompletionStage<Void> writeMetadataCopy(
      ReplicaId target, Authority authority, CopyPiece piece) {
    return unlessCut(() -> chunkservers.writeMetadataCopy(target, authority, piece));
  }

  @Override
  public CompletionStage<CopyPiece> readMetadataCopy(ReplicaId target, int index) {
    return unlessCut(() -> chunkservers.readMetadataCopy(target, index));
  }
}
