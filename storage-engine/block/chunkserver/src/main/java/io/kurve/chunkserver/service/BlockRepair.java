package io.kurve.chunkserver.service;

import io.kurve.chunkserver.copyset.ChunkBlocks;
import io.kurve.chunkserver.copyset.CopysetStateMachine;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.data.ReplicaMessages.ReadForRepair;
import io.kurve.core.data.ReplicaMessages.RepairBlocks;
import io.kurve.core.data.ReplicaService;
import io.kurve.core.id.ReplicaId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Puts a good copy in the place of a damaged block.
 *
 * <pre>
 *   own table holds the block's checksum ──> a peer's copy that matches it
 *   own table is damaged there           ──> what two peers agree on at one applied index,
 *                                            while this replica is at that index, too;
 *                                            should only one have it, that one is to lead
 * </pre>
 *
 * <p>Else a copyset that lost a member could never be whole again: the block waits for a second
 * peer, and the new member waits for the block.
 *
 * <p>Nor does a copyset wait for ever for a peer that may have the block and says nothing: it would
 * stand still, or stay short of a replica, for one block (ADR 054).
 *
 * <p>Blocks: called on the repair thread only.
 */
final class BlockRepair {
  private static final Logger log = LoggerFactory.getLogger(BlockRepair.class);
  private static final int ROUNDS = 5;
  private static final Duration PEER_DEADLINE = Duration.ofSeconds(2);

  /** Longer than a restart takes. */
  private static final Duration GONE = Duration.ofSeconds(30);

  /** One that is gone and hangs would else cost each block its deadline. */
  private static final Duration NOT_ASKED = Duration.ofSeconds(5);

  /** Every heartbeat reads the outstanding blocks again, and one is enough to refuse a permit. */
  private static final int MOST_REMEMBERED = 16;

  enum Outcome {
    REPAIRED,
    /** Every replica is damaged there. */
    LOST,
    /** None that answers has it, and the others have long been silent. It is tried again, too. */
    UNFOUND,
    /** Some peer could not be asked, or is behind: {@link #repeat} tries again. */
    NOT_NOW;

    boolean waits() {
      return this == UNFOUND || this == NOT_NOW;
    }
  }

  private final CopysetStateMachine machine;
  private final Supplier<List<ReplicaId>> peers;
  private final Function<ReplicaId, ReplicaService> services;
  private final Consumer<ReplicaId> handOver;
  private final ServiceMetrics metrics;
  private final String disk;
  private final LongSupplier nanoTime;

  private final Map<ReplicaId, Silence> silences = new HashMap<>();

  /** Found bad and not good again since; so few that nobody minds the memory. */
  private final Set<Place> outstanding = ConcurrentHashMap.newKeySet();

  /** Those of them that wait for a peer, the longest waiting first. */
  private final SequencedSet<Place> waiting = new LinkedHashSet<>();

  /** The first and the last of a row of questions that a peer has not answered. */
  private record Silence(long firstNanos, long lastNanos) {
    boolean isLong() {
      return lastNanos - firstNanos >= GONE.toNanos();
    }

    Silence continued(Silence next) {
      return new Silence(firstNanos, next.lastNanos);
    }
  }

  private record Place(ChunkAddress address, int block) {}

  /**
   * @param handOver to whom the leadership goes, should this replica have it
   */
  BlockRepair(
      CopysetStateMachine machine,
      Supplier<List<ReplicaId>> peers,
      Function<ReplicaId, ReplicaService> services,
      Consumer<ReplicaId> handOver,
      ServiceMetrics metrics,
      String disk,
      LongSupplier nanoTime) {
    this.machine = machine;
    this.peers = peers;
    this.services = services;
    this.handOver = handOver;
    this.metrics = metrics;
    this.disk = disk;
    this.nanoTime = nanoTime;
    metrics.watch(disk);
  }

  Outcome repair(ChunkAddress address, int block) throws InterruptedException {
    metrics.damagedBlock(disk);
    log.warn("{}: block {} of {} in {} is damaged", disk, block, address, machine.copyset());
    Place place = new Place(address, block);
    if (waiting.stream().noneMatch(outstanding::contains)) {
      // Nobody was asked meanwhile.
      silences.clear();
    }
    outstanding.add(place);
    Outcome outcome = attempt(place, ROUNDS, true);
    if (outcome.waits()) {
      log.warn(
          "{}: block {} of {} in {} can't be repaired now",
          disk,
          block,
          address,
          machine.copyset());
    }
    return outcome;
  }

  /**
   * For the scrub, which may find any number of blocks and keeps its own list of those that remain.
   * The leadership stays where it is, and a peer that hangs is not asked twice.
   */
  Outcome repairUnlisted(ChunkAddress address, int block) throws IOException, InterruptedException {
    long endNanos = nanoTime.getAsLong() + PEER_DEADLINE.toNanos() / 2;
    Outcome outcome = tryOnce(address, block, false);
    for (int round = 1;
        round < ROUNDS && outcome == Outcome.NOT_NOW && nanoTime.getAsLong() - endNanos < 0;
        round++) {
      outcome = tryOnce(address, block, false);
    }
    return outcome;
  }

  /**
   * Has heartbeats report blocks that the scrub could not repair, so that no MDS takes this replica
   * for undamaged (rule 53). Any thread may call it.
   */
  void remember(ChunkAddress address, BitSet blocks) {
    blocks.stream()
        .limit(Math.max(0, MOST_REMEMBERED - outstanding.size()))
        .forEach(block -> outstanding.add(new Place(address, block)));
  }

