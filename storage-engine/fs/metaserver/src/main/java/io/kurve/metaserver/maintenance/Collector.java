package io.kurve.metaserver.maintenance;

import io.kurve.core.time.EventLoop;
import io.kurve.fsprotocol.ManagedSlices;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.records.DeadSlices;
import io.kurve.metaserver.records.Pins;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.Table;
import io.kurve.metaserver.records.v1.DeadSlice;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Deletes doomed slices, and then their records, so that a crash leaks nothing (F15). Those that a
 * pin needs are held instead (F25).
 */
record Collector(
    Namespace namespace, ManagedSlices slices, Optional<Ownership> ownership, EventLoop loop) {
  private static final int PER_STEP = 32;

  private record Batch(int judged, List<SliceId> unpinned) {}

  CompletionStage<Boolean> step() {
    return namespace
        .transact(Collector::judge)
        .thenCompose(batch ->
            batch.unpinned().isEmpty()
                ? CompletableFuture.completedStage(batch.judged() > 0)
                : delete(batch.unpinned()));
  }

  private static Batch judge(Records records) {
    List<DeadSlice> doomed =
        records.scan(Table.DOOMED.key(), PER_STEP).stream()
            .map(row -> row.as(DeadSlice.parser()))
            .toList();
    return new Batch(
        doomed.size(), new Pins(records).holdNeeded(doomed).stream().map(DeadSlices::id).toList());
  }

  private CompletionStage<Boolean> delete(List<SliceId> doomed) {
    return ownership
        .map(Ownership::confirm)
        .orElse(CompletableFuture.completedStage(true))
        .thenCompose(_ -> RepeatingTask.all(doomed.stream().map(slices::delete)))
        .thenComposeAsync(
            _ ->
                namespace.transact(records -> {
                  records.transaction().useReserve();
                  doomed.forEach(slice -> records.delete(Table.DOOMED.key(slice.getId())));
                  return true;
                }),
            loop);
  }
}
