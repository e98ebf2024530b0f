package io.kurve.mds;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.MdsTerm;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.log.Membership;
import io.kurve.core.metadata.ByteRange;
import io.kurve.core.metadata.ChunkserverCommands;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.CopysetContents;
import io.kurve.core.metadata.DiskCopies.CopyPiece;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.Lineage.Origin;
import io.kurve.core.metadata.ScrubSteps;
import io.kurve.core.metadata.SnapshotStep;
import io.kurve.core.metadata.VolumeUsage;
import io.kurve.core.security.WrappedKey;
import io.kurve.core.time.EventLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Chunkservers as the MDS meets them: copysets commit grants and purges when a majority of their
 * members is up and the leader is asked; lower terms are refused.
 */
final class FakeChunkservers implements ChunkserverCommands {
  final Map<CopysetId, FakeCopyset> copysets = new TreeMap<>();
  final TreeSet<ChunkserverId> down = new TreeSet<>();
  final List<String> log = new ArrayList<>();

  /** So many changes of voters end when the learner has given its place up. */
  int cutOffChanges;

  int formatInContents = ClusterFormat.FIRST;

  /** Changes of whose members happen and are not told. */
  Predicate<CopysetId> unheard = _ -> false;

  boolean grantsFail;

  boolean purgesFail;

  /** The answers of {@link #chunksOf} are on their way until this ends. */
  CompletableFuture<Boolean> chunkListsArrive = CompletableFuture.completedFuture(true);

  final FakeScrub scrub = new FakeScrub();
  final FakeMetadataCopies copies = new FakeMetadataCopies();

  private final EventLoop loop;
  private MdsTerm highestTerm = new MdsTerm(0);

  FakeChunkservers(EventLoop loop) {
    this.loop = loop;
  }

  static final class FakeCopyset {
    CopysetKey key;
    Membership membership;

    /** Those whose disks hold a replica, members or not. */
    final TreeSet<ReplicaId> replicas = new TreeSet<>();

    /** Created for the next generation, before the last replica has begun that generation. */
    final Set<ReplicaId> nextReplicas = new TreeSet<>();

    final Map<VolumeId, Grant> grants = new TreeMap<>();

    /** What the last replica knows of them, when it has to go on alone and lacks the newest. */
    Optional<Map<VolumeId, Grant>> oldGrants = Optional.empty();

    final Map<VolumeId, Long> purged = new TreeMap<>();
    final Map<VolumeId, WrappedKey> keys = new TreeMap<>();

    /** Of what clients wrote. */
    final Set<ChunkAddress> chunks = new LinkedHashSet<>();

    boolean forgotPurged;
    FakeLayers layers = new FakeLayers();

    /** How long a step is on its way to the copyset. */
    Function<SnapshotStep, Duration> stepDelay = _ -> Duration.ZERO;

    boolean mute;
    int extentSlots;
    int layerPercent;
    long layerBytes;
    Supplier<List<VolumeUsage>> usage = List::of;

    /** Who was named to lead; as long as it is up it does. */
    Optional<ReplicaId> heir = Optional.empty();

    FakeCopyset(CopysetKey key, Membership membership) {
      this.key = key;
      this.membership = membership;
      replicas.addAll(membership.voters());
    }

    boolean admits(VolumeId volume, AttachmentId attachment) {
      Grant grant = grants.get(volume);
      return grant != null && grant.admitted().contains(attachment);
    }
  }

  FakeCopyset copyset(CopysetId id) {
    FakeCopyset found = copysets.get(id);
    if (found == null) {
      throw new AssertionError(id + " was not founded");
    }
    return found;
  }

  void found(CopysetKey key, Membership membership) {
    copysets.putIfAbsent(key.id(), new FakeCopyset(key, membership));
  }

  /** One that is up, if a majority is. */
  Optional<ReplicaId> leader(FakeCopyset copyset) {
    List<ReplicaId> up =
        copyset.membership.voters().stream()
            .filter(member -> !down.contains(member.chunkserver()))
            .toList();
    return up.size() > copyset.membership.voters().size() / 2 && !copyset.mute
        ? copyset
            .heir
            .filter(up::contains)
            .or(() -> Optional.of(up.get((int) (copyset.key.id().value() % up.size()))))
        : Optional.empty();
  }

  @Override
  public CompletionStage<Void> createCopyset(
      ReplicaId target, Authority authority, CopysetKey copyset, Membership membership) {
    return answer(
        target,
        authority,
        () -> {
          if (membership.voters().isEmpty()) {
            log.add("join " + copyset.id() + " " + target.chunkserver());
            FakeCopyset joined = copyset(copyset.id());
            (joined.key.compareTo(copyset) < 0 ? joined.nextReplicas : joined.replicas).add(target);
          } else {
            found(copyset, membership);
          }
          return null;
        });
  }

