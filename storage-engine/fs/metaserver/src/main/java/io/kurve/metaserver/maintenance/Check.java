package io.kurve.metaserver.maintenance;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.time.EventLoop;
import io.kurve.fsprotocol.SliceStore;
import io.kurve.fsprotocol.v1.CheckReport;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.metaserver.maintenance.Findings.Subject;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.records.Inode;
import io.kurve.metaserver.records.Key;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.Records.Row;
import io.kurve.metaserver.records.Table;
import io.kurve.metaserver.records.v1.EntryRecord;
import io.kurve.metaserver.records.v1.InodeRecord;
import io.kurve.metaserver.records.v1.SliceRecord;
import io.kurve.metaserver.records.v1.XattrsRecord;
import io.kurve.metaserver.store.UnreadablePage;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * One check of a file system that is in use, in short transactions. A transaction may be run again,
 * so the fields change only once it is applied. A transaction that meets damage is repeated row by
 * row, so that the check names the affected files and continues behind the damage.
 */
final class Check {
  enum Scope {
    /** The records, and whether each slice is stored. */
    METADATA,
    /** Also the checksums of all slices. */
    DATA
  }

  private static final int PER_STEP = 64;

  /** The slices of a step are read at once, each through a buffer of 1 MiB. */
  private static final int VERIFIED_PER_STEP = 16;

  /** How many rows of each inode are counted in the step that finds the inode. */
  private static final int FIRST_ROWS = 8;

  private static final Comparator<ByteString> KEY_ORDER =
      ByteString.unsignedLexicographicalComparator();

  private final Namespace namespace;
  private final StoredSlices slices;
  private final EventLoop loop;
  private final Findings findings;
  private final Deque<Supplier<CompletionStage<?>>> steps = new ArrayDeque<>();
  private final CheckReport.Builder report = CheckReport.newBuilder();
  private final CompletableFuture<CheckReport> result = new CompletableFuture<>();

  /** The totals cover the inodes up to this number. */
  private long countedUpTo;

  private long usedBytes;
  private boolean hasSkippedRows;

  private Check(Namespace namespace, StoredSlices slices, EventLoop loop) {
    this.namespace = namespace;
    this.slices = slices;
    this.loop = loop;
    this.findings = new Findings(namespace);
  }

  static Check start(Namespace namespace, SliceStore slices, EventLoop loop, Scope scope) {
    Check check = new Check(namespace, new StoredSlices(slices, scope), loop);
    check.walk(Table.SLICES, Check::userOfSlice, check::slice);
    check.walk(
        Table.BLOCKS,
        Check::inodeInKey,
        (rules, row) -> Rules.blockAt(rules.records(), row).ifPresent(rules::block));
    check.walk(Table.ORPHANS, row -> Subject.of(row.key().number(1)), Rules::orphan);
    check.walk(Table.LINKS, Check::inodeInKey, Rules::link);
    check.walk(
        Table.COOKIES,
        row -> Subject.entry(row.key().number(0), row.as(EntryRecord.parser()).getName()),
        Rules::cookie);
    check.walk(
        Table.ENTRIES,
        row -> Subject.entry(row.key().number(0), row.key().content().substring(1 + Long.BYTES)),
        Rules::entry);
    check.walk(Table.INODES, Check::inodeInKey, check::inode);
    check.proceed();
    return check;
  }

