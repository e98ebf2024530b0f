package io.kurve.client.volume;

import io.kurve.client.volume.ClientMetrics.Retry;
import io.kurve.core.checksum.BlockChecksum;
import io.kurve.core.data.DataReply;
import io.kurve.core.data.DataRequest;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.RequestId;
import io.kurve.core.time.Backoff;
import io.kurve.core.unit.Geometry;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One sub-request under one id, over all its tries.
 *
 * <pre>
 *            +--------- other member at once, a few times ---------+
 *            v                                                     |
 *   attempt --> sent --(UNAVAILABLE, NOT_LEADER, silence)----------+
 *      ^          |                                                |
 *      |          +--(OVERLOAD, UNKNOWN_OUTCOME, REFUSED, ...)--> back off
 *      |          |                                                |
 *      +----------|------------------------------------------------+
 *                 +--(Done, Data, Mismatch, final error)--> ended
 * </pre>
 *
 * A late success of an earlier try counts: the id is the same, so it is an answer to the same
 * request. A late failure does not, but for FENCED.
 */
final class Call {
  private static final int WAITS_BEFORE_REFRESH = 3;

  /** Their back-offs are half a second together. */
  private static final int OVERLOADS_IN_WINDOW = 8;

  private final DataCalls calls;
  private final Subject subject;
  private final Consumer<DataReply> answer;
  private final Backoff backOff;
  private final long startedNanos;
  private Optional<Route.Target> target = Optional.empty();
  private @Nullable WriteWindow window;
  private Duration timeout;
  private String lastTrouble = "no replica answered";
  private long sentNanos;
  private int tries;
  private int waits;
  private int atOnce;
  private boolean awaitingReply;
  private boolean stalled;
  private boolean ended;

  Call(DataCalls calls, Subject subject, Consumer<DataReply> answer) {
    this.calls = calls;
    this.subject = subject;
    this.answer = answer;
    this.backOff = calls.times().backoff(calls.ports().random());
    this.startedNanos = calls.ports().loop().nanoTime();
    this.timeout = calls.times().tryTimeout();
    this.atOnce = subject.place().route().size();
  }

  record Subject(RequestId id, DataCalls.Place place, DataRequest.Operation operation) {}

  Subject subject() {
    return subject;
  }

  long startedNanos() {
    return startedNanos;
  }

  int tries() {
    return tries;
  }

  String lastTrouble() {
    return lastTrouble;
  }

  boolean isStalled() {
    return stalled;
  }

  void markStalled() {
    stalled = true;
  }

  void attemptIn(WriteWindow entered) {
    window = entered;
    attempt();
  }

  /** When all else is done: the next write goes where this one has learned to go. */
  private void leaveWindow() {
    WriteWindow left = window;
    if (left != null) {
      window = null;
      calls.turn().enter(() -> left.leave(this));
    }
  }

  void attempt() {
    if (ended || calls.session().isFenced()) {
      return;
    }
    target = route().target();
    if (target.isEmpty()) {
      awaitingReply = false;
      leaveWindow();
      if (route().isDead()) {
        // In a later turn, because the caller may be iterating over the unanswered calls.
        var _ =
            calls.ports().loop().schedule(Duration.ZERO, () -> calls.turn().enter(this::endAsLost));
      } else {
        tryAgainLater();
      }
      return;
    }
    int thisTry = ++tries;
    awaitingReply = true;
    sentNanos = calls.ports().loop().nanoTime();
    send(
        target.get(),
        subject.operation(),
        timeout,
        lent -> {
          DataReply reply = calls.turn().beginsAtOnce() ? lent : lent.kept();
          calls.turn().enter(() -> replied(thisTry, reply));
        });
  }

  private void endAsLost() {
    if (!ended && !calls.session().isFenced()) {
      end(
          new DataReply.Failed(
              ErrorCode.DATA_LOST,
              Optional.empty(),
              route().copyset() + " has lost every replica"));
    }
  }

  private void send(
      Route.Target to, DataRequest.Operation what, Duration remaining, Consumer<DataReply> reply) {
    DataRequest request =
        new DataRequest(
            calls.context(subject.id(), startedNanos, to, remaining),
            subject.place().address(),
            what);
    calls.ports().transport().send(to.member(), request, reply);
  }

  boolean isAwaitingReply() {
    return awaitingReply;
  }

  /**
   * Asks all but the one that is waited for to read a block, which only a leader does. What they
   * say about the leader is of no use: until they have elected they name the one that is gone.
   */
  void probeOthers() {
    DataRequest.Read probe =
        new DataRequest.Read(subject.operation().offset(), Geometry.BLOCK_BYTES);
    for (Route.Target other : route().others(target.orElseThrow().member())) {
      if (route().startProbe(other.member())) {
        send(
            other,
            probe,
            calls.times().tryTimeout(),
            reply -> {
              boolean leads = reply instanceof DataReply.Data;
              calls.turn().enter(() -> probeEnded(other, leads));
            });
      }
    }
  }

  private void probeEnded(Route.Target probed, boolean leads) {
    route().endProbe(probed.member());
    if (leads) {
      calls.foundLeader(route(), probed.member().replica());
    }
  }

  /** Waits no longer for anybody else. */
  void leaveFor(ReplicaId leader) {
    if (awaitingReply && !target.orElseThrow().member().replica().equals(leader)) {
      trouble(Retry.SILENCE);
      attempt();
    }
  }

