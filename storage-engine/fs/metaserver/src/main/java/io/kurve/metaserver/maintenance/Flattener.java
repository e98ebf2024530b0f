package io.kurve.metaserver.maintenance;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.time.EventLoop;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.SliceStore;
import io.kurve.metaserver.memory.TaskLimit;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.records.Blocks;
import io.kurve.metaserver.records.DeadSlices;
import io.kurve.metaserver.records.Lineage;
import io.kurve.metaserver.records.Pins;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.Table;
import io.kurve.metaserver.records.v1.DeadSlice;
import io.kurve.metaserver.records.v1.LineageRecord;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the inherited objects that a file or a pin needs into the clone's prefix, and then forgets
 * the ancestors (F26). It walks the live, doomed and held slices together by id, so a slice that
 * moves between those tables is not missed. A new metaserver continues the walk.
 */
record Flattener(Namespace namespace, SliceStore slices, TaskLimit copies, EventLoop loop) {
  private static final Logger LOG = LoggerFactory.getLogger(Flattener.class);
  private static final int PER_STEP = 32;
  private static final int MAX_STEP_BYTES = 4 * FileLimits.BLOCK_BYTES;

  /** The needed slices from the walk's place up to an id. */
  private record Batch(List<DeadSlice> needed, long below) {}

  /** Ends with false once the file system has no ancestors. */
  CompletionStage<Boolean> step() {
    return namespace
        .transact(records -> new Lineage(records).get())
        .thenCompose(lineage ->
            lineage.getAncestorsCount() == 0
                ? CompletableFuture.completedStage(false)
                : copyNext(lineage));
  }

  private CompletionStage<Boolean> copyNext(LineageRecord lineage) {
    long end = lineage.getAncestorsList().getLast().getIdsBelow();
    return namespace
        .transact(records -> batch(records, lineage.getCopiedBelow(), end))
        .thenCompose(batch ->
            copyAll(batch.needed())
                .thenComposeAsync(
                    _ -> namespace.transact(records -> advance(records, batch.below(), end)),
                    loop));
  }

  /** A batch is on the heap while it is copied, and many clones may be flattened at once. */
  private CompletionStage<?> copyAll(List<DeadSlice> needed) {
    return copies.run(
        needed.stream().mapToLong(DeadSlice::getLength).sum(),
        () -> RepeatingTask.all(needed.stream().map(this::copy)),
        () -> LOG.warn("A step of flattening has stalled, so another copy begins beside it"));
  }

  private static Batch batch(Records records, long from, long end) {
    long below = end;
    for (Table table : List.of(Table.SLICES, Table.DOOMED, Table.HELD)) {
      List<Records.Row> rows = records.scan(table.key(from), table.key(below), PER_STEP + 1);
      below = rows.size() > PER_STEP ? rows.getLast().key().number(0) : below;
    }
    List<DeadSlice> needed = needed(records, from, below);
    long bytes = 0;
    for (int count = 0; count < needed.size(); count++) {
      bytes += needed.get(count).getLength();
      if (bytes > MAX_STEP_BYTES) {
        return new Batch(needed.subList(0, count), needed.get(count).getId());
      }
    }
    return new Batch(needed, below);
  }

  private static List<DeadSlice> needed(Records records, long from, long below) {
    List<DeadSlice> dead =
        Stream.of(Table.DOOMED, Table.HELD)
            .flatMap(table -> records.scan(table.key(from), table.key(below), PER_STEP).stream())
            .map(row -> row.as(DeadSlice.parser()))
            .toList();
    Stream<DeadSlice> live =
        records.scan(Table.SLICES.key(from), Table.SLICES.key(below), PER_STEP).stream()
            .map(new Blocks(records)::storedSlice)
            .map(slice -> DeadSlices.of(slice).build());
    return Stream.concat(live, new Pins(records).needed(dead).stream())
        .sorted(Comparator.comparingLong(DeadSlice::getId))
        .toList();
  }

  private CompletionStage<Void> copy(DeadSlice slice) {
    return slices
        .get(DeadSlices.id(slice), 0, slice.getLength())
        .thenCompose(content -> slices.put(DeadSlices.id(slice), verified(slice, content)));
  }

  private static ByteBuffer verified(DeadSlice slice, ByteBuffer content) {
    if (content.remaining() != slice.getLength()
        || DeadSlices.digest(content) != slice.getDigest()) {
      throw new KurveException(
          ErrorCode.DATA_LOST,
          "the object of inherited slice " + slice.getId() + " is damaged",
          "restore the object, or delete the file (see `kurve fs check`) and its snapshots");
    }
    return content;
  }

  private static boolean advance(Records records, long below, long end) {
    Lineage lineage = new Lineage(records);
    LineageRecord.Builder next = lineage.get().toBuilder().setCopiedBelow(below);
    if (below == end) {
      next.clearAncestors().clearCopiedBelow();
      // A slice may have been collected before its copy arrived.
      records.header().setSweepWanted(true);
    }
    lineage.save(next);
    return true;
  }
}
