package io.kurve.protocol.control;

import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.log.Membership;
import io.kurve.core.metadata.ByteRange;
import io.kurve.core.metadata.ChunkserverCommands;
import io.kurve.core.metadata.ChunkserverCommands.Authority;
import io.kurve.core.metadata.ChunkserverCommands.Grant;
import io.kurve.core.metadata.CopysetContents;
import io.kurve.core.metadata.DiskCopies.CopyPiece;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.ScrubSteps;
import io.kurve.core.metadata.SnapshotStep;
import io.kurve.core.metadata.VolumeUsage;
import io.kurve.core.security.CertificateRole;
import io.kurve.protocol.convert.ChunkserverMessages;
import io.kurve.protocol.convert.LineageMessages;
import io.kurve.protocol.convert.PlaceMessages;
import io.kurve.protocol.convert.ScrubStepMessages;
import io.kurve.protocol.data.AddressBook;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.v1.ChangedBlocksRequest;
import io.kurve.protocol.v1.ChunksOfRequest;
import io.kurve.protocol.v1.ContentsRequest;
import io.kurve.protocol.v1.CreateCopysetRequest;
import io.kurve.protocol.v1.DigestsRequest;
import io.kurve.protocol.v1.MarkRequest;
import io.kurve.protocol.v1.PrepareComparisonRequest;
import io.kurve.protocol.v1.PurgeReplicaRequest;
import io.kurve.protocol.v1.PurgeVolumeRequest;
import io.kurve.protocol.v1.ReadMetadataCopyRequest;
import io.kurve.protocol.v1.SucceedRequest;
import io.kurve.protocol.v1.WriteMetadataCopyRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * The MDS's way to chunkservers. One channel a replica, at the address that the book gives now; a
 * chunkserver with another store refuses. Each command is sent once.
 */
public final class ChunkserverCommandsClient implements ChunkserverCommands, AutoCloseable {
  private final AddressBook controlAddresses;
  private final Identity self;
  private final Duration timeout;
  private final Map<ReplicaId, Line> lines = new TreeMap<>();

  private record Line(HostAndPort address, ControlChannel channel) {}

  /**
   * @param timeout of each command
   */
  public ChunkserverCommandsClient(AddressBook controlAddresses, Identity self, Duration timeout) {
    this.controlAddresses = controlAddresses;
    this.self = self;
    this.timeout = timeout;
  }

  @Override
  public CompletionStage<Void> createCopyset(
      ReplicaId target, Authority authority, CopysetKey copyset, Membership membership) {
    return ChunkserverServices.CREATE_COPYSET.call(
        channelTo(target), members(target, authority, copyset, membership));
  }

  @Override
  public CompletionStage<Void> changeMembership(
      ReplicaId target, Authority authority, CopysetKey copyset, Membership wanted) {
    return ChunkserverServices.CHANGE_MEMBERSHIP.call(
        channelTo(target), members(target, authority, copyset, wanted));
  }

  private static CreateCopysetRequest members(
      ReplicaId target, Authority authority, CopysetKey copyset, Membership membership) {
    return CreateCopysetRequest.newBuilder()
        .setTarget(PlaceMessages.replica(target))
        .setAuthority(ChunkserverMessages.authority(authority))
        .setCopyset(PlaceMessages.copyset(copyset))
        .setMembership(PlaceMessages.members(membership))
        .build();
  }

  @Override
  public CompletionStage<Void> purgeReplica(
      ReplicaId target, Authority authority, CopysetKey copyset, long removingTransaction) {
    return ChunkserverServices.PURGE_REPLICA.call(
        channelTo(target),
        PurgeReplicaRequest.newBuilder()
            .setTarget(PlaceMessages.replica(target))
            .setAuthority(ChunkserverMessages.authority(authority))
            .setCopyset(PlaceMessages.copyset(copyset))
            .setRemovingTransaction(removingTransaction)
            .build());
  }

