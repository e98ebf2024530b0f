package io.kurve.metaserver.maintenance;

import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.SharedFileSystem.Problem;
import io.kurve.core.time.EventLoop;
import io.kurve.core.time.RandomSource;
import io.kurve.fsprotocol.SliceStore;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.fsprotocol.v1.SliceIdRange;
import io.kurve.metaserver.maintenance.CompactionQueue.Entry;
import io.kurve.metaserver.maintenance.CompactionQueue.Place;
import io.kurve.metaserver.memory.TaskLimit;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.records.Block;
import io.kurve.metaserver.records.Blocks;
import io.kurve.metaserver.records.InlineSlices;
import io.kurve.metaserver.records.Key;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.SliceIds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts the most urgent blocks, many at once and each only once at a time. Unreadable slices are
 * left in place, so that their ranges give EIO until they are overwritten.
 */
final class Compactor {
  static final int MAX_BLOCKS = 32;

  /** Two of the metaserver's places, so that a file system that stalls leaves most to others. */
  static final long MAX_HEAP_BYTES = 2 * TaskLimit.PLACE_BYTES;

  private static final Logger LOG = LoggerFactory.getLogger(Compactor.class);
  private static final Duration FAILURE_PAUSE = Duration.ofSeconds(1);
  private static final long DAMAGE_PAUSE_NANOS = Duration.ofMinutes(1).toNanos();
  private static final int MOST_DAMAGED = 1024;

  private record Damage(long nanos, Set<Slice> slices, Problem problem) {}

  private record Job(Entry entry, Block block, Block copied, long heapBytes) {}

  private record Choice(List<Job> jobs, long position) {}

  private record Running(SliceId id, long heapBytes) {}

  private final Namespace namespace;
  private final BlockCompaction compaction;
  private final EventLoop loop;
  private final RandomSource random;
  private final TaskLimit compactions;
  private final BooleanSupplier spaceIsShort;
  private final CompactionQueue queue;
  private final Map<Place, Running> running = new HashMap<>();
  private final SequencedMap<Place, Problem> failing = new LinkedHashMap<>();

  /**
   * Candidates whose readable slices are not worth copying. They are passed over, so that others
   * get their turn.
   */
  private final Map<Key, Damage> damaged = new HashMap<>();

  private SliceIdRange ids = SliceIdRange.getDefaultInstance();
  private Runnable afterEach = () -> {};

  Compactor(
      Namespace namespace,
      SliceStore slices,
      EventLoop loop,
      RandomSource random,
      TaskLimit compactions,
      BooleanSupplier spaceIsShort,
      long maxInlineBytes) {
    this.namespace = namespace;
    this.compaction = new BlockCompaction(namespace, slices, loop);
    this.loop = loop;
    this.random = random;
    this.compactions = compactions;
    this.spaceIsShort = spaceIsShort;
    this.queue = new CompactionQueue(maxInlineBytes);
  }

  /** The listener runs whenever a block's compaction has ended. */
  void afterEach(Runnable listener) {
    afterEach = listener;
  }

  /**
   * Whether a running compaction writes this slice. No other id that compaction has used can still
   * be committed.
   */
  boolean isWriting(SliceId slice) {
    return running.values().stream().anyMatch(one -> one.id().equals(slice));
  }

  boolean hasGivenUp(Block block) {
    return Blocks.candidateKey(block)
        .map(damaged::get)
        .filter(damage -> block.slices().containsAll(damage.slices()))
        .isPresent();
  }

  Optional<Problem> problem() {
    return Stream.concat(
            failing.values().stream(),
            damaged.values().stream()
                .map(Damage::problem)
                .sorted(Comparator.comparing(Problem::line)))
        .findFirst();
  }

  /** Begins the compactions that fit, and does not wait for them. */
  CompletionStage<Boolean> step() {
    damaged.values().removeIf(damage -> loop.nanoTime() - damage.nanos() >= DAMAGE_PAUSE_NANOS);
    queue.age(loop.nanoTime());
    return namespace
        .transact(records -> new Choice(choose(records), records.transaction().position()))
        .thenCompose(choice -> {
          queue.mark(loop.nanoTime(), choice.position());
          return withIds(choice.jobs().size()).thenRun(() -> choice.jobs().forEach(this::begin));
        })
        .thenApply(_ -> {
          if (running.isEmpty()) {
            failing.clear();
          }
          return false;
        });
  }

