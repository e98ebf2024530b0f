package io.kurve.mds.repair;

import io.kurve.core.id.ReplicaId;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.topology.TopologyTable;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Decides which copysets move first, and keeps a disk from sending too many replicas at once. A
 * copyset's leader sends the new replica. An instance serves one plan.
 */
final class MoveQueue {
  /** With two, the disk has work while one transfer waits for its target. */
  private static final int MOVES_PER_SOURCE = 2;

  private final TopologyTable topology;
  private final FailureDetector detector;
  private final Map<ReplicaId, Integer> sending = new HashMap<>();

  MoveQueue(TopologyTable topology, FailureDetector detector, Collection<MoveRecord> running) {
    this.topology = topology;
    this.detector = detector;
    running.stream()
        .flatMap(move -> Optional.ofNullable(topology.copysets().get(move.copyset())).stream())
        .flatMap(copyset -> detector.leader(copyset).stream())
        .forEach(source -> sending.merge(source, 1, Integer::sum));
  }

  /** All copysets, beginning with those that have the fewest working replicas. */
  List<CopysetRecord> byUrgency() {
    return topology.copysets().values().stream()
        .collect(Collectors.groupingBy(this::workingReplicas, TreeMap::new, Collectors.toList()))
        .values()
        .stream()
        .flatMap(List::stream)
        .toList();
  }

  private long workingReplicas(CopysetRecord copyset) {
    return copyset.membership().voters().stream()
        .filter(member -> detector.serves(member, copyset.copyset().id()))
        .count();
  }

  /**
   * Counts a new move of the copyset, unless its source is busy. A copyset without a leader is
   * admitted: its move waits for the election.
   */
  boolean admit(CopysetRecord copyset) {
    return detector
        .leader(copyset)
        .filter(source -> sending.merge(source, 1, Integer::sum) > MOVES_PER_SOURCE)
        .isEmpty();
  }
}