  @Override
  public CompletionStage<Void> grant(
      ReplicaId target, Authority authority, CopysetKey copyset, Grant grant) {
    return answer(
        target,
        authority,
        () -> {
          FakeCopyset found = leading(target, copyset);
          if (grantsFail) {
            throw new KurveException(ErrorCode.OVERLOAD, "the log is full", "");
          }
          if (found.purged.containsKey(grant.volume())) {
            throw refused(grant.volume() + " is purged");
          }
          Grant before = found.grants.get(grant.volume());
          if (before != null && before.revision() > grant.revision()) {
            throw refused("a newer grant is applied");
          }
          log.add("grant " + copyset.id() + " " + grant.volume() + " " + grant.admitted());
          found.grants.put(grant.volume(), grant);
          grant.key().ifPresent(key -> found.keys.put(grant.volume(), key));
          grant.lineage().ifPresent(found.layers::tell);
          return null;
        });
  }

  @Override
  public CompletionStage<Void> purgeVolume(
      ReplicaId target,
      Authority authority,
      CopysetKey copyset,
      VolumeId volume,
      long deletingTransaction) {
    return answer(
        target,
        authority,
        () -> {
          log.add("purge " + copyset.id() + " " + volume);
          FakeCopyset found = leading(target, copyset);
          if (purgesFail) {
            throw new KurveException(ErrorCode.OVERLOAD, "the log is full", "");
          }
          found.purged.put(volume, deletingTransaction);
          found.grants.remove(volume);
          found.keys.remove(volume);
          found.layers.purge(volume);
          found.chunks.removeIf(chunk -> chunk.volume().equals(volume));
          return null;
        });
  }

  @Override
  public CompletionStage<Boolean> snapshotStep(
      ReplicaId target,
      Authority authority,
      CopysetKey copyset,
      Lineage lineage,
      SnapshotStep step) {
    CompletableFuture<Boolean> arrived = new CompletableFuture<>();
    loop.schedule(copyset(copyset.id()).stepDelay.apply(step), () -> arrived.complete(true));
    return arrived.thenCompose(_ ->
        answer(
            target,
            authority,
            () -> {
              FakeCopyset found = leading(target, copyset);
              if (found.purged.containsKey(lineage.volume())) {
                throw refused(lineage.volume() + " is purged");
              }
              boolean succeeded = found.layers.apply(lineage, step, loop.nanoTime());
              if (step instanceof SnapshotStep.Flatten(ChunkAddress chunk)
                  && found.layers.holds(chunk)) {
                found.chunks.add(chunk);
              }
              return succeeded;
            }));
  }

  @Override
  public CompletionStage<List<ByteRange>> changedBlocks(
      ReplicaId target,
      CopysetKey copyset,
      Origin snapshot,
      Optional<Origin> since,
      long segmentIndex) {
    return CompletableFuture.supplyAsync(
        () -> leading(target, copyset).layers.changed(snapshot, since, segmentIndex), loop);
  }

  @Override
  public CompletionStage<Void> changeMembership(
      ReplicaId target, Authority authority, CopysetKey copyset, Membership wanted) {
    return answer(
        target,
        authority,
        () -> {
          FakeCopyset found = leading(target, copyset);
          if (wanted.voters().stream().noneMatch(found.membership.voters()::contains)) {
            throw new KurveException(ErrorCode.NOT_LEADER, "no voter stays that could lead", "");
          }
          for (ReplicaId voter : wanted.voters()) {
            if (!found.membership.voters().contains(voter)
                && !(found.membership.learners().contains(voter)
                    && found.replicas.contains(voter)
                    && !down.contains(voter.chunkserver()))) {
              throw new KurveException(ErrorCode.UNAVAILABLE, voter + " has not caught up", "");
            }
          }
          if (!found.membership.voters().equals(wanted.voters()) && cutOffChanges > 0) {
            // As when the leader dies between the two steps of a change of voters.
            cutOffChanges--;
            found.membership = Membership.ofVoters(found.membership.voters());
            log.add("cut off " + copyset.id());
            throw new KurveException(ErrorCode.UNAVAILABLE, "it leads no more", "");
          }
          log.add("members " + copyset.id() + " " + wanted);
          found.membership = wanted;
          if (unheard.test(copyset.id())) {
            throw new KurveException(ErrorCode.UNAVAILABLE, "nobody hears the answer", "");
          }
          return null;
        });
  }

  @Override
  public CompletionStage<Void> purgeReplica(
      ReplicaId target, Authority authority, CopysetKey copyset, long removingTransaction) {
    return answer(
        target,
        authority,
        () -> {
          log.add("purge replica " + copyset.id() + " " + target.chunkserver());
          copyset(copyset.id()).replicas.remove(target);
          return null;
        });
  }

  @Override
  public CompletionStage<Void> succeed(
      ReplicaId target, Authority authority, CopysetKey old, CopysetKey next) {
    return answer(
        target,
        authority,
        () -> {
          FakeCopyset found = copyset(old.id());
          log.add("succeed " + next + " " + target.chunkserver());
          if (found.key.equals(next)) {
            return null;
          }
          found.key = next;
          found.membership = Membership.ofVoters(List.of(target));
          found.replicas.removeIf(replica -> !replica.equals(target));
          found.replicas.addAll(found.nextReplicas);
          found.nextReplicas.clear();
          found.oldGrants.ifPresent(known -> {
            found.grants.clear();
            found.grants.putAll(known);
          });
          return null;
        });
  }

