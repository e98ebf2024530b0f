package io.kurve.metaserver.maintenance;

import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.SharedFileSystem.Problem;
import io.kurve.core.time.EventLoop;
import io.kurve.core.time.RandomSource;
import io.kurve.fsprotocol.SliceStore;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.fsprotocol.v1.SliceIdRange;
import io.kurve.metaserver.memory.TaskLimit;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.records.Block;
import io.kurve.metaserver.records.Blocks;
import io.kurve.metaserver.records.Inode;
import io.kurve.metaserver.records.Key;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.SliceIds;
import io.kurve.metaserver.records.Table;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the most urgent block into one slice. The slice is stored before the block names it (F7).
 * Commits that arrive meanwhile are laid over the copy; any other change discards it (F14).
 * Unreadable slices are left in place, so that their ranges give EIO until they are overwritten.
 */
final class Compactor {
  private static final Logger LOG = LoggerFactory.getLogger(Compactor.class);
  private static final long DAMAGE_PAUSE_NANOS = Duration.ofMinutes(1).toNanos();
  private static final int MOST_DAMAGED = 1024;

  private record Damage(long nanos, Set<Slice> slices, Problem problem) {}

  private final Namespace namespace;
  private final SliceStore slices;
  private final EventLoop loop;
  private final RandomSource random;
  private final TaskLimit compactions;
  private final BooleanSupplier spaceIsShort;

  /**
   * Candidates whose readable slices are not worth copying. They are passed over, so that others
   * get their turn.
   */
  private final Map<Key, Damage> damaged = new HashMap<>();

  private SliceIdRange ids = SliceIdRange.getDefaultInstance();
  private Optional<SliceId> writing = Optional.empty();

  Compactor(
      Namespace namespace,
      SliceStore slices,
      EventLoop loop,
      RandomSource random,
      TaskLimit compactions,
      BooleanSupplier spaceIsShort) {
    this.namespace = namespace;
    this.slices = slices;
    this.loop = loop;
    this.random = random;
    this.compactions = compactions;
    this.spaceIsShort = spaceIsShort;
  }

  /** Of all the ids for compaction that were used, only this one can still be committed. */
  boolean isWriting(SliceId slice) {
    return writing.equals(Optional.of(slice));
  }

  boolean hasGivenUp(Block block) {
    return Blocks.candidateKey(block)
        .map(damaged::get)
        .filter(damage -> block.slices().containsAll(damage.slices()))
        .isPresent();
  }

  Optional<Problem> problem() {
    return damaged.values().stream().map(Damage::problem).min(Comparator.comparing(Problem::line));
  }

  CompletionStage<Boolean> step() {
    damaged.values().removeIf(damage -> loop.nanoTime() - damage.nanos() >= DAMAGE_PAUSE_NANOS);
    return namespace
        .transact(this::choose)
        .thenCompose(block ->
            block
                .map(found -> compactInTurn(found))
                .orElse(CompletableFuture.completedStage(false)));
  }

  /** A copy holds up to five slices in the heap. */
  private CompletionStage<Boolean> compactInTurn(Block block) {
    return compactions.run(
        () -> compact(block, Map.of()),
        () ->
            LOG.warn(
                "The compaction of inode {} has stalled, so another begins beside it",
                block.inode()));
  }

  private Optional<Block> choose(Records records) {
    return records
        .scan(
            Table.CANDIDATES.key(),
            Table.CANDIDATES.key(leastUrgency().ordinal()).end(),
            damaged.size() + 1)
        .stream()
        .map(Records.Row::key)
        .filter(key -> !damaged.containsKey(key))
        .findFirst()
        .map(new Blocks(records)::candidate);
  }

  private Block.Urgency leastUrgency() {
    return spaceIsShort.getAsBoolean() ? Block.Urgency.WASTEFUL : Block.Urgency.DUE;
  }

