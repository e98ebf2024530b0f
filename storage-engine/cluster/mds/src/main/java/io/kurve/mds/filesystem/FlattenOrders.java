package io.kurve.mds.filesystem;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * Starts to flatten a file system with all that is listed under its name. Snapshots from before a
 * rollback belong to a replaced file system, which has ancestors of its own (ADR 199).
 */
record FlattenOrders(LeaderContext context, SnapshotCatalog catalog) {
  CompletionStage<Void> start(long id) {
    return Polling.decide(context, () -> next(catalog.table().currentNamed(id)))
        .thenCompose(last -> last ? CompletableFuture.allOf() : start(id));
  }

  /** One file system in each transaction. Answers whether it was the last. */
  private Decision<Boolean> next(FileSystemRecord current) {
    List<FileSystemRecord> family =
        current.ids().stream().flatMap(id -> catalog.table().byId(id).stream()).toList();
    Set<UUID> own = family.stream().map(one -> one.origin().uuid()).collect(Collectors.toSet());
    return family.stream()
        .filter(one -> one.phase() instanceof Phase.Retained && !one.descent().flattening())
        .filter(one -> catalog.table().snapshotsOf(one.id()).anyMatch(catalog::isListed))
        .filter(one ->
            one.descent().ancestors().stream().anyMatch(ancestor -> !own.contains(ancestor.uuid())))
        .findFirst()
        .map(this::startReplaced)
        .orElseGet(
            () -> new Decision<>(SnapshotSweep.flatten(current, catalog.blocks()), () -> true));
  }

  private Decision<Boolean> startReplaced(FileSystemRecord replaced) {
    // The assignment that has served its mounts must end first (rule F27).
    if (catalog.views().assignments().holder(replaced).isPresent()) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          "file system " + replaced.name() + " has just been rolled back",
          "try again");
    }
    return new Decision<>(
        List.of(new Change.Put(replaced.with(replaced.descent().withFlattening(true)))),
        () -> false);
  }
}
