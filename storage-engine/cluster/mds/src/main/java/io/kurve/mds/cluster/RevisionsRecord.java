package io.kurve.mds.cluster;

import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.RecordReader;
import io.kurve.mds.record.RecordWriter;
import io.kurve.mds.record.StoredRecord;
import java.util.ArrayList;
import java.util.List;

/**
 * The offset between the store's own revisions and those that chunkservers and clients see. A
 * replacement store starts at revision 1, and no revision or term may be seen twice.
 *
 * @param unknown revisions that an earlier store may have reached after the export that this store
 *     was imported from; a chunkserver that has seen one of them knows more than this store
 */
public record RevisionsRecord(long base, List<Gap> unknown) implements StoredRecord {

  static final RecordKind<RevisionsRecord> KIND =
      RecordKind.fixedLayout(
          14, 1, RevisionsRecord.class, RevisionsRecord::write, (in, _) -> read(in));

  public static final RevisionsRecord START = new RevisionsRecord(0, List.of());

  /** More than any store comes to between a copy and its import. */
  private static final long LEAP = 1_000_000_000_000L;

  public RevisionsRecord {
    unknown = List.copyOf(unknown);
  }

  /** Above this one and all that nobody was asked for. */
  public static RevisionsRecord above(long revision) {
    return new RevisionsRecord(revision + LEAP, List.of());
  }

  /** The record for a store that continues from another store's contents at this revision. */
  public RevisionsRecord continuedFrom(long revision) {
    List<Gap> gaps = new ArrayList<>(unknown);
    gaps.add(new Gap(revision, revision + LEAP));
    return new RevisionsRecord(revision + LEAP, gaps);
  }

  @Override
  public String key() {
    return Keys.REVISIONS;
  }

  @Override
  public RecordKind<RevisionsRecord> kind() {
    return KIND;
  }

  private void write(RecordWriter out) {
    out.i64(base).list(unknown, (w, gap) -> w.i64(gap.after()).i64(gap.last()));
  }

  private static RevisionsRecord read(RecordReader in) {
    return new RevisionsRecord(in.i64(), in.list(r -> new Gap(r.i64(), r.i64())));
  }

  /** The revisions after {@code after}, up to and including {@code last}. */
  public record Gap(long after, long last) {
    public boolean has(long revision) {
      return revision > after && revision <= last;
    }
  }
}
