package io.kurve.mds.volume;

import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.RecordReader;
import io.kurve.mds.record.RecordWriter;
import io.kurve.mds.record.StoredRecord;
import java.util.Optional;

/**
 * The clock of the recycle bin: the time that successive leaders have observed. The clock does not
 * advance without a leader or while the bin is empty.
 *
 * @param held a clock jump or a recovery; nothing is destroyed until an administrator confirms
 */
public record RetentionClockRecord(long observedMillis, Optional<String> held)
    implements StoredRecord {

  static final RecordKind<RetentionClockRecord> KIND =
      RecordKind.fixedLayout(
          10, 1, RetentionClockRecord.class, RetentionClockRecord::write, (in, _) -> read(in));

  public static final RetentionClockRecord START = new RetentionClockRecord(0, Optional.empty());

  /** Stored and compared, so this text must never change. Every release has written it. */
  private static final String RECOVERED = "the metadata store was recovered from an older copy";

  public RetentionClockRecord heldAfterRecovery() {
    return new RetentionClockRecord(
        observedMillis,
        Optional.of(
            RECOVERED + ", so its recycle bin may list a volume that has since been restored"));
  }

  /** What to do about a text of {@link #held}. */
  public static String remedy(String held) {
    return held.startsWith(RECOVERED)
        ? "review the recycle bin with `kurve volume list --deleted` and `kurve fs list`, undelete what is still needed, and then let the rest expire with `kurve cluster confirm-clock`"
        : "correct the clock on the MDS's machine, then confirm it with `kurve cluster confirm-clock`";
  }

  @Override
  public String key() {
    return Keys.of("retention-clock");
  }

  @Override
  public RecordKind<RetentionClockRecord> kind() {
    return KIND;
  }

  private void write(RecordWriter out) {
    out.i64(observedMillis).optional(held, RecordWriter::text);
  }

  private static RetentionClockRecord read(RecordReader in) {
    return new RetentionClockRecord(in.i64(), in.optional(RecordReader::text));
  }
}
