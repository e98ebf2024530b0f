package io.kurve.metaserver.namespace;

import com.google.protobuf.ByteString;
import io.kurve.metaserver.records.Inode;
import io.kurve.metaserver.records.Key;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.Table;
import io.kurve.metaserver.records.v1.SessionRecord;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * Deletes the inodes that have no link, once every session has seen the unlinking and does not have
 * them open (F18).
 */
record Orphans(Records records, Liveness liveness) {
  private static final int PER_STEP = 256;

  /** Returns the key at which the next transaction goes on; empty at the end. */
  Optional<Key> deleteFrom(Key from, Contents contents) {
    long seenByAll =
        records.sessions().stream().mapToLong(liveness::seenPosition).min().orElse(Long.MAX_VALUE);
    List<Records.Row> rows = records.scan(from, Table.ORPHANS.key(seenByAll).end(), PER_STEP);
    for (Records.Row row : rows) {
      long id = row.key().number(1);
      if (records.stepIsFull() || (!liveness.isOpen(id) && !delete(row.key(), id, contents))) {
        return Optional.of(row.key());
      }
    }
    return rows.size() < PER_STEP ? Optional.empty() : Optional.of(rows.getLast().key().next());
  }

  private boolean delete(Key orphan, long id, Contents contents) {
    Inode inode =
        records.inode(id).orElseThrow(() -> Records.damaged("orphan " + id + " has no inode"));
    records.transaction().useReserve();
    if (inode.attributes().getAllocated() > 0 && !contents.truncate(inode, 0)) {
      inode.record().clearLinkable();
      records.save(inode);
      return false;
    }
    for (Table table : List.of(Table.SYMLINKS, Table.XATTRS, Table.LOCKS)) {
      records.putSplit(table.key(id), ByteString.EMPTY);
    }
    records.delete(inode);
    records.delete(orphan);
    return true;
  }

  /** Whether the session may have an orphan open that no responsive session has open. */
  boolean areKeptBy(SessionRecord session) {
    Key firstUnseen = Table.ORPHANS.key(liveness.seenPosition(session)).end();
    return LongStream.concat(
            inodes(firstUnseen, Table.ORPHANS.key().end()),
            inodes(Table.ORPHANS.key(), firstUnseen)
                .filter(inode -> liveness.isOpen(inode, id -> id == session.getId())))
        .anyMatch(inode -> !liveness.isOpen(inode, liveness::isResponsive));
  }

  private LongStream inodes(Key from, Key to) {
    return records.scan(from, to, PER_STEP).stream().mapToLong(row -> row.key().number(1));
  }

  /** Whether the next renewals will probably free space. */
  boolean areAboutToGo() {
    return records.scan(Table.ORPHANS.key(), PER_STEP).stream()
            .anyMatch(row -> !liveness.wasOpenAfter(row.key().number(1), row.key().number(0)))
        && records.sessions().stream().allMatch(session -> liveness.isResponsive(session.getId()));
  }
}
