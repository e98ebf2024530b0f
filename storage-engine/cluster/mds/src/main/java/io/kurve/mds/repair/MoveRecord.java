package io.kurve.mds.repair;

import io.kurve.core.id.CopysetId;
import io.kurve.core.id.ReplicaId;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.RecordReader;
import io.kurve.mds.record.RecordWriter;
import io.kurve.mds.record.StoredRecord;
import java.time.Instant;

/**
 * A replica that is moving from one disk to another.
 *
 * @param why shown in the cluster's status
 */
public record MoveRecord(
    CopysetId copyset,
    ReplicaId leaving,
    ReplicaId joining,
    MoveStep step,
    String why,
    Instant since)
    implements StoredRecord {

  static final RecordKind<MoveRecord> KIND =
      RecordKind.fixedLayout(11, 1, MoveRecord.class, MoveRecord::write, (in, _) -> read(in));

  public MoveRecord at(MoveStep now) {
    return new MoveRecord(copyset, leaving, joining, now, why, since);
  }

  @Override
  public String key() {
    return Keys.of("move", copyset.value());
  }

  @Override
  public RecordKind<MoveRecord> kind() {
    return KIND;
  }

  private void write(RecordWriter out) {
    out.i64(copyset.value()).replica(leaving).replica(joining);
    out.u8(
        switch (step) {
          case CREATE -> 1;
          case LEARN -> 2;
          case SWAP -> 3;
          case BACK -> 4;
        });
    out.text(why).instant(since);
  }

  private static MoveRecord read(RecordReader in) {
    return new MoveRecord(
        new CopysetId(in.i64()),
        in.replica(),
        in.replica(),
        switch (in.u8()) {
          case 1 -> MoveStep.CREATE;
          case 2 -> MoveStep.LEARN;
          case 3 -> MoveStep.SWAP;
          case 4 -> MoveStep.BACK;
          default -> throw new IllegalArgumentException("its step is unknown");
        },
        in.text(),
        in.instant());
  }
}
