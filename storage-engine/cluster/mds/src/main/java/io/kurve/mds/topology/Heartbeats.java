package io.kurve.mds.topology;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreGeneration;
import io.kurve.core.id.StoreStart;
import io.kurve.core.log.Membership;
import io.kurve.core.metadata.ChunkserverRegistry.HeartbeatReply;
import io.kurve.core.metadata.ChunkserverRegistry.MetadataReserve;
import io.kurve.core.metadata.ChunkserverReport;
import io.kurve.core.metadata.ChunkserverReport.CopysetReport;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.CopysetPlacement;
import io.kurve.core.metadata.RebuildLimits;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/**
 * Takes heartbeats and keeps what stores say to have durable.
 *
 * <p>The durable record is written before the answer when a store is heard of in a new start or
 * names a copyset for the first time; else every few seconds, in {@link DurableBatches}: it may lag
 * behind, never run ahead. It never goes back: a replica that has just started reports less than it
 * had reported, until it hears what is committed, and reports may overtake each other. Of a copyset
 * that the store belongs to no more nothing is kept: its replica there is to be removed.
 *
 * <p>With it goes the revision of the metadata store that the store has seen and keeps. Each start
 * of a store shows at least the revision of its own registration, soon after; so a copy of the disk
 * that was made before that start is known by its memory, whatever its generation has come to.
 */
public final class Heartbeats {
  private static final Duration WRITE_INTERVAL = Duration.ofSeconds(5);

  private final LeaderContext context;
  private final ClusterTable clusterTable;
  private final TopologyTable topologyTable;
  private final FailureDetector detector;
  private final MetastoreBehind behind;
  private final Function<ChunkserverReport, Map<CopysetKey, ReplicaId>> leaderTransfers;
  private final ToIntFunction<CopysetRecord> spareSlots;
  private final Function<CopysetRecord, Optional<MetadataReserve>> metadataReserve;
  private final Supplier<RebuildLimits> rebuildLimits;
  private final DurableBatches batches;
  private final Map<ChunkserverId, Long> writtenAtNanos = new TreeMap<>();
  private final Map<ReplicaId, Memory> memories = new HashMap<>();

  /** What a store has said in this term, and the revision at which this start was heard of. */
  private static final class Memory {
    private final StoreGeneration generation;
    private final long sinceRevision;
    private final NavigableMap<CopysetKey, Long> durable = new TreeMap<>();
    private long seenRevision;

    private Memory(StoreGeneration generation, long sinceRevision) {
      this.generation = generation;
      this.sinceRevision = sinceRevision;
    }
  }

  /**
   * @param leaderTransfers the leaderships that a reporting store should hand over, and to whom
   * @param spareSlots how many more slots a copyset may use for extents
   */
  public Heartbeats(
      LeaderContext context,
      FailureDetector detector,
      MetastoreBehind behind,
      Function<ChunkserverReport, Map<CopysetKey, ReplicaId>> leaderTransfers,
      ToIntFunction<CopysetRecord> spareSlots,
      Function<CopysetRecord, Optional<MetadataReserve>> metadataReserve,
      Supplier<RebuildLimits> rebuildLimits) {
    this.context = context;
    this.clusterTable = context.table(ClusterTable.class);
    this.topologyTable = context.table(TopologyTable.class);
    this.detector = detector;
    this.behind = behind;
    this.leaderTransfers = leaderTransfers;
    this.spareSlots = spareSlots;
    this.metadataReserve = metadataReserve;
    this.rebuildLimits = rebuildLimits;
    this.batches = new DurableBatches(context, this::currentRecord);
  }

  CompletionStage<HeartbeatReply> take(ChunkserverReport report) {
    return context
        .gate()
        .read(() -> admit(report))
        .thenCompose(mustWriteFirst -> {
          if (mustWriteFirst) {
            return write(report);
          }
          if (showsThisStart(report.replica())) {
            context.background(write(report));
          } else if (writeIsDue(report)) {
            writtenAtNanos.put(report.replica().chunkserver(), context.loop().nanoTime());
            batches.add(report.replica(), report.copysets().size());
          }
          return context.gate().read(() -> reply(report));
        });
  }

