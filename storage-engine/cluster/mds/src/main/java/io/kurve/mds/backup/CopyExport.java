package io.kurve.mds.backup;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metastore.Entry;
import io.kurve.core.metastore.MetaStore;
import io.kurve.core.time.EventLoop;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.leadership.StoreScan;
import io.kurve.mds.record.RecordCodec;
import java.time.Instant;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** Takes a copy of all that a store holds at one revision; MDS may work on it meanwhile. */
public final class CopyExport {
  private CopyExport() {}

  /**
   * Ends exceptionally with BAD_STORE when a record is damaged, REFUSED when there is no cluster,
   * and UNAVAILABLE when it may work later: the store does not answer, or has forgotten the
   * revision before all was read.
   *
   * @param made for people
   */
  public static CompletionStage<MetadataCopy> read(
      MetaStore store, RecordCodec codec, EventLoop loop, Instant made) {
    EncodedRecords records = new EncodedRecords(codec);
    return scan(store, loop, 0, entry -> records.append(entry.key(), entry.value()))
        .thenApply(revision -> {
          MetadataCopy copy = new MetadataCopy(revision, made, records);
          var _ = copy.cluster();
          return new MetadataCopy(copy.revisions().base() + revision, made, records);
        });
  }

  /** As {@link StoreScan#run}, but every failure has a code. */
  static CompletionStage<Long> scan(
      MetaStore store, EventLoop loop, long notBefore, Consumer<Entry> consumer) {
    return StoreScan.run(store, loop, notBefore, consumer)
        .exceptionally(failure -> {
          throw LeaderContext.cause(failure) instanceof KurveException damaged
              ? damaged
              : new KurveException(
                  ErrorCode.UNAVAILABLE,
                  "the metadata store can't be read: " + LeaderContext.cause(failure).getMessage(),
                  "try again later");
        });
  }
}