  @Override
  public CompletionStage<Void> grant(
      ReplicaId target, Authority authority, CopysetKey copyset, Grant grant) {
    return Failures.refusedOnlyByService(
        ChunkserverServices.GRANT.call(
            channelTo(target),
            ChunkserverMessages.grant(grant)
                .setTarget(PlaceMessages.replica(target))
                .setAuthority(ChunkserverMessages.authority(authority))
                .setCopyset(PlaceMessages.copyset(copyset))
                .build()));
  }

  @Override
  public CompletionStage<Void> purgeVolume(
      ReplicaId target,
      Authority authority,
      CopysetKey copyset,
      VolumeId volume,
      long deletingTransaction) {
    return ChunkserverServices.PURGE_VOLUME.call(
        channelTo(target),
        PurgeVolumeRequest.newBuilder()
            .setTarget(PlaceMessages.replica(target))
            .setAuthority(ChunkserverMessages.authority(authority))
            .setCopyset(PlaceMessages.copyset(copyset))
            .setVolumeId(volume.value())
            .setDeletingTransaction(deletingTransaction)
            .build());
  }

  @Override
  public CompletionStage<List<Long>> chunksOf(
      ReplicaId target, CopysetKey copyset, VolumeId volume) {
    return ChunkserverServices.CHUNKS_OF.call(
        channelTo(target),
        ChunksOfRequest.newBuilder()
            .setTarget(PlaceMessages.replica(target))
            .setCopyset(PlaceMessages.copyset(copyset))
            .setVolumeId(volume.value())
            .build());
  }

  @Override
  public CompletionStage<Void> succeed(
      ReplicaId target, Authority authority, CopysetKey old, CopysetKey next) {
    return ChunkserverServices.SUCCEED.call(
        channelTo(target),
        SucceedRequest.newBuilder()
            .setTarget(PlaceMessages.replica(target))
            .setAuthority(ChunkserverMessages.authority(authority))
            .setOld(PlaceMessages.copyset(old))
            .setNext(PlaceMessages.copyset(next))
            .build());
  }

  @Override
  public CompletionStage<CopysetContents> contents(ReplicaId target, CopysetKey copyset) {
    return ChunkserverServices.CONTENTS.call(channelTo(target), about(target, copyset));
  }

  @Override
  public CompletionStage<List<VolumeUsage>> usage(ReplicaId target, CopysetKey copyset) {
    return ChunkserverServices.USAGE.call(channelTo(target), about(target, copyset));
  }

  private static ContentsRequest about(ReplicaId target, CopysetKey copyset) {
    return ContentsRequest.newBuilder()
        .setTarget(PlaceMessages.replica(target))
        .setCopyset(PlaceMessages.copyset(copyset))
        .build();
  }

  @Override
  public CompletionStage<Boolean> snapshotStep(
      ReplicaId target,
      Authority authority,
      CopysetKey copyset,
      Lineage lineage,
      SnapshotStep step) {
    return ChunkserverServices.SNAPSHOT_STEP.call(
        channelTo(target),
        LineageMessages.step(lineage, step)
            .setTarget(PlaceMessages.replica(target))
            .setAuthority(ChunkserverMessages.authority(authority))
            .setCopyset(PlaceMessages.copyset(copyset))
            .build());
  }

  @Override
  public CompletionStage<List<ByteRange>> changedBlocks(
      ReplicaId target,
      CopysetKey copyset,
      Lineage.Origin snapshot,
      Optional<Lineage.Origin> since,
      long segmentIndex) {
    ChangedBlocksRequest.Builder request =
        ChangedBlocksRequest.newBuilder()
            .setTarget(PlaceMessages.replica(target))
            .setCopyset(PlaceMessages.copyset(copyset))
            .setSnapshot(LineageMessages.origin(snapshot))
            .setSegmentIndex(segmentIndex);
    since.map(LineageMessages::origin).ifPresent(request::setSince);
    return ChunkserverServices.CHANGED_BLOCKS.call(channelTo(target), request.build());
  }