  /**
   * What the store reported last of each copyset: in this term, else in its record. A copyset stays
   * in it for good, so it is never founded twice.
   */
  NavigableMap<CopysetKey, Long> lastDurable(ReplicaId replica) {
    NavigableMap<CopysetKey, Long> known = new TreeMap<>(recorded(replica));
    Memory memory = memories.get(replica);
    if (memory != null) {
      memory.durable.forEach((copyset, index) -> known.merge(copyset, index, Math::max));
    }
    known.keySet().removeIf(copyset -> !topologyTable.belongs(replica, copyset));
    return known;
  }

  /** Whether {@link #lastDurable} has this copyset of the store's. */
  private boolean hasReported(ReplicaId replica, CopysetKey copyset) {
    Memory memory = memories.get(replica);
    return (memory != null && memory.durable.containsKey(copyset))
        || recorded(replica).containsKey(copyset);
  }

  /** The revision of the metadata store that the store has shown to keep. */
  long seenRevision(ReplicaId replica) {
    Memory memory = memories.get(replica);
    return Math.max(recordedRevision(replica), memory == null ? 0 : memory.seenRevision);
  }

  private long recordedRevision(ReplicaId replica) {
    return topologyTable.durable(replica.chunkserver()).map(DurableRecord::seenRevision).orElse(0L);
  }

  private NavigableMap<CopysetKey, Long> recorded(ReplicaId replica) {
    return topologyTable
        .durable(replica.chunkserver())
        .map(DurableRecord::durableIndexes)
        .orElse(Collections.emptyNavigableMap());
  }

  boolean heardOf(ReplicaId replica, StoreGeneration generation) {
    return topologyTable
        .durable(replica.chunkserver())
        .filter(record -> record.generation().equals(generation))
        .isPresent();
  }

  private boolean admit(ChunkserverReport report) {
    ReplicaId replica = report.replica();
    behind.compare(replica.chunkserver().toString(), report.seen());
    ChunkserverRecord record =
        topologyTable
            .chunkserver(replica.chunkserver())
            .filter(known -> known.replica().equals(replica))
            .orElseThrow(() -> {
              detector.hearStranger(replica);
              return new KurveException(
                  ErrorCode.NOT_FOUND,
                  replica + " is not registered",
                  "the chunkserver registers again at its next start");
            });
    record
        .suspended()
        .ifPresent(why -> {
          throw new KurveException(
              ErrorCode.REFUSED, why, "format the disk: it joins as a new, empty disk");
        });
    if (!isConfirmed(report.start(), record.start())) {
      throw new KurveException(
          ErrorCode.REFUSED,
          replica
              + " reports as "
              + report.start()
              + " but is confirmed as "
              + record.start()
              + " at "
              + record.addresses().data(),
          "one of the two chunkservers is an old process or runs on a copy of the disk; stop that"
              + " one");
    }
    detector
        .outdated()
        .check(replica.store(), Names.of(record), report.capacity())
        .ifPresent(why -> {
          throw new KurveException(ErrorCode.REFUSED, why, OutdatedChunkservers.REMEDY);
        });
    boolean mustWriteFirst =
        topologyTable
            .durable(replica.chunkserver())
            .filter(durable -> durable.generation().equals(report.start().generation()))
            .filter(durable ->
                report.copysets().stream()
                    .map(CopysetReport::copyset)
                    .filter(copyset -> counts(report, copyset))
                    .allMatch(durable.durableIndexes()::containsKey))
            .isEmpty();
    detector.hear(report);
    remember(report);
    return mustWriteFirst;
  }

  private static boolean isConfirmed(StoreStart reported, StoreStart confirmed) {
    return confirmed.isTold()
        ? confirmed.equals(reported)
        : confirmed.generation().equals(reported.generation());
  }

  private void remember(ChunkserverReport report) {
    Memory memory = memories.get(report.replica());
    if (memory == null || !memory.generation.equals(report.start().generation())) {
      Memory before = memory;
      memory = new Memory(report.start().generation(), context.image().revision());
      if (before != null) {
        memory.durable.putAll(before.durable);
        memory.seenRevision = before.seenRevision;
      }
      memories.put(report.replica(), memory);
    }
    memory.durable.keySet().removeIf(copyset -> !topologyTable.belongs(report.replica(), copyset));
    for (CopysetReport copyset : report.copysets()) {
      if (counts(report, copyset.copyset())) {
        memory.durable.merge(copyset.copyset(), copyset.durableIndex(), Math::max);
      }
    }
    memory.seenRevision = Math.max(memory.seenRevision, report.seen().metastoreRevision());
  }

