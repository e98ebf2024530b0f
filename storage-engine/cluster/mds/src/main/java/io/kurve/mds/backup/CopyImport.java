package io.kurve.mds.backup;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.metastore.Entry;
import io.kurve.core.metastore.MetaStore;
import io.kurve.core.metastore.Outcome;
import io.kurve.core.metastore.Transaction;
import io.kurve.mds.backup.EncodedRecords.Encoded;
import io.kurve.mds.cluster.ClusterRecord;
import io.kurve.mds.cluster.RevisionsRecord;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordCodec;
import io.kurve.mds.record.StoredRecord;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * Writes a copy into an empty store.
 *
 * <pre>
 *   mark     a key that every further transaction has as a condition: of two imports one goes on
 *   clear    what an import that broke off has left
 *   fill     all records but the cluster's: without that one no MDS serves
 *   finish   one transaction: the cluster, the revisions, the mark removed
 * </pre>
 *
 * <p>Revisions go on above all that the copy's store can have come to since (see {@link
 * RevisionsRecord}), so an MDS on this store knows who has seen more than the copy has.
 */
public final class CopyImport {
  private static final int WRITES_AT_ONCE = 100;
  private static final int BYTES_AT_ONCE = Transaction.MAX_BYTES / 2;
  private static final int PAGE = 100;

  private final MetaStore store;
  private final MetadataCopy copy;

  private final Map<String, StoredRecord> replacements = new TreeMap<>();

  private CopyImport(MetaStore store, MetadataCopy copy, List<StoredRecord> replacing) {
    replacing.forEach(record -> replacements.put(record.key(), record));
    this.store = store;
    this.copy = copy;
  }

  /**
   * Ends with REFUSED when the store holds anything, UNAVAILABLE when it does not answer; an import
   * that broke off is begun anew by the next one.
   */
  public static CompletionStage<Void> run(MetaStore store, MetadataCopy copy) {
    return run(store, copy, List.of());
  }

  /**
   * @param replacing these records are written in addition, or in place of the copy's
   */
  public static CompletionStage<Void> run(
      MetaStore store, MetadataCopy copy, List<StoredRecord> replacing) {
    return new CopyImport(store, copy, replacing).run();
  }

  /**
   * Whether an import or a bootstrap is complete. Ends with UNAVAILABLE if the store does not
   * answer.
   */
  public static CompletionStage<Boolean> holdsCluster(MetaStore store) {
    return answered(store.get(Keys.CLUSTER)).thenApply(Optional::isPresent);
  }

  private CompletionStage<Void> run() {
    ClusterRecord cluster = copy.cluster();
    return answered(store.get(Keys.IMPORT))
        .thenCompose(mark ->
            (mark.isPresent() ? done() : requireEmpty())
                .thenCompose(_ -> mark(mark))
                .thenCompose(marked -> clear(marked).thenApply(_ -> marked)))
        .thenCompose(marked -> fill(marked, batches()).thenCompose(_ -> finish(marked, cluster)));
  }

  private CompletionStage<Void> requireEmpty() {
    // An MDS that still runs rewrites the gate of a store that was emptied under it.
    return answered(store.scan(Keys.ALL, "", 2, 0))
        .thenAccept(page ->
            page.entries().stream()
                .map(Entry::key)
                .filter(key -> !key.equals(Keys.GATE))
                .findFirst()
                .ifPresent(key -> {
                  throw refused(
                      "the metadata store is not empty: it has the key " + key,
                      "import into an empty metadata store; nothing was changed");
                }));
  }

  private CompletionStage<Long> mark(Optional<Entry> before) {
    Transaction.Condition alone =
        before
            .<Transaction.Condition>map(
                entry -> new Transaction.ModifiedAt(Keys.IMPORT, entry.modifyRevision()))
            .orElseGet(() -> new Transaction.Absent(Keys.IMPORT));
    return commit(
        List.of(alone, new Transaction.Absent(Keys.CLUSTER)),
        List.of(
            new Transaction.Put(Keys.IMPORT, Bytes.ofText("revision " + copy.revision())),
            // So that no cluster is born here meanwhile.
            new Transaction.Put(Keys.GATE, Bytes.ofText("import"))));
  }

