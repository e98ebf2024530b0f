package io.kurve.mds.repair;

import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.metadata.ChunkserverReport;
import io.kurve.core.metadata.ChunkserverReport.CopysetReport;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.TopologyTable;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Has each copyset led by the member that it was given to when leaders were evened out, as soon as
 * that one has caught up after it was away: else a server that was restarted leads nothing.
 *
 * <p>Writes wait while a leader changes. So it is one copyset at a time of each leader, only when
 * that has been missing for a minute (who starts or comes back has enough to do), and none while a
 * server may be stopped. That one hands over all that it leads: its machine may be switched off
 * without a signal.
 */
public final class LeaderTransfers {
  private static final Duration SETTLED = Duration.ofMinutes(1);

  /** A hand-over that fails holds the copyset up for an election timeout. */
  private static final Duration AGAIN = Duration.ofSeconds(30);

  private final LeaderContext context;
  private final RepairTable repairTable;
  private final TopologyTable topologyTable;

  /** Since when each copyset is led by another one, or was asked to change that. */
  private final Map<CopysetId, Long> sinceNanos = new TreeMap<>();

  /** The last one for each copyset. */
  private final Map<CopysetId, Order> orders = new TreeMap<>();

  private record Order(StopPermitRecord permit, int turn, long atNanos) {}

  public LeaderTransfers(LeaderContext context) {
    this.context = context;
    this.repairTable = context.table(RepairTable.class);
    this.topologyTable = context.table(TopologyTable.class);
  }

  /** What the store is to hand over now, and to whom. */
  public Map<CopysetKey, ReplicaId> of(ChunkserverReport report) {
    Optional<StopPermitRecord> permit = repairTable.stopPermit();
    if (permit.isPresent()) {
      return isAboutToStop(report, permit.get()) ? all(report, permit.get()) : Map.of();
    }

    long now = context.loop().nanoTime();
    for (CopysetReport copyset : report.copysets()) {
      CopysetId id = copyset.copyset().id();
      Optional<ReplicaId> successor = successor(copyset);
      if (successor.isEmpty()) {
        if (copyset.leading()) {
          sinceNanos.remove(id);
        }
      } else if (now - sinceNanos.computeIfAbsent(id, _ -> now) >= SETTLED.toNanos()) {
        sinceNanos.put(id, now);
        return Map.of(copyset.copyset(), successor.get());
      }
    }
    return Map.of();
  }

  private static boolean isAboutToStop(ChunkserverReport report, StopPermitRecord permit) {
    return report.start().generation().equals(permit.starts().get(report.replica().chunkserver()));
  }

  /** In turn to the others that have caught up. */
  private Map<CopysetKey, ReplicaId> all(ChunkserverReport report, StopPermitRecord permit) {
    Map<CopysetKey, ReplicaId> successors = new TreeMap<>();
    long now = context.loop().nanoTime();
    for (CopysetReport copyset : report.copysets()) {
      List<ReplicaId> others = candidates(copyset);
      Order last = orders.get(copyset.copyset().id());
      boolean tried =
          last != null && last.permit().equals(permit) && now - last.atNanos() < AGAIN.toNanos();
      if (!others.isEmpty() && !tried) {
        int turn = last == null ? successors.size() : last.turn() + 1;
        orders.put(copyset.copyset().id(), new Order(permit, turn, now));
        successors.put(copyset.copyset(), others.get(turn % others.size()));
      }
    }
    return successors;
  }

  private Optional<ReplicaId> successor(CopysetReport copyset) {
    CopysetRecord record = topologyTable.copysets().get(copyset.copyset().id());
    return candidates(copyset).stream()
        .filter(member -> record != null && member.chunkserver().equals(record.preferredLeader()))
        .findFirst();
  }

  private List<ReplicaId> candidates(CopysetReport copyset) {
    CopysetId id = copyset.copyset().id();
    CopysetRecord record = topologyTable.copysets().get(id);
    if (!copyset.leading() || record == null || repairTable.moves().containsKey(id)) {
      return List.of();
    }
    return copyset.caughtUp().stream().filter(record.membership().voters()::contains).toList();
  }
}
