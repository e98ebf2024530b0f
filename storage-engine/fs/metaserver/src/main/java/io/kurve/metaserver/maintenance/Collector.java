package io.kurve.metaserver.maintenance;

import io.kurve.core.time.EventLoop;
import io.kurve.fsprotocol.ManagedSlices;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.records.Table;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Deletes doomed slices, and then their records, so that a crash leaks nothing (F15). */
record Collector(
    Namespace namespace, ManagedSlices slices, Optional<Ownership> ownership, EventLoop loop) {
  private static final int PER_STEP = 32;

  CompletionStage<Boolean> step() {
    return namespace
        .transact(records ->
            records.scan(Table.DOOMED.key(), PER_STEP).stream()
                .map(row -> row.as(SliceId.parser()))
                .toList())
        .thenCompose(
            doomed -> doomed.isEmpty() ? CompletableFuture.completedStage(false) : delete(doomed));
  }

  private CompletionStage<Boolean> delete(List<SliceId> doomed) {
    return ownership
        .map(Ownership::confirm)
        .orElse(CompletableFuture.completedStage(true))
        .thenCompose(_ -> Chore.all(doomed.stream().map(slices::delete)))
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
