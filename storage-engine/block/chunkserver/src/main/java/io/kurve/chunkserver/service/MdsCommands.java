package io.kurve.chunkserver.service;

import static io.kurve.chunkserver.service.Proposals.notLeader;

import io.kurve.chunkserver.copyset.Command;
import io.kurve.chunkserver.copyset.Command.PurgeVolume;
import io.kurve.chunkserver.copyset.Command.SetGrant;
import io.kurve.chunkserver.copyset.CommandReply;
import io.kurve.chunkserver.copyset.CopysetStateMachine;
import io.kurve.chunkserver.layer.ChangedBlocks;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.log.Membership;
import io.kurve.core.log.ReadPermission;
import io.kurve.core.log.ReplicaStatus;
import io.kurve.core.log.ReplicatedLog;
import io.kurve.core.metadata.ByteRange;
import io.kurve.core.metadata.ChunkserverCommands;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.CopysetContents;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.ScrubSteps;
import io.kurve.core.metadata.SnapshotStep;
import io.kurve.core.metadata.VolumeUsage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/** Does what the MDS says, if it says it in the highest term that this store has seen. */
public final class MdsCommands implements ChunkserverCommands {
  private final ReplicaId self;
  private final Copysets copysets;
  private final SeenNumbers seen;
  private final BooleanSupplier confirmed;
  private final UnsafeRecovery unsafeRecovery;
  private final MemberChanges members = new MemberChanges();

  public MdsCommands(
      ReplicaId self,
      Copysets copysets,
      SeenNumbers seen,
      BooleanSupplier confirmed,
      UnsafeRecovery unsafeRecovery) {
    this.self = self;
    this.copysets = copysets;
    this.seen = seen;
    this.confirmed = confirmed;
    this.unsafeRecovery = unsafeRecovery;
  }

  @Override
  public CompletionStage<Void> createCopyset(
      ReplicaId target, Authority authority, CopysetKey copyset, Membership membership) {
    Optional<KurveException> refusal = refusalOfMembers(target, authority);
    boolean joins = membership.voters().isEmpty() && membership.learners().contains(self);
    if (refusal.isEmpty() && !joins && !membership.voters().contains(self)) {
      refusal =
          Optional.of(
              new KurveException(
                  ErrorCode.INVALID_ARGUMENT,
                  self + " is not among " + membership,
                  "look up the current members"));
    }
    if (refusal.isPresent()) {
      return CompletableFuture.failedStage(refusal.get());
    }
    if (joins) {
      refusal = members.joins(copyset, authority.metastoreRevision());
      if (refusal.isPresent()) {
        return CompletableFuture.failedStage(refusal.get());
      }
    }
    var unused = copysets.open(copyset, membership);
    return CompletableFuture.completedStage(null);
  }

  @Override
  public CompletionStage<Void> grant(
      ReplicaId target, Authority authority, CopysetKey copyset, Grant grant) {
    grant.admitted().forEach(seen::sawAttachment);
    return commit(
        target,
        authority,
        copyset,
        new SetGrant(authority.term(), authority.metastoreRevision(), grant));
  }

  @Override
  public CompletionStage<Boolean> snapshotStep(
      ReplicaId target,
      Authority authority,
      CopysetKey copyset,
      Lineage lineage,
      SnapshotStep step) {
    Command command =
        new Command.ChangeSnapshots(authority.term(), authority.metastoreRevision(), lineage, step);
    return propose(target, authority, copyset, command)
        .thenCompose(succeeded -> {
          if (succeeded || !(step instanceof SnapshotStep.Flatten(ChunkAddress chunk))) {
            return CompletableFuture.completedStage(succeeded);
          }
          return copysets
              .find(copyset)
              .orElseThrow(() -> notHere(target, copyset))
              .copies()
              .flatten(chunk)
              .thenCompose(_ -> propose(target, authority, copyset, command));
        });
  }

  @Override
  public CompletionStage<List<ByteRange>> changedBlocks(
      ReplicaId target,
      CopysetKey copyset,
      Lineage.Origin snapshot,
      Optional<Lineage.Origin> since,
      long segmentIndex) {
    return asLeader(
        target,
        copyset,
        machine ->
            machine.withLayers(
                layers -> ChangedBlocks.inSegment(layers, snapshot, since, segmentIndex)));
  }

  @Override
  public CompletionStage<List<VolumeUsage>> usage(ReplicaId target, CopysetKey copyset) {
    return asLeader(target, copyset, CopysetStateMachine::usage);
  }