  void followMovedMember() {
    if (awaitingReply && target.filter(asked -> route().hasMoved(asked.member())).isPresent()) {
      awaitingReply = false;
      attempt();
    }
  }

  private void timedOut() {
    trouble(Retry.SILENCE);
    // The server may have another address now: the others would name that server again and again.
    askForMembers();
    tryAnotherMember();
  }

  private boolean isOverdue() {
    return calls.ports().loop().nanoTime() - sentNanos >= timeout.toNanos();
  }

  private void replied(int ofTry, DataReply reply) {
    if (ended || calls.session().isFenced()) {
      return;
    }
    boolean isLatest = ofTry == tries && awaitingReply;
    switch (reply) {
      case DataReply.Done done -> end(done);
      case DataReply.Data data -> {
        @Nullable String damage = damageOf(data, subject.operation().length());
        if (damage == null) {
          end(data);
        } else if (isLatest) {
          lastTrouble = damage;
          trouble(Retry.CHECKSUM);
          tryAgainLater();
        }
      }
      case DataReply.Mismatch _, DataReply.NewIncarnation _ -> {
        if (isLatest) {
          end(reply);
        }
      }
      case DataReply.Failed failed -> {
        if (failed.code() == ErrorCode.FENCED) {
          calls.session().fence(failed.why());
        } else if (isLatest) {
          failed(failed);
        }
      }
    }
  }

  static @Nullable String damageOf(DataReply.Data data, int length) {
    if (data.data().remaining() != length
        || data.checksums().length != length / Geometry.BLOCK_BYTES) {
      return "a reply of the wrong length";
    }
    return Arrays.equals(BlockChecksum.ofBlocks(data.data()), data.checksums())
        ? null
        : "data corrupted in transit";
  }

  private void failed(DataReply.Failed failure) {
    lastTrouble = failure.code() + " " + failure.why();
    if (isOverdue() && isNoReply(failure)) {
      timedOut();
      return;
    }
    switch (failure.code()) {
      case DATA_LOST, INVALID_ARGUMENT, UNSUPPORTED -> end(failure);
      case NOT_LEADER -> {
        trouble(Retry.NOT_LEADER);
        followHint(failure);
      }
      case UNAVAILABLE, DEADLINE_EXCEEDED -> {
        trouble(Retry.UNAVAILABLE);
        askForMembers();
        tryAnotherMember();
      }
      case OVERLOAD -> {
        trouble(Retry.OVERLOAD);
        tryAgainLater();
      }
      case UNKNOWN_OUTCOME -> {
        trouble(Retry.UNKNOWN_OUTCOME);
        // A paused leader's requests end like this: who stays with it may stay for ever.
        if (failure.leader().isEmpty() || !route().follow(failure.leader().get())) {
          moveOn();
        }
        tryAgainLater();
      }
      case REFUSED -> {
        trouble(Retry.REFUSED);
        askForMembers();
        moveOn();
        tryAgainLater();
      }
      case NOT_FOUND,
          ALREADY_EXISTS,
          ATTACHED_ELSEWHERE,
          IN_USE,
          NO_SPACE,
          FENCED,
          BAD_STORE,
          KEY_UNAVAILABLE,
          INTERNAL -> {
        trouble(Retry.OTHER);
        askForMembers();
        moveOn();
        tryAgainLater();
      }
    }
  }

  /** Whether this is how the transport reports that the time is over. */
  static boolean isNoReply(DataReply.Failed failure) {
    return failure.leader().isEmpty()
        && (failure.code() == ErrorCode.UNAVAILABLE || failure.code() == ErrorCode.UNKNOWN_OUTCOME);
  }

  private void trouble(Retry why) {
    awaitingReply = false;
    // The next one would be refused as well.
    if (why != Retry.OVERLOAD || waits >= OVERLOADS_IN_WINDOW) {
      leaveWindow();
    }
    calls.ports().metrics().retried(why);
    if (isOverdue()) {
      Duration longest = calls.times().longestTryTimeout();
      Duration doubled = timeout.multipliedBy(2);
      timeout = doubled.compareTo(longest) < 0 ? doubled : longest;
    }
  }

  private void followHint(DataReply.Failed failure) {
    if (failure.leader().isEmpty()) {
      tryAnotherMember();
    } else if (route().follow(failure.leader().get())) {
      tryAtOnceOrLater();
    } else {
      askForMembers();
      tryAnotherMember();
    }
  }

  private void tryAnotherMember() {
    moveOn();
    tryAtOnceOrLater();
  }

  private void moveOn() {
    target.ifPresent(t -> route().moveOnFrom(t.member()));
  }

  private void tryAtOnceOrLater() {
    if (atOnce > 0) {
      atOnce--;
      attempt();
    } else {
      tryAgainLater();
    }
  }

  private void tryAgainLater() {
    waits++;
    if (waits >= WAITS_BEFORE_REFRESH || target.isEmpty()) {
      askForMembers();
    }
    atOnce = route().size();
    Duration delay = backOff.next();
    var unused = calls.ports().loop().schedule(delay, () -> calls.turn().enter(this::attempt));
  }

  private void askForMembers() {
    calls.copysets().refresh(route().copyset());
  }

  Route route() {
    return subject.place().route();
  }

  private void end(DataReply reply) {
    ended = true;
    leaveWindow();
    calls.ended(this);
    calls.reports().ended(this, reply);
    answer.accept(reply);
  }
}
