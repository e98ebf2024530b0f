package io.kurve.mds.topology;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkserverId;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Marks disks that are to be emptied. The package {@code repair} then moves their replicas. */
public final class Drains {
  private final LeaderContext context;
  private final TopologyTable topologyTable;

  public Drains(LeaderContext context) {
    this.context = context;
    this.topologyTable = context.table(TopologyTable.class);
  }

  /** See {@link io.kurve.core.metadata.VolumeAdmin#drain}. */
  public CompletionStage<Void> drain(ChunkserverId disk, boolean drains) {
    return context
        .gate()
        .write(() -> {
          Optional<DrainRecord> there = drainOf(disk);
          return drains
              ? putUnless(there.isPresent(), new DrainRecord(disk, context.now(), false))
              : new Decision<>(there.stream().<Change>map(Change.Remove::new).toList(), () -> true);
        })
        .thenAccept(_ -> {});
  }

  /** See {@link io.kurve.core.metadata.Maintenance#removeDisk}. */
  public CompletionStage<Void> removeDisk(ChunkserverId disk) {
    return context
        .gate()
        .write(() ->
            putUnless(
                drainOf(disk).filter(DrainRecord::forGood).isPresent(),
                new DrainRecord(disk, context.now(), true)))
        .thenAccept(_ -> {});
  }

  private Optional<DrainRecord> drainOf(ChunkserverId disk) {
    if (topologyTable.chunkserver(disk).isEmpty()) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          "there is no disk with the id " + disk,
          "list the disks with `kurve disk list`");
    }
    return Optional.ofNullable(topologyTable.drains().get(disk));
  }

  private static Decision<Boolean> putUnless(boolean holds, DrainRecord record) {
    return holds
        ? Decision.reply(true)
        : new Decision<>(List.of(new Change.Put(record)), () -> true);
  }
}
