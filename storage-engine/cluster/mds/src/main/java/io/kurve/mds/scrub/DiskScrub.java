package io.kurve.mds.scrub;

import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.ScrubSteps;
import io.kurve.core.metadata.ScrubSteps.Position;
import io.kurve.core.metadata.ScrubSteps.Verified;
import io.kurve.core.time.EventLoop;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.scrub.ReplicaWalk.Outcome;
import io.kurve.mds.state.Change;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.topology.TopologyTable;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Scrubs one disk, one step at a time and within the rate limit.
 *
 * <pre>
 *   idle ── requested, or one interval after the last start ──> pass ── no copyset remains ──> idle
 * </pre>
 *
 * <p>Beside the passes, the chunks with findings are scrubbed again every minute, so that a block
 * is repaired once its peers are back, and a finding ends once its chunk is overwritten or deleted.
 */
final class DiskScrub {
  private static final Duration RETRY = Duration.ofSeconds(1);
  private static final Duration SAVE_INTERVAL = Duration.ofSeconds(10);
  private static final Duration RECHECK_INTERVAL = Duration.ofMinutes(1);
  private static final int RECHECKS_AT_ONCE = 16;

  /** What a slot counts for at least: an almost empty slot still costs seeks. */
  private static final long LEAST_SLOT_BYTES = 1 << 20;

  private final LeaderContext context;
  private final FailureDetector detector;
  private final TopologyTable topologyTable;
  private final Supplier<ScrubSettingsRecord> settings;
  private final ReplicaId replica;
  private final Deque<ReplicaWalk> rechecks = new ArrayDeque<>();

  /** Ahead of the stored record by a few seconds; in format 1 there is no stored record. */
  private DiskScrubRecord state;

  private @Nullable ReplicaWalk walk;
  private Optional<String> lastFailure = Optional.empty();
  private boolean busy;
  private boolean saving;
  private long savedNanos;
  private long recheckedNanos;

  /** The last step: the next one waits until these bytes are paid for at the current rate. */
  private long stepNanos;

  private long stepBytes;
  private long retryNanos;

  DiskScrub(
      LeaderContext context,
      FailureDetector detector,
      Supplier<ScrubSettingsRecord> settings,
      ChunkserverRecord disk) {
    this.context = context;
    this.detector = detector;
    this.topologyTable = context.table(TopologyTable.class);
    this.settings = settings;
    this.replica = disk.replica();
    this.state = stored().orElseGet(() -> DiskScrubRecord.initial(disk));
    this.savedNanos = now();
    this.recheckedNanos = savedNanos;
    this.stepNanos = savedNanos;
    this.retryNanos = savedNanos;
  }

  DiskScrubRecord state() {
    return state;
  }

  /** Without those in copysets that have left the disk. */
  Findings findings() {
    return state.findings().without(finding -> copyset(finding.copyset()).isEmpty());
  }

  /** Whether a pass runs, or begins as soon as the disk can be scrubbed. */
  boolean hasWork() {
    return !state.pass().isOver() || isRequested() || isScheduled();
  }

  boolean isRequested() {
    return state.pass().requests() < settings.get().requests();
  }

  Optional<Instant> nextStart() {
    Duration interval = settings.get().policy().interval();
    return interval.isZero()
        ? Optional.empty()
        : Optional.of(state.pass().started().plus(interval));
  }

  /** A start far in the future was recorded by a wrong clock, and must not delay the next pass. */
  private boolean isScheduled() {
    Duration interval = settings.get().policy().interval();
    return !interval.isZero()
        && Duration.between(state.pass().started(), context.now()).abs().compareTo(interval) >= 0;
  }

  private boolean isPaused() {
    return settings.get().policy().interval().isZero()
        && !state.pass().requested()
        && !isRequested();
  }

  /** Why a pass makes no progress. */
  Optional<String> waitsFor() {
    return isPaused()
        ? Optional.of("scheduled scrubs are turned off")
        : obstacle().or(() -> lastFailure);
  }

  private Optional<String> obstacle() {
    if (!detector.beats(replica) || !detector.live(replica)) {
      return Optional.of("its chunkserver is down");
    }
    return detector
        .report(replica.chunkserver())
        .filter(report -> report.capacity().format() == ClusterFormat.FIRST)
        .map(_ -> "its chunkserver runs software without a scrub");
  }

  /**
   * Takes the next step if one is due. To be called about once a second, through the gate: while
   * the image is reloaded, copysets would seem to have left the disk.
   */
  void advance() {
    if (busy) {
      return;
    }
    saveIfDue();
    if ((!hasWork() && state.findings().listed().isEmpty())
        || obstacle().isPresent()
        || now() - retryNanos < 0) {
      return;
    }
    long rate = settings.get().policy().bytesPerSecond();
    long waitNanos = stepNanos + (long) (1e9 * stepBytes / rate) - now();
    if (waitNanos <= 0) {
      nextWalk().ifPresent(next -> step(next, rate));
    } else if (waitNanos < RETRY.toNanos()) {
      advanceAfter(Duration.ofNanos(waitNanos));
    }
  }

  private void advanceAfter(Duration delay) {
    busy = true;
    EventLoop.Timer _ =
        context
            .loop()
            .schedule(
                delay,
                () -> {
                  busy = false;
                  context.background(
                      context
                          .gate()
                          .read(() -> {
                            advance();
                            return true;
                          }));
                });
  }

