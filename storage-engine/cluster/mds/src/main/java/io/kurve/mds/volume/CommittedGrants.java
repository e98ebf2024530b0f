package io.kurve.mds.volume;

import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.VolumeId;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The revision of each volume's grant that each generation of a copyset has committed last. A large
 * cluster has tens of millions of such pairs, so a pair takes one bit.
 */
final class CommittedGrants {
  private final Map<CopysetKey, Integer> numbers = new HashMap<>();

  /** For each volume and revision, the numbers of the copysets. */
  private final Map<VolumeId, NavigableMap<Long, BitSet>> volumes = new HashMap<>();

  void put(VolumeId volume, CopysetKey copyset, long revision) {
    int number = numbers.computeIfAbsent(copyset, _ -> numbers.size());
    NavigableMap<Long, BitSet> revisions = volumes.computeIfAbsent(volume, _ -> new TreeMap<>());
    revisions.values().forEach(copysets -> copysets.clear(number));
    revisions.computeIfAbsent(revision, _ -> new BitSet()).set(number);
    revisions.values().removeIf(BitSet::isEmpty);
  }

  /** Whether the copyset has committed this revision or a later one. */
  boolean has(VolumeId volume, CopysetKey copyset, long revision) {
    Integer number = numbers.get(copyset);
    NavigableMap<Long, BitSet> revisions = volumes.get(volume);
    return number != null
        && revisions != null
        && revisions.tailMap(revision).values().stream().anyMatch(copysets -> copysets.get(number));
  }

  void forget(VolumeId volume) {
    volumes.remove(volume);
  }
}
