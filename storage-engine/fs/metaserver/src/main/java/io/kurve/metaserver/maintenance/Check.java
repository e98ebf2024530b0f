package io.kurve.metaserver.maintenance;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.time.EventLoop;
import io.kurve.fsprotocol.SliceStore;
import io.kurve.fsprotocol.v1.CheckReport;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.records.Inode;
import io.kurve.metaserver.records.Key;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.Table;
import io.kurve.metaserver.records.v1.InodeRecord;
import io.kurve.metaserver.records.v1.SliceRecord;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * One check of a file system that is in use, in short transactions. A transaction may be run again,
 * so the fields change only once it is applied.
 */
final class Check {
  private static final int PER_STEP = 64;

  /** How many rows of each inode are counted in the step that finds the inode. */
  private static final int FIRST_ROWS = 8;

  private static final int LISTED_PROBLEMS = 100;

  private final Namespace namespace;
  private final SliceStore slices;
  private final EventLoop loop;
  private final Deque<Supplier<CompletionStage<?>>> steps = new ArrayDeque<>();
  private final CheckReport.Builder report = CheckReport.newBuilder();
  private final CompletableFuture<CheckReport> result = new CompletableFuture<>();

  /** The totals cover the inodes up to this number. */
  private long countedUpTo;

  private long usedBytes;

  private Check(Namespace namespace, SliceStore slices, EventLoop loop) {
    this.namespace = namespace;
    this.slices = slices;
    this.loop = loop;
  }

  static Check start(Namespace namespace, SliceStore slices, EventLoop loop) {
    Check check = new Check(namespace, slices, loop);
    check.walk(Table.SLICES, check::slice);
    check.walk(
        Table.BLOCKS, (rules, row) -> Rules.blockAt(rules.records(), row).ifPresent(rules::block));
    check.walk(Table.ORPHANS, Rules::orphan);
    check.walk(Table.LINKS, Rules::link);
    check.walk(Table.COOKIES, Rules::cookie);
    check.walk(Table.ENTRIES, Rules::entry);
    check.push(check::inodes);
    check.proceed();
    return check;
  }

  CompletableFuture<CheckReport> result() {
    return result;
  }

  /** Keeps the totals right when an inode changes that has been counted. */
  void changed(long inode, long bytes, int inodes) {
    if (inode <= countedUpTo) {
      count(bytes, inodes);
    }
  }

  private void count(long bytes, int inodes) {
    usedBytes += bytes;
    report.setInodes(report.getInodes() + inodes);
  }

  private void proceed() {
    if (steps.isEmpty()) {
      result.complete(report.build());
      return;
    }
    var _ =
        steps
            .pop()
            .get()
            .whenCompleteAsync(
                (_, failure) -> {
                  if (failure == null) {
                    proceed();
                  } else {
                    result.completeExceptionally(Namespace.explained(failure));
                  }
                },
                loop);
  }

  /** Makes this transaction the next step. */
  private void push(Consumer<Rules> step) {
    steps.push(() ->
        namespace.transact(records -> {
          step.accept(
              new Rules(
                  records, problem -> records.transaction().whenApplied(() -> note(problem))));
          return true;
        }));
  }

  private static void whenApplied(Rules rules, Runnable effect) {
    rules.records().transaction().whenApplied(effect);
  }

  private void note(String problem) {
    report.setProblemCount(report.getProblemCount() + 1);
    if (report.getProblemsCount() < LISTED_PROBLEMS) {
      report.addProblems(problem);
    }
  }

  private void walk(Table table, BiConsumer<Rules, Records.Row> rule) {
    walk(table.key(), table.key().end(), rule);
  }

  private void walk(Key from, Key to, BiConsumer<Rules, Records.Row> rule) {
    push(rules -> {
      List<Records.Row> rows = rules.records().scan(from, to, PER_STEP);
      if (rows.size() == PER_STEP) {
        whenApplied(rules, () -> walk(rows.getLast().key().next(), to, rule));
      }
      rows.forEach(row -> rule.accept(rules, row));
    });
  }

  private void inodes(Rules rules) {
    Records records = rules.records();
    List<Records.Row> rows =
        records.scan(Table.INODES.key(countedUpTo + 1), Table.INODES.key().end(), PER_STEP);
    if (rows.isEmpty()) {
      totals(rules);
      return;
    }
    whenApplied(
        rules,
        () -> {
          countedUpTo = rows.getLast().key().number(0);
          push(this::inodes);
        });
    for (Records.Row row : rows) {
      Inode inode = Inode.stored(row.as(InodeRecord.parser()));
      rules.inode(inode);
      Tally.of(inode).forEach(tally -> advance(tally, rules, FIRST_ROWS));
      whenApplied(rules, () -> count(inode.charge(), 1));
    }
  }

  private void advance(Tally tally, Rules rules, int limit) {
    tally
        .advance(rules, limit)
        .ifPresent(rest -> whenApplied(rules, () -> push(next -> advance(rest, next, PER_STEP))));
  }

  private void totals(Rules rules) {
    long recordedBytes = rules.records().header().getUsedBytes();
    long recordedInodes = rules.records().header().getInodes();
    rules.require(
        recordedBytes == usedBytes && recordedInodes == report.getInodes(),
        "%d inodes use %d bytes, but the totals are %d inodes and %d bytes"
            .formatted(report.getInodes(), usedBytes, recordedInodes, recordedBytes));
    rules.credit();
  }

  private void slice(Rules rules, Records.Row row) {
    long inode = row.as(SliceRecord.parser()).getInode();
    rules
        .slice(row)
        .ifPresent(slice ->
            whenApplied(
                rules,
                () -> {
                  report.setSlices(report.getSlices() + 1);
                  // Begun at once, so that the reads of one step overlap.
                  CompletionStage<Boolean> stored = isStored(slice);
                  steps.push(() ->
                      stored.thenAcceptAsync(
                          present -> {
                            if (!present) {
                              // The slice may have been collected since its record was read.
                              push(later ->
                                  later.require(
                                      !later.records().has(row.key()),
                                      "slice %d of inode %d is missing or too short"
                                          .formatted(slice.getId().getId(), inode)));
                            }
                          },
                          loop));
                }));
  }

  private CompletionStage<Boolean> isStored(Slice slice) {
    return slices
        .get(slice.getId(), slice.getLength() - 1, 1)
        .thenApply(ByteBuffer::hasRemaining)
        .exceptionallyCompose(failure ->
            Namespace.hasCode(failure, ErrorCode.NOT_FOUND)
                    || Namespace.hasCode(failure, ErrorCode.DATA_LOST)
                ? CompletableFuture.completedStage(false)
                : CompletableFuture.failedStage(failure));
  }
}
