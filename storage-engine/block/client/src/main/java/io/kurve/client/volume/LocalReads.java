package io.kurve.client.volume;

import io.kurve.core.data.DataReply;
import io.kurve.core.data.DataRequest;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.RequestId;
import io.kurve.core.unit.Geometry;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Sends the reads of an exclusive volume to the follower on this machine (ADR 209).
 *
 * <pre>
 *   ask the follower for     ask the leader for        read from the follower, for one
 *   its incarnation     -->  a floor              -->  second from that question
 *            ^                      ^                     |     |     |
 *            |                      +-- the second ends --+     |     +-- any other refusal, or
 *            +-- the follower has another incarnation ----------+         no reply: the leader
 * </pre>
 */
final class LocalReads {
  /** A shorter read fetches the floor with its data. A longer one is worth a second round trip. */
  private static final int MAX_BYTES_WITH_FLOOR = 32 * 1024;

  /** Enough for a lease that has ended, and then a new incarnation. */
  private static final int MAX_STEPS = 4;

  /** No replica serves this, but each names its incarnation. */
  private static final DataRequest.AnyReplica INCARNATION_QUERY =
      new DataRequest.AnyReplica(0, Long.MAX_VALUE);

  private static final DataReply NO_REPLY =
      new DataReply.Failed(ErrorCode.DEADLINE_EXCEEDED, Optional.empty(), "no reply in time");

  private static final Set<ErrorCode> MEMBERS_MAY_HAVE_CHANGED =
      Set.of(ErrorCode.UNAVAILABLE, ErrorCode.DEADLINE_EXCEEDED, ErrorCode.REFUSED);

  private final DataCalls calls;
  private final ReadFloors floors;
  private final NumberWindow window;
  private final SequencedSet<Attempt> unanswered = new LinkedHashSet<>();
  private final Map<ChunkserverId, LocalDiskPause> pauses = new HashMap<>();
  private boolean sweeping;

  private record Read(Call.Subject subject, long startedNanos, Consumer<DataReply> answer) {
    Route route() {
      return subject.place().route();
    }

    int length() {
      return subject.operation().length();
    }

    Call.Subject withFloor() {
      return askForFloor(subject.id(), length());
    }

    /** Under the id that {@link Request} leaves to the read before a piece. */
    Call.Subject floorOnly() {
      RequestId id = subject.id();
      return askForFloor(
          new RequestId(id.attachment(), id.number(), id.part() + 1), Geometry.BLOCK_BYTES);
    }

    private Call.Subject askForFloor(RequestId id, int bytes) {
      int offset = subject.operation().offset();
      return new Call.Subject(
          id, subject.place(), new DataRequest.Read(offset, bytes, DataRequest.Leader.WITH_FLOOR));
    }
  }

  /** Not a record: two attempts are never equal. */
  private static final class Attempt {
    private final long sentNanos;
    private final Consumer<DataReply> reply;

    Attempt(long sentNanos, Consumer<DataReply> reply) {
      this.sentNanos = sentNanos;
      this.reply = reply;
    }
  }

  LocalReads(DataCalls calls, ReadFloors floors, NumberWindow window) {
    this.calls = calls;
    this.floors = floors;
    this.window = window;
  }

  /** As {@link DataCalls#call}. */
  void read(Call.Subject subject, Consumer<DataReply> answer) {
    step(new Read(subject, now(), answer), MAX_STEPS);
  }

  private void step(Read read, int stepsLeft) {
    Optional<Route.Target> found = stepsLeft == 0 ? Optional.empty() : follower(read.route());
    if (found.isEmpty()) {
      readFromLeader(read);
      return;
    }
    Route.Target follower = found.get();
    if (pauseOf(follower).isPaused()) {
      probeIfDue(read, follower);
      readFromLeader(read);
      return;
    }
    Optional<ReadFloors.Floor> floor = floors.find(read.route(), follower);
    if (floor.isPresent() && !floor.get().holdsAt(now())) {
      fetchFloor(read, follower, floor.get(), stepsLeft - 1);
      return;
    }
    DataRequest.AnyReplica condition =
        floor
            .map(known -> floors.condition(known, read.subject.place(), read.subject.operation()))
            .orElse(INCARNATION_QUERY);
    send(read, follower, condition, reply -> replied(read, follower, reply, stepsLeft - 1));
  }

  private Optional<Route.Target> follower(Route route) {
    boolean knowsAllChanges =
        calls.session().isExclusive() && !window.hasUnclaimed() && floors.isTracked(route);
    return knowsAllChanges && !calls.copysets().hasLocalLeader(route)
        ? calls.copysets().localMember(route)
        : Optional.empty();
  }

  private void readFromLeader(Read read) {
    calls.callLeader(read.subject, reply -> leaderAnswered(read, reply));
  }

  private void leaderAnswered(Read read, DataReply reply) {
    if (reply instanceof DataReply.Data) {
      calls.ports().metrics().read(read.length(), calls.copysets().hasLocalLeader(read.route()));
    }
    read.answer.accept(reply);
  }

