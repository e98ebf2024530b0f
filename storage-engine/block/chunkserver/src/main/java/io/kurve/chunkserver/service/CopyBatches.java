package io.kurve.chunkserver.service;

import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs one batch of copies at a time, for a disk's copysets in turn. For one thread. */
final class CopyBatches {
  private static final Logger log = LoggerFactory.getLogger(CopyBatches.class);

  private final AtomicBoolean running = new AtomicBoolean();
  private int turn;

  /** Does nothing while a batch is running. */
  void startNext(
      Collection<CopysetReplica> replicas,
      Predicate<LeaderCopies> isDue,
      Function<LeaderCopies, CompletionStage<Void>> batch) {
    if (running.get()) {
      return;
    }
    List<LeaderCopies> due = replicas.stream().map(CopysetReplica::copies).filter(isDue).toList();
    if (due.isEmpty()) {
      return;
    }
    turn = (turn + 1) % due.size();
    running.set(true);
    var _ =
        batch
            .apply(due.get(turn))
            .whenComplete((_, failure) -> {
              running.set(false);
              if (failure != null) {
                log.debug("a batch of copies is left for later: {}", failure.getMessage());
              }
            });
  }
}
