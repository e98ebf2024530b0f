package io.kurve.mds.topology;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.StoreGeneration;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.RecordReader;
import io.kurve.mds.record.RecordWriter;
import io.kurve.mds.record.StoredRecord;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The log indexes that a store last reported as durable. A store that returns with lower ones has
 * lost data.
 *
 * @param generation the start of the store that sent the report
 * @param seenRevision the highest revision of the metadata store that the store has saved
 */
public record DurableRecord(
    ChunkserverId chunkserver,
    StoreGeneration generation,
    NavigableMap<CopysetKey, Long> durableIndexes,
    long seenRevision)
    implements StoredRecord {

  /** Version 2 added the seen revision. */
  static final RecordKind<DurableRecord> KIND =
      RecordKind.fixedLayout(4, 2, DurableRecord.class, DurableRecord::write, DurableRecord::read);

  public DurableRecord {
    durableIndexes = Collections.unmodifiableNavigableMap(new TreeMap<>(durableIndexes));
  }

  @Override
  public String key() {
    return Keys.of("durable", chunkserver.value());
  }

  @Override
  public RecordKind<DurableRecord> kind() {
    return KIND;
  }

  private void write(RecordWriter out) {
    out.i64(chunkserver.value()).i64(generation.value());
    out.list(
        durableIndexes.entrySet(), (w, entry) -> w.copyset(entry.getKey()).i64(entry.getValue()));
    out.i64(seenRevision);
  }

  private static DurableRecord read(RecordReader in, int version) {
    return new DurableRecord(
        new ChunkserverId(in.i64()),
        new StoreGeneration(in.i64()),
        in.map(RecordReader::copyset, RecordReader::i64),
        version >= 2 ? in.i64() : 0);
  }
}