  static boolean isDamage(Throwable failure) {
    return Namespace.hasCode(failure, ErrorCode.BAD_STORE)
        || Namespace.hasCode(failure, ErrorCode.DATA_LOST);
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
      result.complete(findings.addTo(report));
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
  private void push(Consumer<Records> step, Consumer<Throwable> afterDamage) {
    steps.push(() ->
        namespace
            .transact(records -> {
              step.accept(records);
              return true;
            })
            .exceptionallyComposeAsync(
                failure -> {
                  if (!isDamage(failure)) {
                    return CompletableFuture.failedStage(failure);
                  }
                  afterDamage.accept(failure);
                  return CompletableFuture.completedStage(true);
                },
                loop));
  }

  private void pushAbout(Subject subject, Consumer<Rules> step) {
    push(
        records -> step.accept(rules(records, subject)),
        failure -> noteUnreadable(subject, failure));
  }

  private Rules rules(Records records, Subject subject) {
    return new Rules(
        records, problem -> records.transaction().whenApplied(() -> note(subject, problem)));
  }

  private static void whenApplied(Rules rules, Runnable effect) {
    rules.records().transaction().whenApplied(effect);
  }

  private void note(Subject subject, String problem) {
    steps.push(() -> findings.add(subject, problem));
  }

  private void noteUnreadable(Subject subject, Throwable failure) {
    note(subject, Namespace.explained(failure).text());
  }

  private void walk(Table table, Function<Row, Subject> subjects, BiConsumer<Rules, Row> rule) {
    new Walk(table, subjects, rule).continueAt(table.key());
  }

  /** Applies a rule to each row of a table. */
  private final class Walk {
    private final Table table;
    private final Function<Row, Subject> subjects;
    private final BiConsumer<Rules, Row> rule;

    /** How many more rows get a transaction of their own. */
    private int singleRows;

    /** What the last attempt of a transaction has reached. */
    private Optional<Key> lastKey = Optional.empty();

    private Subject lastSubject = Subject.FILE_SYSTEM;

    Walk(Table table, Function<Row, Subject> subjects, BiConsumer<Rules, Row> rule) {
      this.table = table;
      this.subjects = subjects;
      this.rule = rule;
    }

    void continueAt(Key from) {
      lastKey = Optional.empty();
      boolean verifies = table == Table.SLICES && slices.scope() == Scope.DATA;
      int rowsPerStep = verifies ? VERIFIED_PER_STEP : PER_STEP;
      if (singleRows > 0) {
        singleRows--;
        push(records -> step(records, from, 1), failure -> skip(from, failure));
      } else {
        push(
            records -> step(records, from, rowsPerStep),
            _ -> {
              singleRows = rowsPerStep;
              continueAt(from);
            });
      }
    }

    private void step(Records records, Key from, int limit) {
      lastKey = Optional.empty();
      lastSubject = Subject.FILE_SYSTEM;
      List<Row> rows = records.scan(from, table.key().end(), limit);
      if (!rows.isEmpty()) {
        records.transaction().whenApplied(() -> continueAt(rows.getLast().key().next()));
      } else if (table == Table.INODES && !hasSkippedRows) {
        totals(rules(records, Subject.FILE_SYSTEM));
      }
      for (Row row : rows) {
        lastKey = Optional.of(row.key());
        lastSubject = subjects.apply(row);
        rule.accept(rules(records, lastSubject), row);
      }
    }

    /** Continues behind the row whose rule has failed, or behind the page that hides the row. */
    private void skip(Key from, Throwable failure) {
      hasSkippedRows = true;
      if (lastKey.isPresent()) {
        continueAt(lastKey.get().next());
        noteUnreadable(lastSubject, failure);
        return;
      }
      if (Namespace.explained(failure).getCause() instanceof UnreadablePage page) {
        page.end()
            .map(end -> new Key(ByteString.copyFrom(end)))
            .filter(end -> end.content().startsWith(table.key().content()))
            // The damage may lie before the table, in the header.
            .filter(end -> KEY_ORDER.compare(end.content(), from.content()) > 0)
            .ifPresent(this::continueAt);
      }
      note(
          Subject.FILE_SYSTEM,
          "some records of %s were not checked: %s"
              .formatted(
                  table.name().toLowerCase(Locale.ROOT), Namespace.explained(failure).text()));
    }
  }

  private static Subject inodeInKey(Row row) {
    return Subject.of(row.key().number(0));
  }

  private static Subject userOfSlice(Row row) {
    return Subject.of(row.as(SliceRecord.parser()).getInode());
  }

  private void inode(Rules rules, Row row) {
    Inode inode = Inode.stored(row.as(InodeRecord.parser()));
    rules.inode(inode);
    // No other step reads these, and damage to them must name the file.
    if (inode.record().getXattrBytes() > 0) {
      var _ = rules.records().split(Table.XATTRS.key(inode.id()), XattrsRecord.parser());
    }
    if (inode.type() == Inode.SYMLINK) {
      var _ = rules.records().split(Table.SYMLINKS.key(inode.id()));
    }
    Tally.of(inode).forEach(tally -> advance(inodeInKey(row), tally, rules, FIRST_ROWS));
    whenApplied(
        rules,
        () -> {
          countedUpTo = inode.id();
          count(inode.charge(), 1);
        });
  }

  private void advance(Subject subject, Tally tally, Rules rules, int limit) {
    tally
        .advance(rules, limit)
        .ifPresent(rest ->
            whenApplied(
                rules, () -> pushAbout(subject, next -> advance(subject, rest, next, PER_STEP))));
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

  private void slice(Rules rules, Row row) {
    rules.slice(row).ifPresent(slice -> whenApplied(rules, () -> inspect(slice, row)));
  }

  private void inspect(Slice slice, Row row) {
    report.setSlices(report.getSlices() + 1);
    // Begun at once, so that the reads of one step overlap.
    CompletionStage<Optional<String>> verdict = slices.inspect(slice);
    steps.push(
        () -> verdict.thenAcceptAsync(found -> found.ifPresent(how -> blame(row, how)), loop));
  }

  /** The slice may have been collected since its record was read. */
  private void blame(Row slice, String how) {
    pushAbout(
        userOfSlice(slice),
        later ->
            later.require(
                !later.records().has(slice.key()),
                "slice %d %s".formatted(slice.key().number(0), how)));
  }
}