  @Override
  public CompletionStage<Void> purgeVolume(
      ReplicaId target,
      Authority authority,
      CopysetKey copyset,
      VolumeId volume,
      long deletingTransaction) {
    return commit(
        target, authority, copyset, new PurgeVolume(authority.term(), volume, deletingTransaction));
  }

  @Override
  public CompletionStage<Void> changeMembership(
      ReplicaId target, Authority authority, CopysetKey copyset, Membership wanted) {
    Optional<KurveException> refusal = refusalOfMembers(target, authority);
    if (refusal.isPresent()) {
      return CompletableFuture.failedStage(refusal.get());
    }
    Optional<CopysetReplica> replica = copysets.find(copyset);
    if (replica.isEmpty()) {
      return CompletableFuture.failedStage(notHere(target, copyset));
    }
    if (replica.get().machine().leadingTerm().isEmpty()) {
      return CompletableFuture.failedStage(
          notLeader(copyset, replica.get().log().status().leader(), "another replica leads"));
    }
    if (!wanted.voters().contains(self)) {
      Optional<ReplicaId> next = handOver(replica.get(), wanted);
      return CompletableFuture.failedStage(
          notLeader(
              copyset, next, "this replica is being removed and transfers its leadership first"));
    }
    ReplicatedLog<CommandReply> log = replica.get().log();
    return members.change(
        copyset,
        authority.metastoreRevision(),
        () ->
            log.changeMembership(wanted)
                // It may hold already, for one that was deposed: an entry of its own shows the
                // rest.
                .thenCompose(_ -> commit(target, authority, copyset, new Command.Barrier())));
  }

  /** To the one that lacks the least of those that stay. */
  private static Optional<ReplicaId> handOver(CopysetReplica replica, Membership wanted) {
    ReplicaStatus status = replica.log().status();
    Optional<ReplicaId> next =
        status.followers().entrySet().stream()
            .filter(follower -> status.membership().voters().contains(follower.getKey()))
            .filter(follower -> wanted.voters().contains(follower.getKey()))
            .max(Map.Entry.comparingByValue(ReplicaStatus.Follower.FITNESS))
            .map(Map.Entry::getKey);
    next.ifPresent(stays -> {
      var unused = replica.log().transferLeadership(stays);
    });
    return next;
  }

  @Override
  public CompletionStage<Void> purgeReplica(
      ReplicaId target, Authority authority, CopysetKey copyset, long removingTransaction) {
    Optional<KurveException> refusal = refusalOfMembers(target, authority);
    if (refusal.isEmpty()) {
      refusal = members.removes(copyset, removingTransaction);
    }
    if (refusal.isEmpty()) {
      refusal = copysets.purge(copyset);
    }
    return refusal.isEmpty()
        ? CompletableFuture.completedStage(null)
        : CompletableFuture.failedStage(refusal.get());
  }

  @Override
  public CompletionStage<Void> succeed(
      ReplicaId target, Authority authority, CopysetKey old, CopysetKey next) {
    Optional<KurveException> refusal = refusalOfMembers(target, authority);
    if (refusal.isEmpty()) {
      refusal = copysets.succeed(old, next, unsafeRecovery);
    }
    return refusal.isEmpty()
        ? CompletableFuture.completedStage(null)
        : CompletableFuture.failedStage(refusal.get());
  }

  @Override
  public CompletionStage<CopysetContents> contents(ReplicaId target, CopysetKey copyset) {
    return asLeader(target, copyset, CopysetStateMachine::contents);
  }

  @Override
  public CompletionStage<List<Long>> chunksOf(
      ReplicaId target, CopysetKey copyset, VolumeId volume) {
    return asLeader(
        target, copyset, machine -> machine.chunksOf(volume).stream().map(ChunkId::value).toList());
  }

  @Override
  public CompletionStage<ScrubSteps.Verified> verify(
      ReplicaId target, CopysetKey copyset, ScrubSteps.Verify step) {
    return onReplica(target, copyset, replica -> replica.scrub().verify(step, replica::isUpToDate));
  }

  @Override
  public CompletionStage<ScrubSteps.Prepared> prepareComparison(
      ReplicaId target, CopysetKey copyset, long comparison, long firstChunk) {
    return onReplica(
        target, copyset, replica -> replica.scrub().prepareComparison(comparison, firstChunk));
  }