  @Override
  public CompletionStage<ScrubSteps.Verified> verify(
      ReplicaId target, CopysetKey copyset, ScrubSteps.Verify step) {
    return ChunkserverServices.VERIFY.call(
        channelTo(target),
        ScrubStepMessages.verify(step)
            .setTarget(PlaceMessages.replica(target))
            .setCopyset(PlaceMessages.copyset(copyset))
            .build());
  }

  @Override
  public CompletionStage<ScrubSteps.Prepared> prepareComparison(
      ReplicaId target, CopysetKey copyset, long comparison, long firstChunk) {
    return ChunkserverServices.PREPARE_COMPARISON.call(
        channelTo(target),
        PrepareComparisonRequest.newBuilder()
            .setTarget(PlaceMessages.replica(target))
            .setCopyset(PlaceMessages.copyset(copyset))
            .setComparison(comparison)
            .setFirstChunk(firstChunk)
            .build());
  }

  @Override
  public CompletionStage<Void> mark(
      ReplicaId target, Authority authority, CopysetKey copyset, OptionalLong comparison) {
    MarkRequest.Builder request =
        MarkRequest.newBuilder()
            .setTarget(PlaceMessages.replica(target))
            .setCopyset(PlaceMessages.copyset(copyset))
            .setAuthority(ChunkserverMessages.authority(authority));
    comparison.ifPresent(request::setComparison);
    return ChunkserverServices.MARK.call(channelTo(target), request.build());
  }

  @Override
  public CompletionStage<ScrubSteps.Digests> digests(
      ReplicaId target, CopysetKey copyset, long comparison, long ticket) {
    return ChunkserverServices.DIGESTS.call(
        channelTo(target),
        DigestsRequest.newBuilder()
            .setTarget(PlaceMessages.replica(target))
            .setCopyset(PlaceMessages.copyset(copyset))
            .setComparison(comparison)
            .setTicket(ticket)
            .build());
  }

  @Override
  public CompletionStage<Void> writeMetadataCopy(
      ReplicaId target, Authority authority, CopyPiece piece) {
    return ChunkserverServices.WRITE_METADATA_COPY.call(
        channelTo(target),
        WriteMetadataCopyRequest.newBuilder()
            .setTarget(PlaceMessages.replica(target))
            .setAuthority(ChunkserverMessages.authority(authority))
            .setPiece(ChunkserverMessages.copyPiece(piece))
            .build());
  }

  @Override
  public CompletionStage<CopyPiece> readMetadataCopy(ReplicaId target, int index) {
    return ChunkserverServices.READ_METADATA_COPY.call(
        channelTo(target),
        ReadMetadataCopyRequest.newBuilder()
            .setTarget(PlaceMessages.replica(target))
            .setIndex(index)
            .build());
  }

  private Caller channelTo(ReplicaId target) {
    return new Caller() {
      @Override
      public <A, B> CompletableFuture<B> call(MethodDescriptor<A, B> method, A request) {
        return send(target, method, request);
      }
    };
  }

  private <A, B> CompletableFuture<B> send(
      ReplicaId target, MethodDescriptor<A, B> method, A request) {
    Optional<HostAndPort> address = controlAddresses.address(target);
    if (address.isEmpty()) {
      return CompletableFuture.failedFuture(
          new KurveException(
              ErrorCode.UNAVAILABLE,
              "the address of " + target + " is not known",
              "check that the chunkserver is running and can reach the MDS"));
    }
    return line(target, address.get())
        .call(method, request, Deadline.after(timeout.toNanos(), TimeUnit.NANOSECONDS));
  }

  private synchronized ControlChannel line(ReplicaId target, HostAndPort address) {
    Line known = lines.get(target);
    if (known != null && known.address().equals(address)) {
      return known.channel();
    }
    if (known != null) {
      known.channel().close();
    }
    ControlChannel channel =
        ControlChannel.to(address, CertificateRole.CHUNKSERVER, self, Optional.of(target.store()));
    lines.put(target, new Line(address, channel));
    return channel;
  }

  @Override
  public synchronized void close() {
    lines.values().forEach(line -> line.channel().close());
    lines.clear();
  }
}
