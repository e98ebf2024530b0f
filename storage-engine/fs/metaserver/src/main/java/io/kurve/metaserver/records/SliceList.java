package io.kurve.metaserver.records;

import io.kurve.core.security.DataKey;
import io.kurve.fsprotocol.v1.Ancestors;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.metaserver.store.KeyValueStore;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** The stored slices that the files of a snapshot use, read from the snapshot's records. */
public record SliceList(KeyValueStore snapshot) {
  private static final int PER_PAGE = 256;

  /** The next slices with a higher id, in ascending order. Start with 0; none at the end. */
  public CompletionStage<List<Slice>> after(long id) {
    return read(records ->
        records.scan(Table.SLICES.key(id + 1), Table.SLICES.key().end(), PER_PAGE).stream()
            .map(new Blocks(records)::storedSlice)
            .toList());
  }

  /** Where the snapshot's inherited slices were when it was cut. */
  public CompletionStage<Ancestors> ancestors() {
    return read(records -> new Lineage(records).ancestors());
  }

  /** Empty unless the file system is encrypted. */
  public CompletionStage<Optional<DataKey>> sliceKey() {
    return read(records -> new SliceKey(records).find());
  }

  private <T> CompletionStage<T> read(Function<Records, T> operation) {
    return snapshot.run(
        transaction -> Records.within(transaction, Instant.EPOCH, (_, _, _) -> {}, operation));
  }
}
