package io.kurve.metaserver.records;

import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.fsprotocol.v1.SliceIdRange;
import io.kurve.metaserver.records.v1.IdRangeRecord;
import java.util.Optional;

/** The allocator of slice ids. A range is stored before it is used, and never given again (F8). */
public final class SliceIds {
  /** The holder of the ranges that compaction uses. No session has this id. */
  public static final long COMPACTION = 0;

  private static final int RANGE_IDS = 4096;

  private SliceIds() {}

  public static SliceIdRange allocate(Records records, long holder, long token) {
    long range = records.header().getLastIdRange() + 1;
    records.header().setLastIdRange(range);
    records.put(
        Table.ID_RANGES.key(range),
        IdRangeRecord.newBuilder().setSession(holder).setToken(token).build());
    return SliceIdRange.newBuilder()
        .setFirst(range * RANGE_IDS)
        .setCount(RANGE_IDS)
        .setToken(token)
        .build();
  }

  /** The first id that has not been given out. */
  public static long end(Records records) {
    return (records.header().getLastIdRange() + 1) * RANGE_IDS;
  }

  /** The session that got the id; empty if this file system never gave it out with that token. */
  public static Optional<Long> holder(Records records, SliceId slice) {
    return records
        .get(Table.ID_RANGES.key(slice.getId() / RANGE_IDS), IdRangeRecord.parser())
        .filter(range -> range.getToken() == slice.getToken())
        .map(IdRangeRecord::getSession);
  }

  /** Whether the slice is committed, held or waiting for collection. */
  public static boolean isRecorded(Records records, SliceId slice) {
    return records.has(Table.SLICES.key(slice.getId()))
        || new InlineSlices(records).has(slice)
        || records.has(Table.DOOMED.key(slice.getId()))
        || records.has(Table.HELD.key(slice.getId()));
  }
}