  @Override
  public CompletionStage<CopysetContents> contents(ReplicaId target, CopysetKey copyset) {
    CompletableFuture<CopysetContents> answer = new CompletableFuture<>();
    loop.execute(() -> {
      try {
        FakeCopyset found = leading(target, copyset);
        answer.complete(
            new CopysetContents(
                found.grants.values().stream()
                    .map(grant ->
                        new CopysetContents.Admission(
                            grant.volume(),
                            grant.shared(),
                            grant.admitted(),
                            Optional.ofNullable(found.keys.get(grant.volume()))))
                    .toList(),
                List.copyOf(found.chunks),
                found.purged.keySet(),
                found.forgotPurged,
                found.layers.lineages(),
                formatInContents));
      } catch (KurveException refusal) {
        answer.completeExceptionally(refusal);
      }
    });
    return answer;
  }

  @Override
  public CompletionStage<List<Long>> chunksOf(
      ReplicaId target, CopysetKey copyset, VolumeId volume) {
    return CompletableFuture.supplyAsync(
            () ->
                leading(target, copyset).chunks.stream()
                    .filter(chunk -> chunk.volume().equals(volume))
                    .map(chunk -> chunk.chunk().value())
                    .toList(),
            loop)
        .thenCompose(chunks -> chunkListsArrive.thenApply(_ -> chunks));
  }

  @Override
  public CompletionStage<List<VolumeUsage>> usage(ReplicaId target, CopysetKey copyset) {
    return CompletableFuture.supplyAsync(() -> leading(target, copyset).usage.get(), loop);
  }

  private FakeCopyset leading(ReplicaId target, CopysetKey key) {
    FakeCopyset copyset = copysets.get(key.id());
    if (copyset == null || !copyset.key.equals(key)) {
      throw new KurveException(ErrorCode.NOT_FOUND, target + " has no replica of " + key, "");
    }
    if (leader(copyset).filter(target::equals).isEmpty()) {
      throw new KurveException(ErrorCode.NOT_LEADER, target + " does not lead " + key, "");
    }
    return copyset;
  }

  private <T extends @org.jspecify.annotations.Nullable Object> CompletionStage<T> answer(
      ReplicaId target, Authority authority, Supplier<T> work) {
    CompletableFuture<T> answer = new CompletableFuture<>();
    loop.execute(() -> {
      try {
        if (down.contains(target.chunkserver())) {
          throw new KurveException(ErrorCode.UNAVAILABLE, target + " is down", "");
        }
        if (authority.term().compareTo(highestTerm) < 0) {
          throw refused(authority.term() + " is deposed by " + highestTerm);
        }
        highestTerm = authority.term();
        answer.complete(work.get());
      } catch (KurveException refusal) {
        answer.completeExceptionally(refusal);
      }
    });
    return answer;
  }

  private static KurveException refused(String why) {
    return new KurveException(ErrorCode.REFUSED, why, "");
  }

  @Override
  public CompletionStage<ScrubSteps.Verified> verify(
      ReplicaId target, CopysetKey copyset, ScrubSteps.Verify step) {
    return answer(
        target,
        new Authority(highestTerm, 0, 0),
        () -> scrub.verify(target, copyset(copyset.id()), step));
  }

  @Override
  public CompletionStage<ScrubSteps.Prepared> prepareComparison(
      ReplicaId target, CopysetKey copyset, long comparison, long firstChunk) {
    return answer(
        target,
        new Authority(highestTerm, 0, 0),
        () -> scrub.prepare(copyset(copyset.id()), comparison, firstChunk));
  }

  @Override
  public CompletionStage<Void> mark(
      ReplicaId target, Authority authority, CopysetKey copyset, OptionalLong comparison) {
    return answer(
        target,
        authority,
        () -> {
          log.add(
              "mark "
                  + leading(target, copyset).key.id()
                  + (comparison.isPresent() ? " to compare" : ""));
          return null;
        });
  }

  @Override
  public CompletionStage<ScrubSteps.Digests> digests(
      ReplicaId target, CopysetKey copyset, long comparison, long ticket) {
    return answer(
        target,
        new Authority(highestTerm, 0, 0),
        () -> scrub.digests(target, copyset(copyset.id()), comparison));
  }

  @Override
  public CompletionStage<Void> writeMetadataCopy(
      ReplicaId target, Authority authority, CopyPiece piece) {
    return answer(
        target,
        authority,
        () -> {
          copies.write(target.store(), piece);
          return null;
        });
  }

  @Override
  public CompletionStage<CopyPiece> readMetadataCopy(ReplicaId target, int index) {
    return answer(
        target, new Authority(highestTerm, 0, 0), () -> copies.read(target.store(), index));
  }
}
