package io.kurve.metaserver.maintenance;

import io.kurve.core.time.EventLoop;
import io.kurve.fsprotocol.ManagedSlices;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.records.Blocks;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.SliceIds;
import io.kurve.metaserver.records.Table;
import io.kurve.metaserver.records.v1.SweepRecord;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Dooms the stored slices that were never committed and no longer can be (F15). A slice whose id
 * this file system did not give out stays. A new metaserver continues the sweep.
 */
record Sweeper(
    Namespace namespace,
    ManagedSlices slices,
    EventLoop loop,
    Predicate<SliceId> compactionIsWriting,
    BooleanSupplier spaceIsShort) {
  private static final int PER_STEP = 512;
  private static final Duration INTERVAL = Duration.ofDays(1);
  private static final Duration INTERVAL_WHEN_SHORT = Duration.ofMinutes(10);

  CompletionStage<Boolean> step() {
    return namespace
        .transact(this::beginIfDue)
        .thenCompose(sweep ->
            sweep.getRunning() ? nextPage(sweep) : CompletableFuture.completedStage(false));
  }

  private SweepRecord beginIfDue(Records records) {
    SweepRecord last =
        records
            .get(Table.SWEEP.key(), SweepRecord.parser())
            .orElse(SweepRecord.getDefaultInstance());
    long now = records.now().getEpochSecond();
    Duration interval = spaceIsShort.getAsBoolean() ? INTERVAL_WHEN_SHORT : INTERVAL;
    boolean due =
        records.header().getSweepWanted()
            || Math.abs(now - last.getBeganAtSeconds()) >= interval.toSeconds();
    if (last.getRunning() || !due) {
      return last;
    }
    SweepRecord begun = SweepRecord.newBuilder().setBeganAtSeconds(now).setRunning(true).build();
    records.transaction().useReserve();
    records.header().setSweepWanted(false);
    records.put(Table.SWEEP.key(), begun);
    return begun;
  }

  private CompletionStage<Boolean> nextPage(SweepRecord sweep) {
    return slices
        .list(sweep.hasAfter() ? Optional.of(sweep.getAfter()) : Optional.empty(), PER_STEP)
        .thenComposeAsync(
            page ->
                namespace.transact(records -> {
                  records.transaction().useReserve();
                  page.stream()
                      .filter(id -> isAbandoned(records, id))
                      .forEach(new Blocks(records)::doom);
                  SweepRecord.Builder next =
                      page.isEmpty()
                          ? sweep.toBuilder().setRunning(false).clearAfter()
                          : sweep.toBuilder().setAfter(page.getLast());
                  records.put(Table.SWEEP.key(), next.build());
                  return !page.isEmpty();
                }),
            loop);
  }

  private boolean isAbandoned(Records records, SliceId slice) {
    Optional<Long> holder = SliceIds.holder(records, slice);
    if (holder.isEmpty() || SliceIds.isRecorded(records, slice)) {
      return false;
    }
    return holder.get() == SliceIds.COMPACTION
        ? !compactionIsWriting.test(slice)
        : records
            .session(holder.get())
            .map(one -> slice.getId() < one.getSettledBelow())
            .orElse(true);
  }
}
