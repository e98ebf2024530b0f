package io.kurve.mds.topology;

import io.kurve.core.id.ChunkserverId;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.RecordReader;
import io.kurve.mds.record.RecordWriter;
import io.kurve.mds.record.StoredRecord;
import java.time.Instant;

/**
 * Present while a disk is to be emptied.
 *
 * @param forGood the disk is being removed: once empty and offline, it is no longer listed
 */
public record DrainRecord(ChunkserverId chunkserver, Instant since, boolean forGood)
    implements StoredRecord {

  /** Version 2 added {@code forGood}. */
  static final RecordKind<DrainRecord> KIND =
      RecordKind.fixedLayout(13, 2, DrainRecord.class, DrainRecord::write, DrainRecord::read);

  @Override
  public String key() {
    return Keys.of("drain", chunkserver.value());
  }

  @Override
  public RecordKind<DrainRecord> kind() {
    return KIND;
  }

  private void write(RecordWriter out) {
    out.i64(chunkserver.value()).instant(since).flag(forGood);
  }

  private static DrainRecord read(RecordReader in, int version) {
    return new DrainRecord(new ChunkserverId(in.i64()), in.instant(), version >= 2 && in.flag());
  }
}
