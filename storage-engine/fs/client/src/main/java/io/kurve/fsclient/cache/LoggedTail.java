package io.kurve.fsclient.cache;

import io.kurve.fsprotocol.v1.HeldTail;
import io.kurve.fsprotocol.v1.TailTransaction;
import io.kurve.fsprotocol.v1.TailUpdate;
import java.util.NavigableMap;
import java.util.TreeMap;

/** The transactions behind a mount's early replies, until they are known to be durable. */
public final class LoggedTail {
  private final NavigableMap<Long, TailTransaction> transactions = new TreeMap<>();
  private long epoch;
  private long durablePosition;

  /** Updates arrive in any order. */
  public boolean needs(TailUpdate update) {
    if (update.getEpoch() != epoch) {
      return update.getEpoch() > epoch;
    }
    return update.getTransactionsCount() > 0
        || (!isEmpty() && update.getDurablePosition() > durablePosition);
  }

  /**
   * Positions continue across epochs, so a new epoch's first update drops all earlier transactions.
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

  public HeldTail held() {
    return HeldTail.newBuilder()
        .setEpoch(epoch)
        .setEnd(isEmpty() ? durablePosition : transactions.lastKey())
        .build();
  }

  public TailUpdate snapshot() {
    return TailUpdate.newBuilder()
        .setEpoch(epoch)
        .setDurablePosition(durablePosition)
        .addAllTransactions(transactions.values())
        .build();
  }
}
