package io.kurve.mds.cluster;

import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.RecordReader;
import io.kurve.mds.record.RecordWriter;
import io.kurve.mds.record.StoredRecord;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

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

  /** Stored and compared, so this text must never change. */
  private static final String SPENT =
      " was given for a recovery from the disks, and does not apply to a later one";

  public RecoveryRecord {
    findings = List.copyOf(findings);
  }

  public RecoveryRecord withDeadCopysetsIn(List<String> pools) {
    Stream<String> added = pools.stream().map(RecoveryRecord::deadCopysetsFinding);
    return new RecoveryRecord(
        highestId, since, done, Stream.concat(added, findings.stream()).distinct().toList());
  }

  /** Whether this recovery has given up a copyset of the pool, whose contents it can't know. */
  public boolean hasDeadCopysetsIn(String pool) {
    return findings.contains(deadCopysetsFinding(pool));
  }

  /** The finding is stored and compared, so its text must never change. */
  private static String deadCopysetsFinding(String pool) {
    return "copysets of pool %s have lost every replica: `kurve cluster status` names the damaged volumes, and volumes that were created there after the backup may be gone"
        .formatted(pool);
  }

  /** The finding about an option that permits a loss, which later recoveries ignore. */
  public static String spentOptionFinding(String option) {
    return option + SPENT;
  }

  /** The findings that the next recovery keeps. */
  public List<String> lastingFindings() {
    // Only its findings tell in which pools an unfinished recovery has given up copysets.
    return findings.stream().filter(finding -> !done || finding.endsWith(SPENT)).toList();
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
