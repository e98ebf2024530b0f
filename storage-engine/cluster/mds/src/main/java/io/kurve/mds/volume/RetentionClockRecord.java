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
 * @param held a clock jump was seen; nothing is destroyed until an administrator confirms the clock
 */
public record RetentionClockRecord(long observedMillis, Optional<String> held)
    implements StoredRecord {

  static final RecordKind<RetentionClockRecord> KIND =
      RecordKind.fixedLayout(
          10, 1, RetentionClockRecord.class, RetentionClockRecord::write, (in, _) -> read(in));

  public static final RetentionClockRecord START = new RetentionClockRecord(0, Optional.empty());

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
