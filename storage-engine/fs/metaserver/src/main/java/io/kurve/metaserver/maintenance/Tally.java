package io.kurve.metaserver.maintenance;

import io.kurve.fsprotocol.FileLimits;
import io.kurve.metaserver.records.Block;
import io.kurve.metaserver.records.Inode;
import io.kurve.metaserver.records.Key;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.Table;
import io.kurve.metaserver.records.v1.EntryRecord;
import io.kurve.metaserver.records.v1.InodeRecord;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Recounts a number that an inode stores, over as many transactions as it takes. It is given up if
 * the inode changes in between.
 */
record Tally(InodeRecord counted, Subject subject, Key from, long sum) {
  enum Subject {
    NAMES(Table.LINKS, "names"),
    SUBDIRECTORIES(Table.COOKIES, "subdirectories"),
    ALLOCATED(Table.BLOCKS, "allocated bytes");

    private final Table table;
    private final String unit;

    Subject(Table table, String unit) {
      this.table = table;
      this.unit = unit;
    }
  }

  static List<Tally> of(Inode inode) {
    return Stream.of(
            Subject.NAMES, inode.isDirectory() ? Subject.SUBDIRECTORIES : Subject.ALLOCATED)
        .map(one -> new Tally(inode.record().build(), one, one.table.key(inode.id()), 0))
        .toList();
  }

  /** Returns what is left to count. */
  Optional<Tally> advance(Rules rules, int limit) {
    Records records = rules.records();
    Inode inode = Inode.stored(counted);
    if (!records
        .get(Table.INODES.key(inode.id()), InodeRecord.parser())
        .equals(Optional.of(counted))) {
      return Optional.empty();
    }
    List<Records.Row> rows = records.scan(from, subject.table.key(inode.id()).end(), limit);
    long total = sum + rows.stream().mapToLong(row -> weight(records, row)).sum();
    if (rows.size() == limit) {
      return Optional.of(new Tally(counted, subject, rows.getLast().key().next(), total));
    }
    rules.require(
        total == expected(inode),
        "inode %d has %d %s, but records %d"
            .formatted(inode.id(), total, subject.unit, expected(inode)));
    return Optional.empty();
  }

  private long weight(Records records, Records.Row row) {
    return switch (subject) {
      case NAMES -> 1;
      case SUBDIRECTORIES ->
          records
                  .inode(row.as(EntryRecord.parser()).getInode())
                  .filter(Inode::isDirectory)
                  .isPresent()
              ? 1
              : 0;
      case ALLOCATED -> Rules.blockAt(records, row).map(Block::allocated).orElse(0L);
    };
  }

  private long expected(Inode inode) {
    int links = inode.attributes().getLinks();
    return switch (subject) {
      case NAMES -> {
        if (inode.id() == FileLimits.ROOT_INODE) {
          yield 0;
        }
        yield inode.isDirectory() ? Math.min(links, 1) : links;
      }
      case SUBDIRECTORIES -> inode.isOrphan() ? 0 : links - 2;
      case ALLOCATED -> inode.attributes().getAllocated();
    };
  }
}
