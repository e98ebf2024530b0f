package io.kurve.mds.cluster;

import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.RecordReader;
import io.kurve.mds.record.RecordWriter;
import io.kurve.mds.record.StoredRecord;
import java.time.Instant;
import java.util.List;

/**
 * The metadata store was restored from an older export and is being completed from what the
 * copysets hold. Every feature checks this state before it serves or removes anything.
 *
 * @param highestId chunkservers with ids up to this one may exist that the store does not know
 * @param done volumes are served only when true
 * @param findings what was missing, one line each
 */
public record RecoveryRecord(long highestId, Instant since, boolean done, List<String> findings)
    implements StoredRecord {

  static final RecordKind<RecoveryRecord> KIND =
      RecordKind.fixedLayout(
          15, 1, RecoveryRecord.class, RecoveryRecord::write, (in, _) -> read(in));

  public RecoveryRecord {
    findings = List.copyOf(findings);
  }

  @Override
  public String key() {
    return Keys.of("recovery");
  }

  @Override
  public RecordKind<RecoveryRecord> kind() {
    return KIND;
  }

  private void write(RecordWriter out) {
    out.i64(highestId).instant(since).flag(done).list(findings, RecordWriter::text);
  }

  private static RecoveryRecord read(RecordReader in) {
    return new RecoveryRecord(in.i64(), in.instant(), in.flag(), in.list(RecordReader::text));
  }
}
