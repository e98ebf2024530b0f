package io.kurve.core.metadata;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Snapshots and clones of block volumes. Stages end exceptionally with a {@link
 * io.kurve.core.failure.KurveException}. Every call is idempotent: a retry with the same request id
 * gets the result of the first attempt. In a cluster of format 1, creating anything is UNSUPPORTED.
 */
public interface Snapshots {
  int MOST_PER_VOLUME = 256;
  int MOST_PER_GROUP = 32;

  /** The MDS deletes a reader that has had no attachment with a valid lease for this time. */
  Duration READER_IDLE_LIMIT = Duration.ofMinutes(10);

  /**
   * Takes a snapshot of each volume, all at one instant and with one name. Ends when all are
   * complete; after a failure, none exists. ALREADY_EXISTS if another request has taken the name on
   * one of the volumes, or if this request id was used for other volumes.
   *
   * @param group whether the snapshots form a group; required for several volumes
   * @return in the order of the volumes
   */
  CompletionStage<List<Snapshot>> createSnapshots(
      String requestId, List<VolumeId> volumes, String name, boolean group);

  /** Starts a {@link VolumeSync}, or tells the progress of the one with this request id. */
  default CompletionStage<VolumeSync.Progress> syncVolumes(
      String requestId, List<VolumeId> volumes) {
    return CompletableFuture.failedStage(
        new KurveException(
            ErrorCode.UNSUPPORTED, "this MDS does not sync volumes", "upgrade the MDS"));
  }

  /**
   * By id, including the snapshots of deleted volumes.
   *
   * @param volume empty: of all volumes
   */
  CompletionStage<List<Snapshot>> listSnapshots(Optional<VolumeId> volume);

  CompletionStage<Snapshot> snapshotById(SnapshotId snapshot);

  /**
   * Looks only at the active volume of that name, if there is one. INVALID_ARGUMENT if several
   * deleted volumes match.
   */
  CompletionStage<Snapshot> snapshotByName(String volumeName, String name);

  /**
   * Frees the name at once, and the space in the background when no clone needs the snapshot any
   * more. Succeeds for a snapshot that does not exist.
   */
  CompletionStage<Void> deleteSnapshot(SnapshotId snapshot);

  /** Creates a volume that is usable at once. ALREADY_EXISTS as for {@link VolumeAdmin#create}. */
  CompletionStage<Volume> cloneVolume(String requestId, NewClone clone);

  /**
   * Gives the snapshot's volume the snapshot's content. The volume keeps its name, its size and all
   * of its snapshots, and its old id keeps resolving. IN_USE while the volume is attached.
   */
  CompletionStage<Volume> rollback(String requestId, SnapshotId snapshot);

  /** Starts to copy the origin's data into a clone, unless that has been started or finished. */
  CompletionStage<Void> flatten(VolumeId volume);

  /** Empty for a volume that is not a clone, or is no longer one. */
  CompletionStage<Optional<CloneOrigin>> originOf(VolumeId volume);

  /** As {@link #originOf}, for all clones in one call. */
  CompletionStage<Map<VolumeId, CloneOrigin>> origins();

  /**
   * The parts of one segment (1 GiB) that may differ between two snapshots: ascending, merged, and
   * in whole blocks. Everything else is equal.
   *
   * @param since an earlier snapshot of the same volume; empty: a volume of zeros. INVALID_ARGUMENT
   *     if the later snapshot does not descend from this one, as can happen after a rollback
   */
  CompletionStage<List<ByteRange>> changedBlocks(
      SnapshotId snapshot, Optional<SnapshotId> since, long segmentIndex);

  /**
   * Creates a reader: a hidden volume that shows the snapshot and reserves no space. The caller
   * opens the reader by its name like any volume, never writes to it, and deletes it by its id.
   */
  CompletionStage<Volume> createReader(String requestId, SnapshotId snapshot);

  /** What a clone is made from. */
  sealed interface Source {
    record OfSnapshot(SnapshotId snapshot) implements Source {}

    /** The volume as it is now, through a hidden snapshot. */
    record OfVolume(VolumeId volume) implements Source {}
  }

  /**
   * A clone has the logical block size and the file system record of its source. Only a provisioned
   * clone that is shared and not migratable always has blocks of 4096 bytes (ADR 102).
   *
   * @param sizeBytes at least the source's; empty: the source's
   * @param shared empty: as the source
   * @param provisioned present for a volume of an orchestrator, see {@link Provisioning#provision}
   * @param pool INVALID_ARGUMENT unless it is the source's pool, where every clone stays
   * @param migratable whether a shared clone is to keep blocks of 512 bytes; see {@link
   *     Volume#isMigratable()}
   */
  record NewClone(
      String name,
      Source source,
      Optional<Long> sizeBytes,
      Optional<Boolean> shared,
      Optional<Provisioned> provisioned,
      Optional<String> pool,
      boolean migratable) {
    public NewClone(
        String name,
        Source source,
        Optional<Long> sizeBytes,
        Optional<Boolean> shared,
        Optional<Provisioned> provisioned,
        Optional<String> pool) {
      this(name, source, sizeBytes, shared, provisioned, pool, /* migratable= */ false);
    }

    public NewClone(
        String name,
        Source source,
        Optional<Long> sizeBytes,
        Optional<Boolean> shared,
        Optional<Provisioned> provisioned) {
      this(name, source, sizeBytes, shared, provisioned, Optional.empty());
    }

    public record Provisioned(Optional<Duration> retention) {}
  }

  /**
   * @param name the origin as {@code VOLUME@NAME}, or the volume's name for a hidden snapshot
   * @param flattenedPercent present while the clone is being flattened
   */
  record CloneOrigin(String name, Optional<Integer> flattenedPercent) {}
}
