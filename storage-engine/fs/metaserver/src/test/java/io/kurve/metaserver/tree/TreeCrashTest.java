package io.kurve.metaserver.tree;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.metaserver.store.KeyValueStore;
import io.kurve.metaserver.store.Transaction;
import io.kurve.metaserver.volume.SimulatedVolume;
import io.kurve.metaserver.volume.SimulatedVolume.Request;
import io.kurve.testkit.time.SeededRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Random transactions, compared with a sorted map while running and after crashes. */
final class TreeCrashTest {
  private final NavigableMap<byte[], byte[]> model = new TreeMap<>(Arrays::compareUnsigned);

  /** The model at each position. */
  private final List<NavigableMap<byte[], byte[]>> history =
      new ArrayList<>(List.of(new TreeMap<>(model)));

  private final List<CompletableFuture<?>> calls = new ArrayList<>();
  private SeededRandom random = new SeededRandom(0);
  private long answeredPosition;
  private int checkedWrites = -1;

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void f1f2f3ACrashAtAnyWriteKeepsAllThatAnAnswerShowed(long seed) {
    random = new SeededRandom(seed);
    StoreRig rig = new StoreRig(new SimulatedVolume(StoreRig.VOLUME_BYTES), seed);
    rig.tuning = new TreeStore.Tuning(StoreRig.JOURNAL_BLOCKS, 40);
    rig.beforeEachRequestEnds =
        () -> {
          if (rig.volume.writes() != checkedWrites
              && rig.volume.pending().stream().anyMatch(Request::isWrite)) {
            checkedWrites = rig.volume.writes();
            StoreRig next = crash(rig);
            verify(next, next.open());
          }
        };
    work(rig, rig.open(), 150, 300, 70);
    rig.settle();
    assertThat(rig.superblock().generation()).isGreaterThan(5);
    assertThat(rig.superblock().replayFrom().block()).isGreaterThan(StoreRig.JOURNAL_BLOCKS);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void f1f2f3ATreeGrowsAndShrinksThroughManyLives(long seed) {
    random = new SeededRandom(seed);
    StoreRig rig = new StoreRig(new SimulatedVolume(StoreRig.VOLUME_BYTES), seed);
    int highestLevel = 0;
    for (int life = 0; life < 16; life++) {
      rig.cache = new PageCache(random.chance(2) ? 0 : 1 << 20);
      TreeStore store = rig.open();
      int position = verify(rig, store);
      history.subList(position + 1, history.size()).clear();
      model.clear();
      model.putAll(history.getLast());
      work(rig, store, 80, 5000, life < 9 ? 100 : 5);
      highestLevel = Math.max(highestLevel, rootLevel(rig));
      rig = crash(rig);
    }
    assertThat(highestLevel).isGreaterThanOrEqualTo(2);
  }

  private static int rootLevel(StoreRig rig) {
    return rig.volume
        .block(
            StoreRig.LAYOUT.pageOffset(rig.superblock().root().number()) / SimulatedVolume.BLOCK)[
        1];
  }

  private StoreRig crash(StoreRig rig) {
    StoreRig next = new StoreRig(rig.volume.afterCrash(_ -> !random.chance(3)), random.nextLong());
    next.tuning = rig.tuning;
    return next;
  }

  private int verify(StoreRig rig, TreeStore store) {
    long position = rig.await(store.run(Transaction::position));
    assertThat(position).isBetween(answeredPosition, history.size() - 1L);
    assertSame(rig.entries(store), history.get((int) position), Integer.MAX_VALUE);
    return (int) position;
  }

  /** Leaves some operations and requests in flight. */
  private void work(StoreRig rig, TreeStore store, int operations, int keys, int putPercent) {
    calls.clear();
    for (int count = 0; count < operations; count++) {
      long seed = random.nextLong();
      calls.add(
          store
              .run(transaction -> operate(transaction, new SeededRandom(seed), keys, putPercent))
              .thenAccept(seen -> answeredPosition = Math.max(answeredPosition, seen))
              .toCompletableFuture());
      for (int steps = random.nextInt(6); steps > 0; steps--) {
        rig.step();
      }
      if (count >= 8) {
        rig.await(calls.get(count - 8));
      }
    }
    assertThat(calls).noneMatch(CompletableFuture::isCompletedExceptionally);
  }

  /** Returns the position that its answer shows. */
  private long operate(Transaction transaction, SeededRandom own, int keys, int putPercent) {
    assertThat(transaction.position()).isEqualTo(history.size() - 1L);
    NavigableMap<byte[], byte[]> expected = new TreeMap<>(model);
    boolean wrote = false;
    for (int count = own.nextInt(8); count > 0; count--) {
      byte[] key = key(own.nextInt(keys));
      wrote = true;
      if (own.nextInt(100) < putPercent) {
        byte[] value =
            new byte
                [own.chance(2) ? own.nextInt(20) : own.nextInt(KeyValueStore.MAX_VALUE_BYTES + 1)];
        Arrays.fill(value, (byte) own.nextLong());
        transaction.put(key, value);
        expected.put(key, value);
      } else {
        transaction.delete(key);
        expected.remove(key);
        for (Transaction.Entry entry : transaction.scan(key, key(keys), own.nextInt(4))) {
          transaction.delete(entry.key());
          assertThat(expected.remove(entry.key())).isEqualTo(entry.value());
        }
      }
    }
    int from = own.nextInt(keys);
    byte[] to = key(from + own.nextInt(keys / 10));
    int limit = own.nextInt(30);
    assertThat(transaction.get(key(from))).isEqualTo(expected.get(key(from)));
    assertSame(transaction.scan(key(from), to, limit), expected.subMap(key(from), to), limit);
    if (!wrote) {
      return transaction.position();
    }
    transaction.whenApplied(() -> {
      model.clear();
      model.putAll(expected);
      history.add(expected);
    });
    return transaction.position() + 1;
  }

  /** Long keys make the tree deep. */
  private static byte[] key(int number) {
    return Arrays.copyOf(StoreRig.key(number), number % 5 == 0 ? 4 : KeyValueStore.MAX_KEY_BYTES);
  }

  private static void assertSame(
      List<Transaction.Entry> found, Map<byte[], byte[]> expected, int limit) {
    assertThat(found.size()).isEqualTo(Math.min(limit, expected.size()));
    Iterator<Map.Entry<byte[], byte[]>> wanted = expected.entrySet().iterator();
    assertThat(
            found.stream()
                .allMatch(entry -> {
                  Map.Entry<byte[], byte[]> next = wanted.next();
                  return Arrays.equals(entry.key(), next.getKey())
                      && Arrays.equals(entry.value(), next.getValue());
                }))
        .as("the entries equal the model's")
        .isTrue();
  }
}
