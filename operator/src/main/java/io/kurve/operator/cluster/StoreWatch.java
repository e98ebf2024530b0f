package io.kurve.operator.cluster;

import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.DiskAgent.FoundStore;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds out whether another installation still runs on a cluster's disks, as it can on a SAN (rule
 * 59). A restart of the operator only makes the watch begin again.
 */
final class StoreWatch {
  /** A chunkserver marks its store every five seconds. */
  static final Duration LENGTH = Duration.ofSeconds(30);

  static final String WATCHING =
      "the disks are being watched for 30 s, in case the earlier cluster still runs";
  static final String IN_USE =
      "a chunkserver of the earlier cluster is still writing to its disk, and must be stopped first";

  enum Verdict {
    WATCHING,
    IN_USE,
    IDLE
  }

  private record FirstSight(long sequence, Instant time) {}

  private final Map<StoreId, FirstSight> seen = new HashMap<>();

  Verdict observe(List<FoundStore> stores, Instant now) {
    Verdict verdict = Verdict.IDLE;
    for (FoundStore store : stores) {
      FirstSight first =
          seen.computeIfAbsent(store.id(), _ -> new FirstSight(store.sequence(), now));
      if (first.sequence() != store.sequence()) {
        return Verdict.IN_USE;
      }
      if (now.isBefore(first.time().plus(LENGTH))) {
        verdict = Verdict.WATCHING;
      }
    }
    return verdict;
  }

  void reset() {
    seen.clear();
  }
}