  /**
   * Tries again what waits for a peer, each block once, and no further than to the first that has
   * to wait on: the others most likely have to, too. The leadership stays where it is: nobody waits
   * for the block.
   */
  void repeat() throws InterruptedException {
    Outcome outcome = Outcome.REPAIRED;
    while (!waiting.isEmpty() && !outcome.waits()) {
      Place place = waiting.removeFirst();
      if (outstanding.contains(place)) {
        outcome = attempt(place, 1, false);
      }
    }
  }

  private Outcome attempt(Place place, int rounds, boolean mayHandOver)
      throws InterruptedException {
    ChunkAddress address = place.address();
    int block = place.block();
    Outcome outcome = Outcome.NOT_NOW;
    try {
      for (int round = 0; round < rounds && outcome == Outcome.NOT_NOW; round++) {
        outcome = tryOnce(address, block, mayHandOver && round == rounds - 1);
      }
    } catch (IOException e) {
      log.warn("{}: block {} of {}: {}", disk, block, address, e.getMessage());
    }
    switch (outcome) {
      case REPAIRED -> {
        outstanding.remove(place);
        metrics.repairedBlock(disk);
        log.warn(
            "{}: block {} of {} in {} is repaired from a peer",
            disk,
            block,
            address,
            machine.copyset());
      }
      case LOST -> {
        metrics.lostBlock(disk);
        log.error(
            "{}: block {} of {} in {} is damaged on all replicas",
            disk,
            block,
            address,
            machine.copyset());
      }
      case UNFOUND, NOT_NOW -> waiting.add(place);
    }
    return outcome;
  }

  /** Blocks that are known to be bad; one that was written anew is so no longer. */
  int outstanding() {
    outstanding.removeIf(this::isGoodAgain);
    return outstanding.size();
  }

  private boolean isGoodAgain(Place place) {
    try {
      return isGood(machine.blocks(), place.address(), place.block());
    } catch (IOException installing) {
      return false;
    }
  }

  private Outcome tryOnce(ChunkAddress address, int block, boolean mayHandOver)
      throws IOException, InterruptedException {
    ChunkBlocks blocks = machine.blocks();
    if (isGood(blocks, address, block)) {
      return Outcome.REPAIRED;
    }
    List<ReplicaId> asked = peers.get();
    Map<ReplicaId, RepairBlocks> told = ask(asked, new ReadForRepair(address.chunk(), block, 1));
    List<RepairBlocks> answers = List.copyOf(told.values());
    OptionalInt own = blocks.checksum(address, block);
    boolean repaired =
        own.isPresent()
            ? fromOne(blocks, address, block, answers)
            : fromTwo(blocks, address, block, answers);
    if (repaired) {
      return Outcome.REPAIRED;
    }
    List<ReplicaId> whole = asked.stream().filter(peer -> isWhole(told.get(peer))).toList();
    // Under steady writes two peers are hardly ever at the leader's index: one of them is to lead
    // then.
    if (mayHandOver && own.isEmpty() && !whole.isEmpty()) {
      handOver.accept(whole.getFirst());
    }
    if (!whole.isEmpty()) {
      return Outcome.NOT_NOW;
    }
    if (told.size() == asked.size()) {
      return Outcome.LOST;
    }
    return asked.stream().allMatch(peer -> told.containsKey(peer) || isGone(peer))
        ? Outcome.UNFOUND
        : Outcome.NOT_NOW;
  }

  private boolean isGone(ReplicaId peer) {
    Silence silence = silences.get(peer);
    return silence != null && silence.isLong();
  }

  private boolean isWorthAsking(ReplicaId peer) {
    Silence silence = silences.get(peer);
    return silence == null
        || !silence.isLong()
        || nanoTime.getAsLong() - silence.lastNanos() >= NOT_ASKED.toNanos();
  }

  private static boolean isWhole(@Nullable RepairBlocks answer) {
    return answer != null && answer.whole();
  }

  /** It may have been written anew, or repaired for another reader. */
  private static boolean isGood(ChunkBlocks blocks, ChunkAddress address, int block)
      throws IOException {
    return blocks.read(address, block, 1, ByteBuffer.allocate(4096), new int[1]).isEmpty();
  }

  private static boolean fromOne(
      ChunkBlocks blocks, ChunkAddress address, int block, List<RepairBlocks> answers)
      throws IOException {
    for (RepairBlocks answer : answers) {
      if (answer.whole() && blocks.repair(address, block, answer.data())) {
        return true;
      }
    }
    return false;
  }

  private static boolean fromTwo(
      ChunkBlocks blocks, ChunkAddress address, int block, List<RepairBlocks> answers)
      throws IOException {
    for (int i = 0; i < answers.size(); i++) {
      for (int j = i + 1; j < answers.size(); j++) {
        RepairBlocks one = answers.get(i);
        RepairBlocks other = answers.get(j);
        if (one.whole()
            && other.whole()
            && one.appliedIndex() == other.appliedIndex()
            && one.data().equals(other.data())
            && blocks.replace(address, block, one.data(), true, one.appliedIndex())) {
          return true;
        }
      }
    }
    return false;
  }

  private Map<ReplicaId, RepairBlocks> ask(List<ReplicaId> asked, ReadForRepair request)
      throws InterruptedException {
    Map<ReplicaId, RepairBlocks> answers = new LinkedHashMap<>();
    for (ReplicaId peer : asked.stream().filter(this::isWorthAsking).toList()) {
      try {
        answers.put(
            peer,
            services
                .apply(peer)
                .readForRepair(machine.copyset(), request)
                .toCompletableFuture()
                .get(PEER_DEADLINE.toMillis(), TimeUnit.MILLISECONDS));
        silences.remove(peer);
      } catch (ExecutionException | TimeoutException e) {
        long now = nanoTime.getAsLong();
        silences.merge(peer, new Silence(now, now), Silence::continued);
        log.info("peer {} can't serve the repair read {}: {}", peer, request, e.toString());
      }
    }
    return answers;
  }
}
