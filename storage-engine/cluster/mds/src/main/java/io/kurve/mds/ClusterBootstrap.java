package io.kurve.mds;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.core.metastore.Entry;
import io.kurve.core.metastore.MetaStore;
import io.kurve.core.metastore.Outcome;
import io.kurve.core.metastore.Transaction;
import io.kurve.core.unit.Count;
import io.kurve.mds.cluster.ClusterRecord;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.cluster.FormatRecord;
import io.kurve.mds.cluster.IdCounterRecord;
import io.kurve.mds.cluster.IdKind;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordCodec;
import io.kurve.mds.record.StoredRecord;
import io.kurve.mds.topology.PoolRecord;
import io.kurve.mds.volume.PolicyRecord;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * A cluster is born once, on an explicit order, in an empty metadata store; never because one is
 * found empty.
 */
public final class ClusterBootstrap {
  /** Attachment id 1 stands for "none seen yet" in what chunkservers report. */
  private static final long FIRST_RESERVED_ATTACHMENT = 1;

  private ClusterBootstrap() {}

  /**
   * Ends with the cluster's record; the same order again finds it. Ends with REFUSED when there is
   * another cluster, and UNKNOWN_OUTCOME when it may be given again.
   */
  public static CompletionStage<ClusterRecord> bootstrap(
      MetaStore store, ClusterRecord wanted, VolumePolicy policy) {
    return bootstrap(store, wanted, policy, FailureDomain.SERVER);
  }

  /**
   * @param failureDomain of the default pool
   */
  public static CompletionStage<ClusterRecord> bootstrap(
      MetaStore store, ClusterRecord wanted, VolumePolicy policy, FailureDomain failureDomain) {
    if (wanted.replicas() < 1 || wanted.chunkservers() < wanted.replicas()) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          Count.of(wanted.chunkservers(), "chunkserver")
              + " can't hold "
              + Count.of(wanted.replicas(), "replica"),
          "specify at least as many chunkservers as replicas");
    }
    if (wanted.copysets() < 1 || wanted.copysets() > 4096) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          wanted.copysets() + " copysets are not supported",
          "specify 1 to 4096 copysets");
    }
    List<StoredRecord> records =
        List.of(
            wanted,
            new FormatRecord(ClusterFormat.NEWEST),
            new PolicyRecord(policy),
            new IdCounterRecord(IdKind.GENERAL, 0),
            new IdCounterRecord(IdKind.ATTACHMENT, FIRST_RESERVED_ATTACHMENT),
            new PoolRecord(Pool.DEFAULT, wanted.replicas(), failureDomain)
                .withSnapshotReserve(Pool.DEFAULT_SNAPSHOT_RESERVE_PERCENT));
    Transaction bootstrap =
        new Transaction(
            List.of(new Transaction.Absent(Keys.CLUSTER), new Transaction.Absent(Keys.GATE)),
            records.stream()
                .<Transaction.Write>map(
                    record -> new Transaction.Put(record.key(), RecordCodec.encode(record)))
                .toList());
    return store
        .commit(bootstrap)
        .thenCompose(outcome ->
            switch (outcome) {
              case Outcome.Applied _, Outcome.Rejected _ ->
                  find(store).thenApply(found -> same(found, wanted));
              case Outcome.Unknown unknown ->
                  throw new KurveException(
                      ErrorCode.UNKNOWN_OUTCOME,
                      "the metadata store did not report whether the bootstrap succeeded: "
                          + unknown.why(),
                      "repeat the bootstrap with the same options");
            });
  }

  static CompletionStage<Optional<Entry>> get(MetaStore store, String key) {
    return store
        .get(key)
        .exceptionally(failure -> {
          throw new KurveException(
              ErrorCode.UNAVAILABLE,
              "the metadata store does not answer: " + LeaderContext.cause(failure).getMessage(),
              "try again later");
        });
  }

  /** Ends with the cluster that the store holds. */
  public static CompletionStage<Optional<ClusterRecord>> find(MetaStore store) {
    return get(store, Keys.CLUSTER)
        .thenApply(entry ->
            entry.map(found -> {
              if (ClusterTable.codec().decode(found.key(), found.value())
                  instanceof ClusterRecord cluster) {
                return cluster;
              }
              throw new KurveException(
                  ErrorCode.BAD_STORE,
                  "the metadata store's " + Keys.CLUSTER + " is not a cluster record",
                  "restore the metadata store from a backup");
            }));
  }

  private static ClusterRecord same(Optional<ClusterRecord> found, ClusterRecord wanted) {
    ClusterId wantedId = wanted.cluster();
    return found
        .filter(cluster -> cluster.cluster().equals(wantedId))
        .orElseThrow(() ->
            new KurveException(
                ErrorCode.REFUSED,
                "the metadata store already holds "
                    + found
                        .map(cluster -> "cluster " + cluster.cluster())
                        .orElse("data that is not a cluster")
                    + "; "
                    + wantedId
                    + " can't be bootstrapped in it",
                "use an empty metadata store, or start without bootstrap"));
  }
}