  /**
   * Whether the report is about the replica that belongs on this disk now. A report about an
   * earlier, removed replica was made before the store had seen the copyset's latest change.
   */
  private boolean counts(ChunkserverReport report, CopysetKey copyset) {
    return topologyTable.belongs(report.replica(), copyset)
        && report.seen().metastoreRevision() >= topologyTable.changedAt(copyset.id());
  }

  /** A replica is made anew there: what is to be changed so that no earlier one counts for it. */
  public List<Change> forget(ReplicaId replica, CopysetKey copyset) {
    Memory memory = memories.get(replica);
    if (memory != null) {
      memory.durable.remove(copyset);
    }
    return topologyTable
        .durable(replica.chunkserver())
        .filter(record -> record.durableIndexes().containsKey(copyset))
        .map(record -> {
          NavigableMap<CopysetKey, Long> others = new TreeMap<>(record.durableIndexes());
          others.remove(copyset);
          return List.<Change>of(
              new Change.Put(
                  new DurableRecord(
                      record.chunkserver(), record.generation(), others, record.seenRevision())));
        })
        .orElse(List.of());
  }

  private boolean writeIsDue(ChunkserverReport report) {
    Long written = writtenAtNanos.get(report.replica().chunkserver());
    return (written == null || context.loop().nanoTime() - written >= WRITE_INTERVAL.toNanos())
        && !lastDurable(report.replica()).equals(recorded(report.replica()));
  }

  /** It has seen what no copy from before this start can have, and the record says less. */
  private boolean showsThisStart(ReplicaId replica) {
    Memory memory = memories.get(replica);
    return memory != null
        && memory.seenRevision >= memory.sinceRevision
        && recordedRevision(replica) < memory.sinceRevision;
  }

  private CompletionStage<HeartbeatReply> write(ChunkserverReport report) {
    ChunkserverId id = report.replica().chunkserver();
    // A new leader writes all records at once. Their next writes must not share one second too.
    Duration headStart = Duration.ofSeconds(id.value() % WRITE_INTERVAL.toSeconds());
    writtenAtNanos.put(id, context.loop().nanoTime() - headStart.toNanos());
    return context
        .gate()
        .write(() ->
            new Decision<>(
                List.of(new Change.Put(currentRecord(report.replica()))), () -> reply(report)));
  }

  /** Has the generation of the store's latest heartbeat, so a late write undoes no restart. */
  private DurableRecord currentRecord(ReplicaId replica) {
    return new DurableRecord(
        replica.chunkserver(),
        Objects.requireNonNull(memories.get(replica)).generation,
        lastDurable(replica),
        seenRevision(replica));
  }

  private HeartbeatReply reply(ChunkserverReport report) {
    ReplicaId replica = report.replica();
    Map<CopysetKey, Membership> founding = new TreeMap<>();
    List<CopysetPlacement> placements = new ArrayList<>();
    Map<CopysetKey, Integer> spare = new TreeMap<>();
    Map<CopysetKey, MetadataReserve> reserves = new TreeMap<>();
    boolean caughtUp = true;
    for (CopysetRecord copyset : topologyTable.copysetsOf(replica)) {
      placements.add(detector.allMembers(copyset));
      caughtUp = caughtUp && detector.hasCaughtUp(replica, copyset);
      if (clusterTable.format() >= ClusterFormat.WITH_SNAPSHOTS) {
        spare.put(copyset.copyset(), spareSlots.applyAsInt(copyset));
        metadataReserve.apply(copyset).ifPresent(one -> reserves.put(copyset.copyset(), one));
      }
      // Only by those that it began with: who comes later has to learn first (rule 11).
      if (!clusterTable.isRecovering()
          && copyset.epoch() == 0
          && copyset.membership().voters().contains(replica)
          && !hasReported(replica, copyset.copyset())) {
        founding.put(copyset.copyset(), copyset.membership());
      }
    }
    return new HeartbeatReply(
        context.authority(),
        founding,
        placements,
        leaderTransfers.apply(report),
        caughtUp,
        clusterTable.format(),
        spare,
        rebuildLimits.get().bytesPerSecond(),
        reserves);
  }
}
