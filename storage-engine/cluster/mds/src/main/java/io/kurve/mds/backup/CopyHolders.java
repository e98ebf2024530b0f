package io.kurve.mds.backup;

import io.kurve.mds.topology.ChunkserverRecord;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;

/** Chooses the disks that keep a copy of the metadata. The same disks give the same choice. */
final class CopyHolders {
  private static final int MAX_HOLDERS = 5;

  private CopyHolders() {}

  /**
   * Spreads the copies over servers and zones. Larger disks come first, because they hold a larger
   * copy.
   */
  static List<ChunkserverRecord> choose(List<ChunkserverRecord> candidates) {
    List<ChunkserverRecord> left = new ArrayList<>(candidates);
    List<ChunkserverRecord> chosen = new ArrayList<>();
    Comparator<ChunkserverRecord> preference =
        leastUsed(chosen, ChunkserverRecord::failureDomain)
            .thenComparing(leastUsed(chosen, ChunkserverRecord::zone))
            .thenComparingInt(disk -> -disk.slots())
            .thenComparing(ChunkserverRecord::id);
    while (chosen.size() < MAX_HOLDERS && !left.isEmpty()) {
      ChunkserverRecord next = Collections.min(left, preference);
      left.remove(next);
      chosen.add(next);
    }
    return chosen;
  }

  private static Comparator<ChunkserverRecord> leastUsed(
      List<ChunkserverRecord> chosen, Function<ChunkserverRecord, Object> domain) {
    return Comparator.comparingLong(
        disk -> chosen.stream().map(domain).filter(domain.apply(disk)::equals).count());
  }
}
