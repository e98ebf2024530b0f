package io.kurve.mds.cluster;

import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.RecordReader;
import io.kurve.mds.record.RecordWriter;
import io.kurve.mds.record.StoredRecord;
import java.util.Locale;

/** Ids up to and including {@code reservedThrough} may be in use and are never issued again. */
public record IdCounterRecord(IdKind sequence, long reservedThrough) implements StoredRecord {

  static final RecordKind<IdCounterRecord> KIND =
      RecordKind.fixedLayout(
          2, 1, IdCounterRecord.class, IdCounterRecord::write, (in, _) -> read(in));

  @Override
  public String key() {
    return Keys.of("ids/" + sequence.name().toLowerCase(Locale.ROOT));
  }

  @Override
  public RecordKind<IdCounterRecord> kind() {
    return KIND;
  }

  private void write(RecordWriter out) {
    out.u8(
            switch (sequence) {
              case GENERAL -> 1;
              case ATTACHMENT -> 2;
            })
        .i64(reservedThrough);
  }

  private static IdCounterRecord read(RecordReader in) {
    return new IdCounterRecord(
        switch (in.u8()) {
          case 1 -> IdKind.GENERAL;
          case 2 -> IdKind.ATTACHMENT;
          default -> throw new IllegalArgumentException("it counts ids of an unknown kind");
        },
        in.i64());
  }
}
