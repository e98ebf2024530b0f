package io.kurve.metaserver.store;

import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** A durable map whose keys sort as unsigned bytes. Calls and completions are on its event loop. */
public interface KeyValueStore {
  int MAX_KEY_BYTES = 512;
  int MAX_VALUE_BYTES = 3 << 10;

  /** The limit for the keys and values that one transaction writes. */
  int MAX_TRANSACTION_BYTES = 1 << 20;

  /**
   * Runs an operation atomically. An operation that needs an uncached page is abandoned and run
   * again later, so its only effects must be those on the transaction. An operation that throws
   * changes nothing.
   *
   * <p>The stage ends when everything that the operation read or wrote is durable, and while no
   * successor can have taken over. It fails with NOT_LEADER once the store is fenced or closed,
   * with OVERLOAD if too many operations wait, and with NO_SPACE if the store cannot grow.
   */
  <T> CompletionStage<T> run(Function<Transaction, T> operation);
}
