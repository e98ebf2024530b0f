package io.kurve.chunkserver.server;

import io.kurve.chunkserver.service.MetadataCopyService;
import io.kurve.core.data.DataReply;
import io.kurve.core.data.DataRequest;
import io.kurve.core.data.ReplicaMessages.BlockDigests;
import io.kurve.core.data.ReplicaMessages.BlockDigestsQuery;
import io.kurve.core.data.ReplicaMessages.CheckpointManifest;
import io.kurve.core.data.ReplicaMessages.CheckpointQuery;
import io.kurve.core.data.ReplicaMessages.ChunkSums;
import io.kurve.core.data.ReplicaMessages.ChunkSumsQuery;
import io.kurve.core.data.ReplicaMessages.FetchBlocks;
import io.kurve.core.data.ReplicaMessages.FetchedBlocks;
import io.kurve.core.data.ReplicaMessages.Noted;
import io.kurve.core.data.ReplicaMessages.ReadForRepair;
import io.kurve.core.data.ReplicaMessages.RepairBlocks;
import io.kurve.core.data.ReplicaMessages.SlowWrite;
import io.kurve.core.data.ReplicaService;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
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
import io.kurve.protocol.data.DataHandler;
import io.kurve.protocol.data.DataResponder;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What the servers call from the start on. The addresses must be known before the store can
 * register, and what serves them only exists afterwards; until then every answer is "not yet".
 */
final class Endpoints implements DataHandler, ReplicaService, ChunkserverCommands {
  record Services(DataHandler data, ReplicaService replicas, ChunkserverCommands commands) {}

  private final AtomicReference<@Nullable Services> services = new AtomicReference<>();

  private final MetadataCopyService copies;

  Endpoints(MetadataCopyService copies) {
    this.copies = copies;
  }

  void open(Services running) {
    services.set(running);
  }

  void close() {
    services.set(null);
  }

  @Override
  public void handle(DataRequest request, DataResponder responder) {
    Services open = services.get();
    if (open == null) {
      responder.reply(
          new DataReply.Failed(
              ErrorCode.UNAVAILABLE, Optional.empty(), "the chunkserver is not registered"));
    } else {
      open.data().handle(request, responder);
    }
  }

  private <T> CompletionStage<T> call(Function<Services, CompletionStage<T>> work) {
    Services open = services.get();
    return open == null
        ? CompletableFuture.failedStage(
            new KurveException(
                ErrorCode.UNAVAILABLE, "the chunkserver is not registered", "try again later"))
        : work.apply(open);
  }

  @Override
  public CompletionStage<RepairBlocks> readForRepair(CopysetKey copyset, ReadForRepair request) {
    return call(open -> open.replicas().readForRepair(copyset, request));
  }

  @Override
  public CompletionStage<CheckpointManifest> checkpoint(CopysetKey copyset, CheckpointQuery query) {
    return call(open -> open.replicas().checkpoint(copyset, query));
  }

  @Override
  public CompletionStage<ChunkSums> chunkSums(CopysetKey copyset, ChunkSumsQuery query) {
    return call(open -> open.replicas().chunkSums(copyset, query));
  }

  @Override
  public CompletionStage<BlockDigests> blockDigests(CopysetKey copyset, BlockDigestsQuery query) {
    return call(open -> open.replicas().blockDigests(copyset, query));
  }

  @Override
  public CompletionStage<FetchedBlocks> fetchBlocks(CopysetKey copyset, FetchBlocks request) {
    return call(open -> open.replicas().fetchBlocks(copyset, request));
  }

  @Override
  public CompletionStage<Noted> note(CopysetKey copyset, SlowWrite slow) {
    return call(open -> open.replicas().note(copyset, slow));
  }

  @Override
  public CompletionStage<Void> createCopyset(
      ReplicaId target, Authority authority, CopysetKey copyset, Membership membership) {
    return call(open -> open.commands().createCopyset(target, authority, copyset, membership));
  }

