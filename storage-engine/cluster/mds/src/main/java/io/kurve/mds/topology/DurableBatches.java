package io.kurve.mds.topology;

import io.kurve.core.id.ReplicaId;
import io.kurve.core.time.EventLoop;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Writes the periodic {@link DurableRecord}s of several disks in one transaction (ADR 229). The
 * gate commits one transaction at a time, so a transaction for each disk would delay all requests.
 */
final class DurableBatches {
  /** etcd keeps up to 20,000 transactions as history, so larger batches would fill its quota. */
  private static final int MAX_RECORDS = 10;

  /** Closes a batch earlier if its disks have unusually many replicas. */
  private static final int MAX_INDEXES = 500;

  private static final Duration MAX_DELAY = Duration.ofMillis(100);

  private final LeaderContext context;
  private final Function<ReplicaId, DurableRecord> currentRecord;
  private final Set<ReplicaId> waiting = new LinkedHashSet<>();
  private int waitingIndexes;
  private Optional<EventLoop.Timer> timer = Optional.empty();

  /**
   * @param currentRecord called inside the gate's decision, because a disk may restart or leave a
   *     copyset while its batch waits
   */
  DurableBatches(LeaderContext context, Function<ReplicaId, DurableRecord> currentRecord) {
    this.context = context;
    this.currentRecord = currentRecord;
  }

  /**
   * @param indexes how many durable indexes the disk has reported
   */
  void add(ReplicaId disk, int indexes) {
    waiting.add(disk);
    waitingIndexes += indexes;
    if (waiting.size() == MAX_RECORDS || waitingIndexes >= MAX_INDEXES) {
      write();
    } else if (timer.isEmpty()) {
      timer = Optional.of(context.loop().schedule(MAX_DELAY, this::write));
    }
  }

  private void write() {
    timer.ifPresent(EventLoop.Timer::cancel);
    timer = Optional.empty();
    List<ReplicaId> disks = List.copyOf(waiting);
    waiting.clear();
    waitingIndexes = 0;
    context.background(context.gate().write(() -> new Decision<>(puts(disks), () -> true)));
  }

  private List<Change> puts(List<ReplicaId> disks) {
    return disks.stream().map(currentRecord).<Change>map(Change.Put::new).toList();
  }
}
