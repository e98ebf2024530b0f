package io.kurve.chunkserver.server;

import io.kurve.chunkserver.layer.Footprint;
import io.kurve.chunkserver.layer.LayerUsage;
import io.kurve.chunkserver.service.CopysetReplica;
import io.kurve.chunkserver.service.Copysets;
import io.kurve.chunkserver.service.ExtentUpkeep;
import io.kurve.chunkserver.store.SlotStore;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreStart;
import io.kurve.core.log.ReplicaStatus;
import io.kurve.core.log.ReplicatedLogs.LogSpace;
import io.kurve.core.metadata.ChunkserverReport;
import io.kurve.core.metadata.ChunkserverReport.Capacity;
import io.kurve.core.metadata.ChunkserverReport.CopysetReport;
import io.kurve.core.metadata.ClusterFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;

/** Makes the reports of a chunkserver. */
public final class Reporter {
  /** A follower is behind when it lacks more entries than this. */
  private static final long LAGGING_ENTRIES = 1024;

  /** As many as one replica may have under way: what lacks no more has them in no time. */
  private static final long CAUGHT_UP_ENTRIES = 512;

  private final ReplicaId self;
  private final String host;
  private final StoreStart start;
  private final SlotStore store;
  private final Supplier<LogSpace> logSpace;
  private final Supplier<Optional<String>> diskFailure;
  private final Copysets copysets;

  public Reporter(
      ReplicaId self,
      String host,
      StoreStart start,
      SlotStore store,
      Supplier<LogSpace> logSpace,
      Supplier<Optional<String>> diskFailure,
      Copysets copysets) {
    this.self = self;
    this.host = host;
    this.start = start;
    this.store = store;
    this.logSpace = logSpace;
    this.diskFailure = diskFailure;
    this.copysets = copysets;
  }

  public ChunkserverReport report(ChunkserverReport.Seen seen) {
    return new ChunkserverReport(
            self,
            start,
            seen,
            capacity(store, logSpace.get(), copysets.extents().measure()),
            diskFailure.get(),
            copysets.all().stream().map(this::report).toList(),
            copysets.outOfService())
        .withHost(host);
  }

  /** Before the replicas run. */
  public static Capacity capacity(SlotStore store, LogSpace space, long heapBytes) {
    return capacity(store, space, ExtentUpkeep.atStart(store, heapBytes));
  }

  private static Capacity capacity(SlotStore store, LogSpace space, ExtentUpkeep.Space extents) {
    return new Capacity(
        store.slotCount(),
        store.slotsUsed(),
        space.totalBytes(),
        space.usedBytes(),
        ClusterFormat.NEWEST,
        extents.slots(),
        extents.slotsLeft(),
        extents.layerBytesLeft());
  }

  private CopysetReport report(CopysetReplica replica) {
    ReplicaStatus status = replica.log().status();
    ReplicaStatus.Indexes indexes = status.indexes();
    // Not by the vote alone: one that can't commit its first entry serves nobody. And in this term:
    // one that is deposed hears it after what it still applies.
    boolean leading = replica.machine().leadingTerm().equals(OptionalLong.of(status.term()));
    replica.catchingUp(status.leader().isEmpty(), indexes.applied() < indexes.committedInGroup());
    List<ReplicaId> lagging =
        leading
            ? status.membership().voters().stream()
                .filter(member -> !member.equals(self) && lags(status, member))
                .toList()
            : List.of();
    return new CopysetReport(
        replica.copyset(),
        leading,
        status.term(),
        durableForGood(indexes),
        indexes.applied(),
        status.membership(),
        lagging,
        replica.damagedBlocks(),
        replica.machine().isInstalling(),
        caughtUp(status),
        indexes.durable(),
        replica.machine().withLayers(LayerUsage::extentSlots),
        replica.machine().withLayers(LayerUsage::percentOfLimit),
        replica.machine().withLayers(Footprint::of).heapBytes());
  }

  private static List<ReplicaId> caughtUp(ReplicaStatus status) {
    return status.followers().entrySet().stream()
        .filter(follower ->
            follower.getValue().isWithin(CAUGHT_UP_ENTRIES, status.indexes().committed()))
        .map(Map.Entry::getKey)
        .toList();
  }

  /**
   * What the store must still have whenever it registers again (rule 11). An entry that is durable
   * but not committed may be truncated by the next leader, and no memory is lost by that.
   */
  static long durableForGood(ReplicaStatus.Indexes indexes) {
    return Math.min(indexes.durable().index(), indexes.committed());
  }

  private static boolean lags(ReplicaStatus status, ReplicaId member) {
    ReplicaStatus.Follower follower = status.followers().get(member);
    return follower == null || status.indexes().committed() - follower.next() >= LAGGING_ENTRIES;
  }
}
