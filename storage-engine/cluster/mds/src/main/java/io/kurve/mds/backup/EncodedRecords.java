package io.kurve.mds.backup;

import io.kurve.core.metastore.Bytes;
import io.kurve.mds.record.RecordCodec;
import io.kurve.mds.record.StoredRecord;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.RandomAccess;

/**
 * Records that stay as the store has them and are decoded on each access. Decoded, the segments of
 * a large cluster would take three times the heap.
 */
final class EncodedRecords extends AbstractList<StoredRecord> implements RandomAccess {
  private final RecordCodec codec;
  private final List<Encoded> records = new ArrayList<>();

  record Encoded(String key, Bytes value) {}

  EncodedRecords(RecordCodec codec) {
    this.codec = codec;
  }

  /**
   * @throws io.kurve.core.failure.KurveException as {@link RecordCodec#decode}
   */
  void append(String key, Bytes value) {
    StoredRecord _ = codec.decode(key, value);
    records.add(new Encoded(key, value));
  }

  List<Encoded> encoded() {
    return records;
  }

  @Override
  public StoredRecord get(int index) {
    return codec.decode(records.get(index).key(), records.get(index).value());
  }

  @Override
  public int size() {
    return records.size();
  }
}
