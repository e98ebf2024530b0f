package io.kurve.core.metadata;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreId;
import io.kurve.core.id.StoreStart;
import io.kurve.core.id.VolumeId;
import io.kurve.core.log.Membership;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** How chunkservers make themselves known to the MDS and stay so. */
public interface ChunkserverRegistry {
  /**
   * A new store gets a new id; a known one must come with its id, a generation above the last seen
   * and no durable index below the last reported, else {@link Registration.Unconfirmed}. Of two
   * starts in one generation only the first is confirmed, however often it asks.
   */
  CompletionStage<Registration> register(Newcomer newcomer);

  CompletionStage<HeartbeatReply> heartbeat(ChunkserverReport report);

  /**
   * Succeeds if the store may be erased now (rule 53); the MDS has then removed the store from the
   * cluster. Otherwise the failure says what the store waits for, and what to do.
   */
  default CompletionStage<Void> permitErase(DamagedStore store) {
    return CompletableFuture.failedStage(
        new KurveException(
            ErrorCode.UNSUPPORTED, "the MDS cannot permit erasing a disk", "upgrade the MDS"));
  }

  /**
   * A store whose WAL is damaged. None of its replicas runs.
   *
   * @param id empty if the store has never registered
   */
  record DamagedStore(
      StoreId store, Optional<ChunkserverId> id, ChunkserverReport.Seen seen, String damage) {}

  /**
   * @param failureDomain what must differ between the replicas of a copyset: the server's name
   */
  record Newcomer(
      ClusterId cluster,
      StoreId store,
      Optional<ChunkserverId> id,
      StoreStart start,
      Addresses addresses,
      String failureDomain,
      String diskName,
      ChunkserverReport.Capacity capacity,
      ChunkserverReport.Seen seen,
      Map<CopysetKey, Long> durableIndexes,
      DiskLabels labels) {
    /** In the default pool, without a zone. */
    public Newcomer(
        ClusterId cluster,
        StoreId store,
        Optional<ChunkserverId> id,
        StoreStart start,
        Addresses addresses,
        String failureDomain,
        String diskName,
        ChunkserverReport.Capacity capacity,
        ChunkserverReport.Seen seen,
        Map<CopysetKey, Long> durableIndexes) {
      this(
          cluster,
          store,
          id,
          start,
          addresses,
          failureDomain,
          diskName,
          capacity,
          seen,
          durableIndexes,
          DiskLabels.DEFAULT);
    }
  }

  record Addresses(HostAndPort data, HostAndPort control, HostAndPort metrics) {}

  sealed interface Registration {
    /**
     * The store may take part.
     *
     * @param superseded replicas that it has and may never run again: their copysets went on
     *     without them in a later generation
     */
    record Confirmed(ChunkserverId id, Duration heartbeatInterval, Set<CopysetKey> superseded)
        implements Registration {
      public Confirmed {
        superseded = Set.copyOf(superseded);
      }
    }

    /** The store is older than what this cluster has seen of it: it must neither vote nor serve. */
    record Unconfirmed(String why) implements Registration {}
  }

  /**
   * @param founding copysets that this chunkserver must found if its store is no member yet
   * @param placements of all copysets of this chunkserver, with the members' addresses
   * @param successors to whom it is to hand copysets over that it leads
   * @param caughtUp every replica of it answers its leader and lacks next to nothing
   * @param format the cluster's {@link ClusterFormat}
   * @param spareSlots for each copyset of this chunkserver, how many more slots its fullest member
   *     can give to what is written after snapshots (rule 49), or {@link #CONTROL_FULL}; empty in
   *     format 1
   * @param rebuildBytesPerSecond as {@link RebuildLimits#bytesPerSecond}
   * @param metadataReserves only for the copysets that have one
   */
  record HeartbeatReply(
      ChunkserverCommands.Authority authority,
      Map<CopysetKey, Membership> founding,
      List<CopysetPlacement> placements,
      Map<CopysetKey, ReplicaId> successors,
      boolean caughtUp,
      int format,
      Map<CopysetKey, Integer> spareSlots,
      long rebuildBytesPerSecond,
      Map<CopysetKey, MetadataReserve> metadataReserves) {
    /** A member's control area is full, so nothing may enlarge the copyset's layers. */
    public static final int CONTROL_FULL = -1;

    /** Without metadata reserves. Released clients link against this form. */
    public HeartbeatReply(
        ChunkserverCommands.Authority authority,
        Map<CopysetKey, Membership> founding,
        List<CopysetPlacement> placements,
        Map<CopysetKey, ReplicaId> successors,
        boolean caughtUp,
        int format,
        Map<CopysetKey, Integer> spareSlots,
        long rebuildBytesPerSecond) {
      this(
          authority,
          founding,
          placements,
          successors,
          caughtUp,
          format,
          spareSlots,
          rebuildBytesPerSecond,
          Map.of());
    }

    /** A reply in a cluster of format 1. */
    public HeartbeatReply(
        ChunkserverCommands.Authority authority,
        Map<CopysetKey, Membership> founding,
        List<CopysetPlacement> placements,
        Map<CopysetKey, ReplicaId> successors,
        boolean caughtUp) {
      this(
          authority,
          founding,
          placements,
          successors,
          caughtUp,
          ClusterFormat.FIRST,
          Map.of(),
          0,
          Map.of());
    }
  }

  /**
   * The snapshotted metadata volumes of file systems may use slots that other volumes may not.
   *
   * @param spareSlots replaces the copyset's figure for these volumes
   */
  record MetadataReserve(Set<VolumeId> volumes, int spareSlots) {
    public MetadataReserve {
      volumes = Set.copyOf(volumes);
    }
  }
}