  @Override
  public CompletionStage<Void> mark(
      ReplicaId target, Authority authority, CopysetKey copyset, OptionalLong comparison) {
    if (comparison.isPresent() && copysets.storeFormat() == ClusterFormat.FIRST) {
      return CompletableFuture.failedStage(
          new KurveException(
              ErrorCode.UNSUPPORTED,
              copyset + " can't be compared: the store of " + self + " has format 1",
              "run `kurve cluster upgrade`"));
    }
    Command mark =
        comparison.isPresent()
            ? new Command.Compare(comparison.getAsLong())
            : new Command.Barrier();
    return commit(target, authority, copyset, mark);
  }

  @Override
  public CompletionStage<ScrubSteps.Digests> digests(
      ReplicaId target, CopysetKey copyset, long comparison, long ticket) {
    return onReplica(
        target, copyset, replica -> replica.machine().comparisons().digests(comparison, ticket));
  }

  private <T> CompletionStage<T> onReplica(
      ReplicaId target, CopysetKey copyset, Function<CopysetReplica, CompletionStage<T>> work) {
    return copysets
        .find(copyset)
        .filter(_ -> target.equals(self))
        .map(work)
        .orElseGet(() -> CompletableFuture.failedStage(notHere(target, copyset)));
  }

  private <T> CompletionStage<T> asLeader(
      ReplicaId target, CopysetKey copyset, Function<CopysetStateMachine, T> read) {
    Optional<CopysetReplica> replica = copysets.find(copyset);
    if (!target.equals(self) || replica.isEmpty()) {
      return CompletableFuture.failedStage(notHere(target, copyset));
    }
    CompletableFuture<T> answer = new CompletableFuture<>();
    replica
        .get()
        .proof()
        .ask(permission -> {
          switch (permission) {
            case ReadPermission.Refused refused ->
                answer.completeExceptionally(notLeader(copyset, refused.leader(), refused.why()));
            case ReadPermission.Granted _ -> {
              try {
                answer.complete(read.apply(replica.get().machine()));
              } catch (KurveException e) {
                answer.completeExceptionally(e);
              }
            }
          }
        });
    return answer;
  }

  private CompletionStage<Void> commit(
      ReplicaId target, Authority authority, CopysetKey copyset, Command command) {
    return propose(target, authority, copyset, command).thenApply(_ -> null);
  }

  private CompletionStage<Boolean> propose(
      ReplicaId target, Authority authority, CopysetKey copyset, Command command) {
    Optional<KurveException> refusal = refusal(target, authority);
    if (refusal.isPresent()) {
      return CompletableFuture.failedStage(refusal.get());
    }
    Optional<CopysetReplica> replica = copysets.find(copyset);
    if (replica.isEmpty()) {
      return CompletableFuture.failedStage(notHere(target, copyset));
    }
    OptionalLong term = replica.get().machine().leadingTerm();
    if (term.isEmpty()) {
      return CompletableFuture.failedStage(
          notLeader(copyset, replica.get().log().status().leader(), "another replica leads"));
    }
    // Ahead of the cut, so that not even the first write after it takes a whole piece.
    if (command instanceof Command.ChangeSnapshots
        && copysets.storeFormat() >= ClusterFormat.WITH_DENSE_EXTENTS) {
      replica.get().copies().useDenseExtents();
    }
    return Proposals.commit(replica.get().log(), command, term.getAsLong());
  }

  /** The refusal, if any, of a command that creates, changes or removes a replica. */
  private Optional<KurveException> refusalOfMembers(ReplicaId target, Authority authority) {
    Optional<KurveException> refusal = refusal(target, authority);
    if (refusal.isEmpty() && seen.isFromBefore(authority)) {
      refusal =
          Optional.of(
              new KurveException(
                  ErrorCode.UNAVAILABLE,
                  self + " had not finished starting when this command was issued",
                  "issue the command again"));
    }
    return refusal;
  }

  private Optional<KurveException> refusal(ReplicaId target, Authority authority) {
    if (!target.equals(self)) {
      return Optional.of(
          new KurveException(
              ErrorCode.REFUSED,
              "this is " + self + ", not " + target,
              "look up the target's address again"));
    }
    if (!seen.accept(authority)) {
      return Optional.of(
          new KurveException(
              ErrorCode.REFUSED,
              authority.term() + " is outdated: " + self + " has seen " + seen.seen().term(),
              "this MDS was deposed: it should resign"));
    }
    if (!confirmed.getAsBoolean()) {
      return Optional.of(
          new KurveException(
              ErrorCode.UNAVAILABLE, self + " is not confirmed", "see `kurve cluster status`"));
    }
    return Optional.empty();
  }

  private static KurveException notHere(ReplicaId target, CopysetKey copyset) {
    return new KurveException(
        ErrorCode.NOT_FOUND, target + " has no replica of " + copyset, "create it first");
  }
}