  @Override
  public CompletionStage<Void> grant(
      ReplicaId target, Authority authority, CopysetKey copyset, Grant grant) {
    return call(open -> open.commands().grant(target, authority, copyset, grant));
  }

  @Override
  public CompletionStage<Boolean> snapshotStep(
      ReplicaId target,
      Authority authority,
      CopysetKey copyset,
      Lineage lineage,
      SnapshotStep step) {
    return call(open -> open.commands().snapshotStep(target, authority, copyset, lineage, step));
  }

  @Override
  public CompletionStage<List<ByteRange>> changedBlocks(
      ReplicaId target,
      CopysetKey copyset,
      Lineage.Origin snapshot,
      Optional<Lineage.Origin> since,
      long segmentIndex) {
    return call(
        open -> open.commands().changedBlocks(target, copyset, snapshot, since, segmentIndex));
  }

  @Override
  public CompletionStage<List<VolumeUsage>> usage(ReplicaId target, CopysetKey copyset) {
    return call(open -> open.commands().usage(target, copyset));
  }

  @Override
  public CompletionStage<Void> purgeVolume(
      ReplicaId target,
      Authority authority,
      CopysetKey copyset,
      VolumeId volume,
      long deletingTransaction) {
    return call(open ->
        open.commands().purgeVolume(target, authority, copyset, volume, deletingTransaction));
  }

  @Override
  public CompletionStage<Void> changeMembership(
      ReplicaId target, Authority authority, CopysetKey copyset, Membership wanted) {
    return call(open -> open.commands().changeMembership(target, authority, copyset, wanted));
  }

  @Override
  public CompletionStage<Void> purgeReplica(
      ReplicaId target, Authority authority, CopysetKey copyset, long removingTransaction) {
    return call(
        open -> open.commands().purgeReplica(target, authority, copyset, removingTransaction));
  }

  @Override
  public CompletionStage<Void> succeed(
      ReplicaId target, Authority authority, CopysetKey old, CopysetKey next) {
    return call(open -> open.commands().succeed(target, authority, old, next));
  }

  @Override
  public CompletionStage<CopysetContents> contents(ReplicaId target, CopysetKey copyset) {
    return call(open -> open.commands().contents(target, copyset));
  }

  @Override
  public CompletionStage<List<Long>> chunksOf(
      ReplicaId target, CopysetKey copyset, VolumeId volume) {
    return call(open -> open.commands().chunksOf(target, copyset, volume));
  }

  @Override
  public CompletionStage<ScrubSteps.Verified> verify(
      ReplicaId target, CopysetKey copyset, ScrubSteps.Verify step) {
    return call(open -> open.commands().verify(target, copyset, step));
  }

  @Override
  public CompletionStage<ScrubSteps.Prepared> prepareComparison(
      ReplicaId target, CopysetKey copyset, long comparison, long firstChunk) {
    return call(open -> open.commands().prepareComparison(target, copyset, comparison, firstChunk));
  }

  @Override
  public CompletionStage<Void> mark(
      ReplicaId target, Authority authority, CopysetKey copyset, OptionalLong comparison) {
    return call(open -> open.commands().mark(target, authority, copyset, comparison));
  }

  @Override
  public CompletionStage<ScrubSteps.Digests> digests(
      ReplicaId target, CopysetKey copyset, long comparison, long ticket) {
    return call(open -> open.commands().digests(target, copyset, comparison, ticket));
  }

  /** Not before the confirmation: the new revision would disguise an old image of the disk. */
  @Override
  public CompletionStage<Void> writeMetadataCopy(
      ReplicaId target, Authority authority, CopyPiece piece) {
    return call(_ -> copies.write(authority, piece));
  }

  /** The exception to "not yet": an MDS without metadata can confirm no store. */
  @Override
  public CompletionStage<CopyPiece> readMetadataCopy(ReplicaId target, int index) {
    return copies.read(index);
  }
}
