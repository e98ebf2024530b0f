package io.kurve.chunkserver.service;

import io.kurve.chunkserver.copyset.CatchUp;
import io.kurve.chunkserver.copyset.CommandCodec;
import io.kurve.chunkserver.copyset.CommandReply;
import io.kurve.chunkserver.copyset.CopysetStateMachine;
import io.kurve.chunkserver.service.ServiceMetrics.Stage;
import io.kurve.core.data.ReplicaMessages.SlowWrite;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.LogPosition;
import io.kurve.core.log.Membership;
import io.kurve.core.log.ReplicatedStateMachine;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Measures a state machine: how long entries take, and what a returning replica catches up. */
final class ObservedStateMachine implements ReplicatedStateMachine<CommandReply> {
  private final CopysetStateMachine machine;
  private final LongSupplier nanoTime;
  private final ServiceMetrics metrics;
  private final SlowLog slowLog;
  private volatile boolean catchingUp = true;

  /**
   * The last entry that its own log had at the start: what is applied of those came from nobody.
   */
  private volatile long ownIndex = Long.MAX_VALUE;

  ObservedStateMachine(
      CopysetStateMachine machine, LongSupplier nanoTime, ServiceMetrics metrics, SlowLog slowLog) {
    this.machine = machine;
    this.nanoTime = nanoTime;
    this.metrics = metrics;
    this.slowLog = slowLog;
  }

  void hadAtStart(long index) {
    ownIndex = index;
    if (index > 0) {
      machine.markLogPresent();
    }
  }

  /**
   * Entries that come now are those that others had before, from when nobody led it until it has
   * applied what is committed.
   */
  void catchingUp(boolean withoutLeader, boolean behind) {
    catchingUp = withoutLeader || (catchingUp && behind);
  }

  @Override
  public CommandReply apply(LogPosition at, ByteBuffer command) {
    return apply(at, command, command::duplicate);
  }

  @Override
  public CommandReply apply(LogPosition at, ByteBuffer command, Supplier<ByteBuffer> logged) {
    if (catchingUp && at.index() > ownIndex) {
      metrics.received(CatchUp.Kind.LOG, command.remaining());
    }
    long begin = nanoTime.getAsLong();
    CommandReply reply = machine.apply(at, command.duplicate(), logged);
    long end = nanoTime.getAsLong();
    metrics.took(Stage.APPLY, end - begin);
    if (slowLog.isSlow(end - begin)) {
      trace("apply", command, end - begin);
      CommandCodec.requestOf(command)
          .ifPresent(id ->
              slowLog.say(
                  id,
                  machine.copyset(),
                  "entry " + at.index() + " took " + (end - begin) / 1_000_000 + " ms to apply",
                  end));
    }
    return reply;
  }

  @Override
  public void appending(ByteBuffer command) {
    machine.appending(command);
  }

  @Override
  public void becameDurable(ByteBuffer command, Duration took) {
    trace("WAL write", command, took.toNanos());
    // A leader tells of the whole request.
    if (slowLog.isSlow(took.toNanos()) && machine.leadingTerm().isEmpty()) {
      CommandCodec.requestOf(command)
          .ifPresent(id ->
              slowLog.say(
                  id,
                  machine.copyset(),
                  "the entry took "
                      + took.toMillis()
                      + " ms to become durable in this replica's log",
                  nanoTime.getAsLong()));
    }
  }

  private void trace(String step, ByteBuffer command, long tookNanos) {
    if (metrics.traces().tracer().isOn()) {
      CommandCodec.requestOf(command.duplicate())
          .ifPresent(id -> metrics.traces().slowStep(step, id, tookNanos));
    }
  }

  /** Its leader took long for it; what of that was spent here stands in a line of its own. */
  void note(SlowWrite slow) {
    slowLog.say(
        slow.id(),
        machine.copyset(),
        "%d ms at the leader; entries up to %d are applied here"
            .formatted(slow.took().toMillis(), machine.applied().index()),
        nanoTime.getAsLong());
  }

  @Override
  public Checkpoint restored() {
    return machine.restored();
  }

  @Override
  public void advance(LogPosition at, Membership membership) {
    machine.advance(at, membership);
  }

  @Override
  public void leading(long term) {
    catchingUp = false;
    machine.leading(term);
  }

  @Override
  public void notLeading() {
    machine.notLeading();
  }

  @Override
  public CheckpointImage capture(Membership membership) {
    return machine.capture(membership);
  }

  @Override
  public Checkpoint install(ReplicaId source, Checkpoint wanted)
      throws IOException, InterruptedException {
    return machine.install(source, wanted);
  }

  @Override
  public boolean isInstalling() {
    return machine.isInstalling();
  }

  @Override
  public boolean mayVote() {
    return machine.mayVote();
  }
}