  private Optional<ReplicaWalk> nextWalk() {
    state = state.with(findings());
    if (rechecks.isEmpty() && now() - recheckedNanos >= RECHECK_INTERVAL.toNanos()) {
      planRechecks();
    }
    rechecks.removeIf(recheck -> copyset(recheck.remaining().copyset()).isEmpty());
    if (!rechecks.isEmpty()) {
      return Optional.of(rechecks.getFirst());
    }
    if (!state.pass().isOver()) {
      update(state.pass().withOnly(id -> copyset(id).isPresent()));
    } else if (hasWork()) {
      beginPass();
    }
    if (state.pass().isOver() || isPaused()) {
      return Optional.empty();
    }
    Pass.Remaining first = state.pass().remaining().getFirst();
    if (walk == null || !walk.remaining().equals(first)) {
      walk = new ReplicaWalk(context, detector, replica, first, ScrubSteps.END);
    }
    return Optional.of(walk);
  }

  /** A finding that is confirmed moves to the end of the list, so all take turns. */
  private void planRechecks() {
    recheckedNanos = now();
    state.findings().listed().stream()
        .map(found ->
            new Pass.Remaining(found.copyset(), new Position(found.chunk().chunk().value(), 0)))
        .distinct()
        .limit(RECHECKS_AT_ONCE)
        .forEach(start ->
            rechecks.add(
                new ReplicaWalk(context, detector, replica, start, start.from().chunk() + 1)));
  }

  private void beginPass() {
    List<CopysetId> copysets =
        topologyTable.copysets().keySet().stream().filter(id -> copyset(id).isPresent()).toList();
    update(Pass.begin(context.now(), settings.get().requests(), isRequested(), copysets));
  }

  private void update(Pass pass) {
    state = state.with(pass);
    if (pass.isOver()) {
      state = state.with(state.findings().afterPass()).finishedAt(context.now());
    }
  }

  private void step(ReplicaWalk current, long rate) {
    CopysetId id = current.remaining().copyset();
    boolean isRecheck = !rechecks.isEmpty();
    busy = true;
    stepNanos = now();
    stepBytes = 0;
    context.background(
        current
            .step(copyset(id).orElseThrow(), rate)
            .thenAccept(outcome -> took(id, outcome, isRecheck))
            .whenComplete((_, failure) -> {
              if (failure != null && LeaderContext.cause(failure) instanceof KurveException why) {
                failed(why, isRecheck);
              } else if (isRecheck && current.isOver()) {
                endRecheck();
              }
              advanceAfter(Duration.ZERO);
            }));
  }

  private void took(CopysetId id, Outcome outcome, boolean isRecheck) {
    switch (outcome) {
      case Outcome.Compared(long firstChunk, Comparison.Result result) ->
          state = state.with(state.findings().afterComparing(id, firstChunk, result));
      case Outcome.ComparisonFailed() -> retryNanos = now() + RETRY.toNanos();
      case Outcome.Checked(Position from, Verified verified, boolean skippedComparison) -> {
        lastFailure = Optional.empty();
        stepBytes = Math.max(verified.readBytes(), verified.slots() * LEAST_SLOT_BYTES);
        state =
            state
                .with(state.findings().afterVerifying(id, from, verified))
                .repaired(verified.repairedBlocks(), context.now());
        if (!isRecheck) {
          Pass pass = state.pass().after(verified);
          update(skippedComparison ? pass.withSkippedComparison() : pass);
        }
      }
    }
  }

  private void failed(KurveException why, boolean isRecheck) {
    retryNanos = now() + RETRY.toNanos();
    if (isRecheck) {
      endRecheck();
    } else {
      lastFailure = Optional.of(why.text());
      state = state.with(state.pass().withFirstPostponed());
    }
  }

  private void endRecheck() {
    rechecks.removeFirst();
    recheckedNanos = now();
  }

  /** Mere progress is saved every few seconds; findings and the end of a pass at once. */
  private void saveIfDue() {
    if (saving || context.table(ClusterTable.class).format() == ClusterFormat.FIRST) {
      return;
    }
    DiskScrubRecord saved =
        stored()
            .orElseGet(() ->
                DiskScrubRecord.initial(topologyTable.chunkserver(state.disk()).orElseThrow()));
    boolean progressed =
        now() - savedNanos >= SAVE_INTERVAL.toNanos()
            && state.pass().readBytes() != saved.pass().readBytes();
    if (progressed || !state.with(saved.pass()).equals(saved)) {
      saving = true;
      savedNanos = now();
      context.background(
          context
              .gate()
              .write(() -> new Decision<>(List.of(new Change.Put(state)), () -> true))
              .whenComplete((_, _) -> saving = false));
    }
  }

  private Optional<DiskScrubRecord> stored() {
    return context.table(ScrubTable.class).disk(replica.chunkserver());
  }

  /** Empty unless the disk has a voting replica. A learner's blocks are verified as they arrive. */
  private Optional<CopysetRecord> copyset(CopysetId id) {
    return Optional.ofNullable(topologyTable.copysets().get(id))
        .filter(record -> record.membership().voters().contains(replica));
  }

  private long now() {
    return context.loop().nanoTime();
  }
}