  private void fetchFloor(Read read, Route.Target follower, ReadFloors.Floor floor, int stepsLeft) {
    boolean withData = read.length() <= MAX_BYTES_WITH_FLOOR;
    long sentNanos = now();
    calls.callLeader(
        withData ? read.withFloor() : read.floorOnly(),
        reply -> {
          if (reply instanceof DataReply.Data data) {
            if (data.floor() == 0) {
              pauseOf(follower).refused(now());
            } else {
              floor.confirm(data.floor(), sentNanos);
            }
          }
          if (withData) {
            leaderAnswered(read, reply);
          } else {
            step(read, floor.holdsAt(now()) ? stepsLeft : 0);
          }
        });
  }

  private void replied(Read read, Route.Target follower, DataReply reply, int stepsLeft) {
    switch (reply) {
      case DataReply.Data data when Call.damageOf(data, read.length()) == null -> {
        calls.ports().metrics().read(read.length(), /* local= */ true);
        calls.reports().servedLocally(read.subject, read.startedNanos, data);
        read.answer.accept(data);
      }
      case DataReply.Data _ -> {
        calls.ports().metrics().retried(ClientMetrics.Retry.CHECKSUM);
        readFromLeader(read);
      }
      case DataReply.NewIncarnation(long incarnation) -> {
        floors.learnIncarnation(read.route(), follower, incarnation);
        step(read, stepsLeft);
      }
      case DataReply.Failed failed -> {
        failed(read.route(), follower, failed.code());
        readFromLeader(read);
      }
      case DataReply.Done _, DataReply.Mismatch _ -> readFromLeader(read);
    }
  }

  private void failed(Route route, Route.Target follower, ErrorCode code) {
    if (code == ErrorCode.UNAVAILABLE || code == ErrorCode.UNSUPPORTED) {
      pauseOf(follower).refused(now());
    } else if (code == ErrorCode.DEADLINE_EXCEEDED) {
      pauseOf(follower).stalled(now());
    }
    // The replica may have moved, or its server may have another address.
    if (MEMBERS_MAY_HAVE_CHANGED.contains(code)) {
      calls.copysets().refresh(route.copyset());
    }
  }

  private LocalDiskPause pauseOf(Route.Target follower) {
    return pauses.computeIfAbsent(
        follower.member().replica().chunkserver(), _ -> new LocalDiskPause());
  }

  /** No read waits for the probe, so a disk that stays down delays nothing. */
  private void probeIfDue(Read read, Route.Target follower) {
    if (!pauseOf(follower).takeProbe(now())) {
      return;
    }
    send(
        read,
        follower,
        INCARNATION_QUERY,
        reply -> {
          if (reply instanceof DataReply.Failed failed) {
            failed(read.route(), follower, failed.code());
          } else {
            pauseOf(follower).resume(now());
          }
        });
  }

  private void send(
      Read read,
      Route.Target follower,
      DataRequest.AnyReplica condition,
      Consumer<DataReply> reply) {
    Attempt attempt = new Attempt(now(), reply);
    unanswered.add(attempt);
    sweepLater();
    DataRequest request =
        new DataRequest(
            calls.context(read.subject.id(), read.startedNanos, follower, timeout()),
            read.subject.place().address(),
            new DataRequest.Read(read.subject.operation().offset(), read.length(), condition));
    calls
        .ports()
        .transport()
        .send(
            follower.member(),
            request,
            lent -> {
              DataReply kept = calls.turn().beginsAtOnce() ? lent : lent.kept();
              calls.turn().enter(() -> end(attempt, kept));
            });
  }

  private void end(Attempt attempt, DataReply reply) {
    if (unanswered.remove(attempt) && !calls.session().isFenced()) {
      // The transport usually notices the timeout before the sweep does.
      boolean timedOut =
          reply instanceof DataReply.Failed failed && Call.isNoReply(failed) && isOverdue(attempt);
      attempt.reply.accept(timedOut ? NO_REPLY : reply);
    }
  }

  private boolean isOverdue(Attempt attempt) {
    return now() - attempt.sentNanos >= timeout().toNanos();
  }

  private void sweepLater() {
    if (!sweeping) {
      sweeping = true;
      var _ = calls.ports().loop().schedule(DataCalls.SWEEP, () -> calls.turn().enter(this::sweep));
    }
  }

  private void sweep() {
    sweeping = false;
    while (!unanswered.isEmpty() && isOverdue(unanswered.getFirst())) {
      end(unanswered.getFirst(), NO_REPLY);
    }
    if (!unanswered.isEmpty()) {
      sweepLater();
    }
  }

  /** Shorter than for a leader, because another replica is at hand. */
  private Duration timeout() {
    return calls.times().tryTimeout().dividedBy(4);
  }

  private long now() {
    return calls.ports().loop().nanoTime();
  }
}
