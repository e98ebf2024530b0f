package io.kurve.fsclient.cache;

import io.kurve.fsprotocol.v1.HeldTail;
import io.kurve.fsprotocol.v1.TailTransaction;
import io.kurve.fsprotocol.v1.TailUpdate;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * A mount's copy of the journal's <em>tail</em>: the metaserver's transactions that early replies
 * depend on, and that are not known to be durable yet. The write log stores the copy, so that the
 * mount can hand it to the next metaserver after a failover (ADR 208).
 *
 * <p>A <em>position</em> numbers a transaction in the journal. Not safe for several threads.
 */
public final class LoggedTail {
  /** The transactions by position, all above the durable position. */
  private final NavigableMap<Long, TailTransaction> transactions = new TreeMap<>();

  /** The epoch of the latest update, or 0. Each start of the file system begins a higher epoch. */
  private long epoch;

  /** The journal is known to be durable up to this position. */
  private long durablePosition;

  /**
   * Whether the update must be logged: it begins a newer epoch, brings transactions, or may let
   * some go. Updates arrive in any order, so one of an older epoch is ignored.
   */
  public boolean needs(TailUpdate update) {
    if (update.getEpoch() != epoch) {
      return update.getEpoch() > epoch;
    }
    return update.getTransactionsCount() > 0
        || (!isEmpty() && update.getDurablePosition() > durablePosition);
  }

  /**
   * Adds the update's transactions, and drops those that are durable. Positions continue across
   * epochs, so a new epoch's first update drops all earlier transactions.
   */
  void apply(TailUpdate update) {
    epoch = update.getEpoch();
    durablePosition = Math.max(durablePosition, update.getDurablePosition());
    update.getTransactionsList().forEach(one -> transactions.put(one.getPosition(), one));
    transactions.headMap(durablePosition, true).clear();
  }

  public long epoch() {
    return epoch;
  }

  public long durablePosition() {
    return durablePosition;
  }

  public boolean isEmpty() {
    return transactions.isEmpty();
  }

  /** Returns the tail's epoch and last position, so that the metaserver sends only what follows. */
  public HeldTail held() {
    return HeldTail.newBuilder()
        .setEpoch(epoch)
        .setEnd(isEmpty() ? durablePosition : transactions.lastKey())
        .build();
  }

  /** Returns the whole tail as one update. */
  public TailUpdate snapshot() {
    return TailUpdate.newBuilder()
        .setEpoch(epoch)
        .setDurablePosition(durablePosition)
        .addAllTransactions(transactions.values())
        .build();
  }
}
