package io.kurve.core.metadata;

import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.MdsTerm;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreStart;
import io.kurve.core.log.LogPosition;
import io.kurve.core.log.Membership;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A heartbeat: what a chunkserver has, and the highest of everything that it has ever seen.
 *
 * @param outOfService replicas that are here and can't run
 * @param rebuiltBytes how much this start of the chunkserver has received for new replicas
 * @param writeLatency how long durable writes have taken for half a minute; zero if unknown
 * @param host the volume host on the chunkserver's machine; empty if unknown
 */
public record ChunkserverReport(
    ReplicaId replica,
    StoreStart start,
    Seen seen,
    Capacity capacity,
    Optional<String> diskFailure,
    List<CopysetReport> copysets,
    List<OutOfService> outOfService,
    long rebuiltBytes,
    Duration writeLatency,
    Optional<String> host) {

  /** Without a host. Released clients link against this form. */
  public ChunkserverReport(
      ReplicaId replica,
      StoreStart start,
      Seen seen,
      Capacity capacity,
      Optional<String> diskFailure,
      List<CopysetReport> copysets,
      List<OutOfService> outOfService,
      long rebuiltBytes,
      Duration writeLatency) {
    this(
        replica,
        start,
        seen,
        capacity,
        diskFailure,
        copysets,
        outOfService,
        rebuiltBytes,
        writeLatency,
        Optional.empty());
  }

  /** A report of a chunkserver that has received no new replica. */
  public ChunkserverReport(
      ReplicaId replica,
      StoreStart start,
      Seen seen,
      Capacity capacity,
      Optional<String> diskFailure,
      List<CopysetReport> copysets,
      List<OutOfService> outOfService) {
    this(replica, start, seen, capacity, diskFailure, copysets, outOfService, 0, Duration.ZERO);
  }

  public ChunkserverReport withRebuiltBytes(long bytes) {
    return new ChunkserverReport(
        replica,
        start,
        seen,
        capacity,
        diskFailure,
        copysets,
        outOfService,
        bytes,
        writeLatency,
        host);
  }

  public ChunkserverReport withWriteLatency(Duration latency) {
    return new ChunkserverReport(
        replica,
        start,
        seen,
        capacity,
        diskFailure,
        copysets,
        outOfService,
        rebuiltBytes,
        latency,
        host);
  }

  public ChunkserverReport withHost(String name) {
    return new ChunkserverReport(
        replica,
        start,
        seen,
        capacity,
        diskFailure,
        copysets,
        outOfService,
        rebuiltBytes,
        writeLatency,
        Optional.of(name));
  }

  /** The same, of a disk that fails. */
  public ChunkserverReport withDiskFailure(String why) {
    return new ChunkserverReport(
        replica,
        start,
        seen,
        capacity,
        Optional.of(why),
        copysets,
        outOfService,
        rebuiltBytes,
        writeLatency,
        host);
  }

  /**
   * The copyset's replica here neither votes nor serves, until somebody does something.
   *
   * @param needsMove nothing is wrong with it but that its disk has no room for what is committed
   */
  public record OutOfService(CopysetKey copyset, String why, boolean needsMove) {}

  /**
   * Persisted by the chunkserver; an MDS that knows less than this serves nothing.
   *
   * @param copyRevision of the disk's copy of the metadata; 0 if the disk has none
   */
  public record Seen(
      MdsTerm term,
      long metastoreRevision,
      long highestId,
      AttachmentId highestAttachment,
      long copyRevision) {
    /** Without a copy of the metadata. */
    public Seen(
        MdsTerm term, long metastoreRevision, long highestId, AttachmentId highestAttachment) {
      this(term, metastoreRevision, highestId, highestAttachment, 0);
    }

    public Seen withCopyRevision(long revision) {
      return new Seen(term, metastoreRevision, highestId, highestAttachment, revision);
    }

    /** The higher of each number. */
    public Seen raisedBy(Seen other) {
      return new Seen(
          new MdsTerm(Math.max(term.value(), other.term.value())),
          Math.max(metastoreRevision, other.metastoreRevision),
          Math.max(highestId, other.highestId),
          new AttachmentId(Math.max(highestAttachment.value(), other.highestAttachment.value())),
          Math.max(copyRevision, other.copyRevision));
    }
  }

  /**
   * @param format the newest {@link ClusterFormat} that the chunkserver's software can read
   * @param extentSlots how many of the used slots hold what was written after snapshots; no segment
   *     reserves these slots
   * @param extentSlotsLeft how many more such slots the disk's control area can describe
   * @param layerBytesLeft how many more {@link CopysetReport#layerBytes} the disk can hold
   */
  public record Capacity(
      int slots,
      int slotsUsed,
      long logBytes,
      long logBytesUsed,
      int format,
      int extentSlots,
      int extentSlotsLeft,
      long layerBytesLeft) {
    /** As software without dense extents reports it. */
    public Capacity(
        int slots,
        int slotsUsed,
        long logBytes,
        long logBytesUsed,
        int format,
        int extentSlots,
        int extentSlotsLeft) {
      this(slots, slotsUsed, logBytes, logBytesUsed, format, extentSlots, extentSlotsLeft, 0);
    }

    /** As software without snapshots reports it. */
    public Capacity(int slots, int slotsUsed, long logBytes, long logBytesUsed) {
      this(slots, slotsUsed, logBytes, logBytesUsed, ClusterFormat.FIRST, 0, 0);
    }
  }

  /**
   * @param durableIndex the last entry that is durable in the replica's own log and known to be
   *     committed: it never goes away again
   * @param damagedBlocks found bad and not repaired yet
   * @param caughtUp of a leader: the other members that answer it and lack next to nothing
   * @param end the last entry that is durable, committed or not
   * @param extentSlots this replica's share of {@link Capacity#extentSlots}
   * @param layerPercent how near the copyset is to its limit for what is written after snapshots;
   *     at 100, such writes wait
   * @param layerBytes the most that its dense extents take of a heap or a control area
   */
  public record CopysetReport(
      CopysetKey copyset,
      boolean leading,
      long term,
      long durableIndex,
      long appliedIndex,
      Membership membership,
      List<ReplicaId> lagging,
      long damagedBlocks,
      boolean installing,
      List<ReplicaId> caughtUp,
      LogPosition end,
      int extentSlots,
      int layerPercent,
      long layerBytes) {
    /** A report of a replica without dense extents. */
    public CopysetReport(
        CopysetKey copyset,
        boolean leading,
        long term,
        long durableIndex,
        long appliedIndex,
        Membership membership,
        List<ReplicaId> lagging,
        long damagedBlocks,
        boolean installing,
        List<ReplicaId> caughtUp,
        LogPosition end,
        int extentSlots,
        int layerPercent) {
      this(
          copyset,
          leading,
          term,
          durableIndex,
          appliedIndex,
          membership,
          lagging,
          damagedBlocks,
          installing,
          caughtUp,
          end,
          extentSlots,
          layerPercent,
          0);
    }

    /** A report of a replica without extents. */
    public CopysetReport(
        CopysetKey copyset,
        boolean leading,
        long term,
        long durableIndex,
        long appliedIndex,
        Membership membership,
        List<ReplicaId> lagging,
        long damagedBlocks,
        boolean installing,
        List<ReplicaId> caughtUp,
        LogPosition end) {
      this(
          copyset,
          leading,
          term,
          durableIndex,
          appliedIndex,
          membership,
          lagging,
          damagedBlocks,
          installing,
          caughtUp,
          end,
          0,
          0);
    }
  }
}
