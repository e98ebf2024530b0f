package io.kurve.core.metadata;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.MdsTerm;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.log.Membership;
import io.kurve.core.metadata.DiskCopies.CopyPiece;
import io.kurve.core.security.WrappedKey;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * What the MDS tells chunkservers. Every command names the MDS term and metastore revision; a
 * chunkserver that has seen a higher term refuses. All are idempotent. Stages end exceptionally
 * with a {@link io.kurve.core.failure.KurveException}.
 */
public interface ChunkserverCommands {
  record Authority(MdsTerm term, long metastoreRevision, long highestId) {}

  /**
   * Founds the replica of a copyset on this chunkserver, if its store is no member yet. Without
   * voters, and with the target as the learner: the replica joins a copyset that there is.
   */
  CompletionStage<Void> createCopyset(
      ReplicaId target, Authority authority, CopysetKey copyset, Membership membership);

  /**
   * Commits who may use a volume in a copyset; sent to its leader. Ends when it is applied there;
   * ends exceptionally with NOT_LEADER when the target does not lead. REFUSED is always the
   * target's own answer; a refused connection gives UNAVAILABLE.
   */
  CompletionStage<Void> grant(
      ReplicaId target, Authority authority, CopysetKey copyset, Grant grant);

  /**
   * @param revision of the volume's attachments: a grant of a lower one than applied is refused
   * @param admitted every attachment that may use the volume; what was admitted before and is not
   *     in here is fenced for ever
   * @param lineage always present in a cluster of format 2, and never before
   * @param key of an encrypted volume; the copyset only keeps it for a recovery of the metadata
   */
  record Grant(
      VolumeId volume,
      long revision,
      Set<AttachmentId> admitted,
      boolean shared,
      Optional<Lineage> lineage,
      Optional<WrappedKey> key) {
    public Grant {
      if (key.isPresent() && lineage.isEmpty()) {
        throw new IllegalArgumentException("the grant of " + volume + " has a key but no lineage");
      }
    }

    public Grant(
        VolumeId volume,
        long revision,
        Set<AttachmentId> admitted,
        boolean shared,
        Optional<Lineage> lineage) {
      this(volume, revision, admitted, shared, lineage, Optional.empty());
    }

    public Grant(VolumeId volume, long revision, Set<AttachmentId> admitted, boolean shared) {
      this(volume, revision, admitted, shared, Optional.empty());
    }
  }

  /**
   * Commits the lineage and the step; sent to the copyset's leader, and only in a cluster of format
   * 2. REFUSED if the volume has been purged there.
   *
   * @return whether the step succeeded; see each step
   */
  CompletionStage<Boolean> snapshotStep(
      ReplicaId target,
      Authority authority,
      CopysetKey copyset,
      Lineage lineage,
      SnapshotStep step);

  /**
   * The parts of one segment that are stored in this copyset and may differ between two snapshots,
   * ascending, as offsets in the volume; sent to the leader. NOT_FOUND if the copyset has dropped
   * one of the snapshots.
   *
   * @param since the snapshot itself or an earlier one of its volume, or of a volume that its
   *     volume descends from; empty: a volume of zeros
   */
  CompletionStage<List<ByteRange>> changedBlocks(
      ReplicaId target,
      CopysetKey copyset,
      Lineage.Origin snapshot,
      Optional<Lineage.Origin> since,
      long segmentIndex);

  /** The usage of each volume that has chunks in the copyset. The request goes to the leader. */
  CompletionStage<List<VolumeUsage>> usage(ReplicaId target, CopysetKey copyset);

  /**
   * Frees all that a deleted volume has in a copyset; sent to its leader.
   *
   * @param deletingTransaction the revision of the transaction that made it Deleting
   */
  CompletionStage<Void> purgeVolume(
      ReplicaId target,
      Authority authority,
      CopysetKey copyset,
      VolumeId volume,
      long deletingTransaction);

  /**
   * Changes who belongs to a copyset; sent to its leader. Ends when the new membership alone is
   * committed; see {@link io.kurve.core.log.ReplicatedLog#changeMembership}. A leader that is to
   * leave hands over first, and ends this with NOT_LEADER.
   */
  CompletionStage<Void> changeMembership(
      ReplicaId target, Authority authority, CopysetKey copyset, Membership wanted);

  /**
   * Removes a replica with all its data from a chunkserver.
   *
   * @param removingTransaction the revision of the transaction that took it out of the copyset for
   *     good
   */
  CompletionStage<Void> purgeReplica(
      ReplicaId target, Authority authority, CopysetKey copyset, long removingTransaction);

  /**
   * Has a replica go on alone, with all that it has, in the copyset's next generation: the others
   * are lost for good.
   */
  CompletionStage<Void> succeed(
      ReplicaId target, Authority authority, CopysetKey old, CopysetKey next);

  /** All that a copyset holds, and whom it admits, as its leader has applied it. */
  CompletionStage<CopysetContents> contents(ReplicaId target, CopysetKey copyset);

  /** The chunks that a copyset holds of a volume, as its leader has applied them. */
  CompletionStage<List<Long>> chunksOf(ReplicaId target, CopysetKey copyset, VolumeId volume);

  /** Reads blocks of any replica from the device, and repairs the damaged ones. */
  default CompletionStage<ScrubSteps.Verified> verify(
      ReplicaId target, CopysetKey copyset, ScrubSteps.Verify step) {
    return unsupported(target);
  }

  /**
   * Has a replica take digests of its next slots when it applies the {@link #mark} with this id.
   * The mark must be requested after this call has ended.
   */
  default CompletionStage<ScrubSteps.Prepared> prepareComparison(
      ReplicaId target, CopysetKey copyset, long comparison, long firstChunk) {
    return unsupported(target);
  }

  /**
   * Commits an entry that changes nothing; sent to the leader.
   *
   * @param comparison present only in a cluster of format 2
   */
  default CompletionStage<Void> mark(
      ReplicaId target, Authority authority, CopysetKey copyset, OptionalLong comparison) {
    return unsupported(target);
  }

  /** Ends when the replica has applied the mark. NOT_FOUND if the ticket is void. */
  default CompletionStage<ScrubSteps.Digests> digests(
      ReplicaId target, CopysetKey copyset, long comparison, long ticket) {
    return unsupported(target);
  }

  /** Takes the pieces in order. The last piece durably replaces the disk's copy of the metadata. */
  default CompletionStage<Void> writeMetadataCopy(
      ReplicaId target, Authority authority, CopyPiece piece) {
    return unsupported(target);
  }

  /**
   * Also served before the store is confirmed. NOT_FOUND if there is no such piece, and BAD_STORE
   * if the piece is damaged.
   */
  default CompletionStage<CopyPiece> readMetadataCopy(ReplicaId target, int index) {
    return unsupported(target);
  }

  private static <T> CompletionStage<T> unsupported(ReplicaId target) {
    return CompletableFuture.failedStage(
        new KurveException(
            ErrorCode.UNSUPPORTED, target + " does not know this command", "upgrade its software"));
  }
}