  private CompletionStage<Boolean> compact(Block block, Map<Slice, KurveException> unreadable) {
    Block readable =
        block.only(block.slices().stream().filter(one -> !unreadable.containsKey(one)).toList());
    BlockCopy copy = new BlockCopy(readable);
    if (!unreadable.isEmpty() && !helps(block, readable, copy)) {
      return passOver(block, unreadable);
    }
    return copy.read(slices, loop)
        .thenComposeAsync(
            found -> {
              if (found.isEmpty()) {
                return store(readable, copy);
              }
              Map<Slice, KurveException> all = new LinkedHashMap<>(unreadable);
              all.putAll(found);
              return compact(block, all);
            },
            loop);
  }

  /** Whether copying only the readable slices gains what the block was chosen for. */
  private boolean helps(Block block, Block readable, BlockCopy copy) {
    if (block.isCrowded()) {
      return !merged(block, readable, copy.storedAs(SliceId.getDefaultInstance())).isCrowded();
    }
    return readable.urgency().filter(urgency -> urgency.compareTo(leastUrgency()) <= 0).isPresent();
  }

  private CompletionStage<Boolean> store(Block copied, BlockCopy copy) {
    return nextId()
        .thenCompose(id -> {
          writing = Optional.of(id);
          Block compacted = copy.storedAs(id);
          return slices
              .put(id, copy.content())
              .thenComposeAsync(
                  _ -> namespace.transact(records -> swap(records, copied, compacted)), loop);
        })
        .whenCompleteAsync((_, _) -> writing = Optional.empty(), loop);
  }

  /** Lays the slices that were not copied, unreadable or committed since, over the copy. */
  private static Block merged(Block current, Block copied, Block compacted) {
    Block since =
        current.only(
            current.slices().stream().filter(one -> !copied.slices().contains(one)).toList());
    return compacted.overlaid(since.slices(), since.extents());
  }

  private CompletionStage<SliceId> nextId() {
    if (ids.getCount() > 0) {
      SliceId id = SliceId.newBuilder().setId(ids.getFirst()).setToken(ids.getToken()).build();
      ids = ids.toBuilder().setFirst(ids.getFirst() + 1).setCount(ids.getCount() - 1).build();
      return CompletableFuture.completedStage(id);
    }
    long token = random.nextLong();
    return namespace
        .transact(records -> {
          records.transaction().useReserve();
          return SliceIds.allocate(records, SliceIds.COMPACTION, token);
        })
        .thenCompose(range -> {
          ids = range;
          return nextId();
        });
  }

  private static boolean swap(Records records, Block copied, Block compacted) {
    records.transaction().useReserve();
    Blocks blocks = new Blocks(records);
    Block current = blocks.get(copied.inode(), copied.index());
    Slice slice = compacted.slices().getFirst();
    if (current.record().getGeneration() == copied.record().getGeneration()) {
      Block after = merged(current, copied, compacted);
      if (after.slices().contains(slice)) {
        Inode inode =
            records
                .inode(copied.inode())
                .orElseThrow(() -> Records.damaged("a block has no inode " + copied.inode()));
        blocks.replace(inode, current, after.withGeneration(records.nextPosition()));
        records.save(inode);
        return true;
      }
    }
    blocks.doom(slice.getId());
    return true;
  }

  /** A slice may be missing because it was overwritten and collected while it was being read. */
  private CompletionStage<Boolean> passOver(Block block, Map<Slice, KurveException> unreadable) {
    KurveException failure = unreadable.values().iterator().next();
    if (damaged.size() >= MOST_DAMAGED) {
      return CompletableFuture.failedStage(failure);
    }
    return namespace
        .transact(records -> new Blocks(records).get(block.inode(), block.index()))
        .thenApply(current -> {
          if (current.equals(block)) {
            Problem problem = Chore.describe("compaction of inode " + block.inode(), failure);
            LOG.warn(problem.line());
            damaged.put(
                Blocks.candidateKey(block).orElseThrow(),
                new Damage(loop.nanoTime(), unreadable.keySet(), problem));
          }
          return true;
        });
  }
}