  private CompletionStage<Void> clear(long marked) {
    return answered(store.scan(Keys.ALL, "", PAGE, 0))
        .thenCompose(page -> {
          List<Transaction.Write> writes =
              page.entries().stream()
                  .filter(entry -> !entry.key().equals(Keys.GATE))
                  .<Transaction.Write>map(entry -> new Transaction.Delete(entry.key()))
                  .toList();
          return writes.isEmpty()
              ? done()
              : commit(onlyThis(marked), writes).thenCompose(_ -> clear(marked));
        });
  }

  private List<List<Transaction.Write>> batches() {
    List<List<Transaction.Write>> batches = new ArrayList<>();
    List<Transaction.Write> batch = new ArrayList<>();
    long bytes = 0;
    Stream<Encoded> records =
        Stream.concat(
            copy.encoded().filter(record -> !replacements.containsKey(record.key())),
            replacements.values().stream()
                .map(record -> new Encoded(record.key(), RecordCodec.encode(record))));
    for (Iterator<Encoded> all = records.iterator(); all.hasNext(); ) {
      Encoded record = all.next();
      if (record.key().equals(Keys.CLUSTER) || record.key().equals(Keys.REVISIONS)) {
        continue;
      }
      if (batch.size() == WRITES_AT_ONCE || bytes + record.value().size() > BYTES_AT_ONCE) {
        batches.add(batch);
        batch = new ArrayList<>();
        bytes = 0;
      }
      batch.add(new Transaction.Put(record.key(), record.value()));
      bytes += record.value().size();
    }
    batches.add(batch);
    return batches;
  }

  /** A flat chain: one stage nested in the other for each batch would overflow the stack. */
  private CompletionStage<Long> fill(long marked, List<List<Transaction.Write>> batches) {
    CompletionStage<Long> written = CompletableFuture.completedStage(marked);
    for (List<Transaction.Write> batch : batches) {
      written = written.thenCompose(_ -> commit(onlyThis(marked), batch));
    }
    return written;
  }

  private CompletionStage<Void> finish(long marked, ClusterRecord cluster) {
    StoredRecord revisions =
        replacements.getOrDefault(Keys.REVISIONS, copy.revisions().continuedFrom(copy.revision()));
    return commit(
            onlyThis(marked),
            List.of(
                new Transaction.Put(cluster.key(), RecordCodec.encode(cluster)),
                new Transaction.Put(revisions.key(), RecordCodec.encode(revisions)),
                new Transaction.Delete(Keys.IMPORT)))
        .thenAccept(_ -> {});
  }

  private static List<Transaction.Condition> onlyThis(long marked) {
    return List.of(
        new Transaction.ModifiedAt(Keys.IMPORT, marked), new Transaction.Absent(Keys.CLUSTER));
  }

  private CompletionStage<Long> commit(
      List<Transaction.Condition> conditions, List<Transaction.Write> writes) {
    return store
        .commit(new Transaction(conditions, writes))
        .thenApply(outcome ->
            switch (outcome) {
              case Outcome.Applied applied -> applied.revision();
              case Outcome.Rejected _ ->
                  throw refused(
                      "another process is writing to the metadata store",
                      "make sure that no MDS and no other import is using the metadata store, then"
                          + " import again");
              case Outcome.Unknown unknown ->
                  throw new KurveException(
                      ErrorCode.UNKNOWN_OUTCOME,
                      "the metadata store did not report the outcome of the import: "
                          + unknown.why(),
                      "import again: the import either starts over or reports that the cluster"
                          + " already exists");
            });
  }

  private static CompletionStage<Void> done() {
    return CompletableFuture.completedStage(null);
  }

  private static <T> CompletionStage<T> answered(CompletionStage<T> read) {
    return read.exceptionally(failure -> {
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          "the metadata store does not answer: " + failure.getMessage(),
          "make sure that the metadata store is running, then import again");
    });
  }

  private static KurveException refused(String what, String cure) {
    return new KurveException(ErrorCode.REFUSED, what, cure);
  }
}
