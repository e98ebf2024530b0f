package io.kurve.mds.topology;

import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.ChunkserverReport;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.leadership.LeaderContext;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Keeps out the chunkservers whose software cannot read the cluster's format (rule 50), and
 * remembers them for the cluster's health. A new disk is refused before it has a record, so the
 * chunkservers are known by their stores.
 */
public final class OutdatedChunkservers {
  public static final String REMEDY =
      "upgrade the chunkserver's software to the version of the MDS";
  private static final int MOST_REMEMBERED = 64;

  /** A refused chunkserver that is still running registers again sooner. */
  private static final Duration REMEMBERED_FOR = Duration.ofSeconds(20);

  private final LeaderContext context;
  private final ClusterTable clusterTable;
  private final Map<StoreId, Refusal> refusals = new TreeMap<>();

  /** One chunkserver that was refused. */
  public record Refusal(String disk, String why, long atNanos) {}

  OutdatedChunkservers(LeaderContext context) {
    this.context = context;
    this.clusterTable = context.table(ClusterTable.class);
  }

  /** Why the chunkserver may not take part; empty if it may. */
  Optional<String> check(StoreId store, String disk, ChunkserverReport.Capacity capacity) {
    if (capacity.format() >= clusterTable.format()) {
      refusals.remove(store);
      return Optional.empty();
    }
    String why =
        "%s runs software that reads only format %d, but the cluster has format %d"
            .formatted(disk, capacity.format(), clusterTable.format());
    if (recent().size() < MOST_REMEMBERED || refusals.containsKey(store)) {
      refusals.put(store, new Refusal(disk, why, context.loop().nanoTime()));
    }
    return Optional.of(why);
  }

  public boolean contains(StoreId store) {
    Refusal refusal = refusals.get(store);
    return refusal != null && isRecent(refusal);
  }

  public List<Refusal> recent() {
    refusals.values().removeIf(refusal -> !isRecent(refusal));
    return List.copyOf(refusals.values());
  }

  private boolean isRecent(Refusal refusal) {
    return context.loop().nanoTime() - refusal.atNanos() < REMEMBERED_FOR.toNanos();
  }
}
