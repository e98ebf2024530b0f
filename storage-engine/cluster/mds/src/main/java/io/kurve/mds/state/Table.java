package io.kurve.mds.state;

import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.StoredRecord;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;

/**
 * The records of one feature, in memory and indexed. Only the {@link Image} changes a table.
 *
 * <p>A load replays records in key order, so a table must not depend on the order of its records.
 */
public interface Table {
  /** One handler for each kind of record that the table holds. */
  List<Handler<?>> handlers();

  /** Returns the table to its state without any record. */
  void clear();

  /**
   * @param put takes the record and the revision of the transaction that wrote it
   */
  record Handler<R extends StoredRecord>(
      RecordKind<R> kind, ObjLongConsumer<R> put, Consumer<R> remove) {
    void apply(Change change, long revision) {
      R record = kind.type().cast(change.record());
      switch (change) {
        case Change.Put _ -> put.accept(record, revision);
        case Change.Remove _ -> remove.accept(record);
      }
    }
  }
}