  private List<Job> choose(Records records) {
    // A short volume has space for few copies, and each must free as much as it can.
    boolean isShort = spaceIsShort.getAsBoolean();
    int maxBlocks = isShort ? 1 : MAX_BLOCKS;
    List<Job> jobs = new ArrayList<>();
    Set<Place> taken = new HashSet<>(running.keySet());
    long heapBytes = running.values().stream().mapToLong(Running::heapBytes).sum();
    for (Entry entry : queue.first(records, isShort, damaged.size() + 2 * MAX_BLOCKS)) {
      if (taken.size() >= maxBlocks) {
        break;
      }
      if (!damaged.containsKey(entry.key()) && taken.add(entry.place())) {
        Block block = CompactionQueue.block(records, entry.place());
        Block copied = isShort && block.wastedBytes() > 0 ? block : CompactionPlan.choose(block);
        Job job = new Job(entry, block, copied, BlockCopy.heapBytes(copied));
        heapBytes += job.heapBytes();
        if (heapBytes > MAX_HEAP_BYTES) {
          break;
        }
        jobs.add(job);
      }
    }
    return jobs;
  }

  private CompletionStage<?> withIds(int count) {
    if (ids.getCount() >= count) {
      return CompletableFuture.completedStage(ids);
    }
    long token = random.nextLong();
    return namespace
        .transact(records -> {
          records.transaction().useReserve();
          return SliceIds.allocate(records, SliceIds.COMPACTION, token);
        })
        .thenAccept(range -> ids = range);
  }

  private void begin(Job job) {
    SliceId id = SliceId.newBuilder().setId(ids.getFirst()).setToken(ids.getToken()).build();
    ids = ids.toBuilder().setFirst(ids.getFirst() + 1).setCount(ids.getCount() - 1).build();
    Place place = job.entry().place();
    running.put(place, new Running(id, job.heapBytes()));
    var _ =
        compact(job, job.copied(), id, Map.of())
            .whenCompleteAsync(
                (_, failure) -> {
                  if (failure == null) {
                    failing.remove(place);
                    end(place);
                  } else {
                    noteFailure(place, RepeatingTask.describe("compaction", failure));
                    loop.schedule(FAILURE_PAUSE, () -> end(place));
                  }
                },
                loop);
  }

  private void end(Place place) {
    running.remove(place);
    afterEach.run();
  }

  private void noteFailure(Place place, Problem problem) {
    if (failing.isEmpty()) {
      LOG.warn(problem.line());
    }
    failing.putLast(place, problem);
    if (failing.size() > MAX_BLOCKS) {
      failing.pollFirstEntry();
    }
  }

  private CompletionStage<Boolean> compact(
      Job job, Block copied, SliceId id, Map<Slice, KurveException> unreadable) {
    return compactions
        .run(
            BlockCopy.heapBytes(copied),
            () -> compaction.run(copied, id),
            () ->
                LOG.warn(
                    "The compaction of inode {} has stalled, so another begins beside it",
                    copied.inode()))
        .thenCompose(found -> {
          if (found.isEmpty()) {
            return CompletableFuture.completedStage(true);
          }
          Map<Slice, KurveException> all = new LinkedHashMap<>(unreadable);
          all.putAll(found);
          return compactReadable(job, id, all);
        });
  }

  /** A slice may be missing because it was overwritten and collected while it was being read. */
  private CompletionStage<Boolean> compactReadable(
      Job job, SliceId id, Map<Slice, KurveException> unreadable) {
    Block block = job.block();
    Block readable =
        block.only(block.slices().stream().filter(one -> !unreadable.containsKey(one)).toList());
    return namespace
        .transact(records -> CompactionQueue.block(records, job.entry().place()))
        .thenCompose(current -> {
          if (!current.slices().containsAll(unreadable.keySet())) {
            return CompletableFuture.completedStage(true);
          }
          if (helps(block, readable)) {
            return compact(job, readable, id, unreadable);
          }
          if (current.equals(block)) {
            passOver(job, unreadable);
          }
          return CompletableFuture.completedStage(true);
        });
  }

  /** Whether copying only the readable slices gains what the block was chosen for. */
  private boolean helps(Block block, Block readable) {
    if (readable.slices().stream().anyMatch(InlineSlices::isInline)) {
      return true;
    }
    if (block.isCrowded()) {
      return !CompactionPlan.outcome(block, readable).isCrowded();
    }
    return spaceIsShort.getAsBoolean()
        ? readable.urgency().isPresent()
        : readable.needsCompaction();
  }

  private void passOver(Job job, Map<Slice, KurveException> unreadable) {
    KurveException failure = unreadable.values().iterator().next();
    if (damaged.size() >= MOST_DAMAGED) {
      throw failure;
    }
    Problem problem = RepeatingTask.describe("compaction of inode " + job.block().inode(), failure);
    LOG.warn(problem.line());
    damaged.put(job.entry().key(), new Damage(loop.nanoTime(), unreadable.keySet(), problem));
  }
}
