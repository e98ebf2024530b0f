package io.kurve.metaserver.store;

import io.kurve.core.time.EventLoop;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A store in the heap, for tests of what is built on the port. Operations run and end in later
 * tasks of the loop. To test a restart, build the store's users again on the same store.
 */
public final class MemoryStore implements KeyValueStore {
  private final EventLoop loop;
  private final boolean rerun;
  private final NavigableMap<byte[], byte[]> entries = new TreeMap<>(Arrays::compareUnsigned);
  private final SortedView view = new View();
  private long position;

  public MemoryStore(EventLoop loop) {
    this(loop, false);
  }

  private MemoryStore(EventLoop loop, boolean rerun) {
    this.loop = loop;
    this.rerun = rerun;
  }

  /**
   * A store that abandons every operation once, at its end, and runs it again after the other
   * waiting tasks. This exposes an operation's effects outside its transaction.
   */
  public static MemoryStore rerunning(EventLoop loop) {
    return new MemoryStore(loop, true);
  }

  /** A store on another loop with what this one holds now, as after a crash or in a snapshot. */
  public MemoryStore copyOn(EventLoop other) {
    MemoryStore copy = new MemoryStore(other, rerun);
    copy.entries.putAll(entries);
    copy.position = position;
    return copy;
  }

  /** A live view of everything stored. */
  public NavigableMap<byte[], byte[]> entries() {
    return Collections.unmodifiableNavigableMap(entries);
  }

  @Override
  public <T> CompletionStage<T> run(Function<Transaction, T> operation) {
    CompletableFuture<T> answer = new CompletableFuture<>();
    loop.execute(() -> attempt(operation, answer, rerun));
    return answer;
  }

  private <T> void attempt(
      Function<Transaction, T> operation, CompletableFuture<T> answer, boolean abandon) {
    BufferedTransaction transaction = new BufferedTransaction(view, position);
    T result;
    try {
      result = operation.apply(transaction);
    } catch (RuntimeException failure) {
      answer.completeExceptionally(failure);
      return;
    }
    if (abandon) {
      loop.execute(() -> attempt(operation, answer, false));
      return;
    }
    transaction
        .writes()
        .forEach((key, value) -> entries.compute(key, (_, _) -> value.orElse(null)));
    if (!transaction.writes().isEmpty()) {
      position++;
    }
    transaction.runEffects();
    loop.execute(() -> answer.complete(result));
  }

  private final class View implements SortedView {
    @Override
    public byte @Nullable [] get(byte[] key) {
      return entries.get(key);
    }

    @Override
    public Cursor range(byte[] from, byte[] to) {
      Iterator<Map.Entry<byte[], byte[]>> stored = entries.subMap(from, to).entrySet().iterator();
      return () -> {
        Map.Entry<byte[], byte[]> entry = stored.hasNext() ? stored.next() : null;
        return entry == null ? null : new KeyValue(entry.getKey(), entry.getValue());
      };
    }
  }
}
