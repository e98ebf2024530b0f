package io.kurve.client.volume;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.data.DataReply;
import io.kurve.core.data.DataRequest;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.RequestId;
import io.kurve.core.metadata.Volume;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * All sub-requests of one volume that have no answer yet. A periodic sweep looks for the successor
 * of a slow leader (ADR 056), and logs when I/O stalls and resumes.
 */
final class DataCalls {
  private static final Logger LOG = LoggerFactory.getLogger(DataCalls.class);
  static final Duration SWEEP = Duration.ofMillis(250);
  private static final long STALL_NANOS = Duration.ofSeconds(5).toNanos();

  /** The usual election timeout: a leader that is gone has no successor sooner. */
  private static final long PROBE_NANOS = Duration.ofSeconds(1).toNanos();

  private final VolumePorts ports;
  private final VolumeLimits limits;
  private final Session session;
  private final Copysets copysets;
  private final NumberWindow window;
  private final Turn turn;
  private final RequestReports reports;
  private final ReadFloors floors = new ReadFloors();
  private final LocalReads localReads;
  private final Set<Call> unanswered = new LinkedHashSet<>();
  private final Map<Route, WriteWindow> writeWindows = new HashMap<>();
  private boolean sweeping;
  private int stalled;

  DataCalls(
      VolumePorts ports,
      VolumeLimits limits,
      Session session,
      Copysets copysets,
      NumberWindow window,
      Turn turn) {
    this.ports = ports;
    this.limits = limits;
    this.session = session;
    this.copysets = copysets;
    this.window = window;
    this.turn = turn;
    this.reports = new RequestReports(ports, session, limits.slow());
    this.localReads = new LocalReads(this, floors, window);
    session.onFenced(this::forgetAll);
  }

  /**
   * Sends until there is an answer that no other try can change.
   *
   * @param answer gets Done, Data with the length and checksums that it must have, Mismatch, or a
   *     Failed that is final; nothing at all once the attachment is fenced
   */
  void call(
      RequestId id, Place place, DataRequest.Operation operation, Consumer<DataReply> answer) {
    Call.Subject subject = new Call.Subject(id, place, operation);
    if (operation instanceof DataRequest.Read) {
      localReads.read(subject, answer);
    } else {
      callLeader(
          subject,
          reply -> {
            floors.changed(place, operation, reply);
            answer.accept(reply);
          });
    }
  }

  /** As {@link #call}, but never asks a follower. */
  void callLeader(Call.Subject subject, Consumer<DataReply> answer) {
    Call call = new Call(this, subject, answer);
    unanswered.add(call);
    if (subject.operation() instanceof DataRequest.Write) {
      writeWindows
          .computeIfAbsent(call.route(), _ -> new WriteWindow(limits.bytesToCopyset()))
          .enter(call);
    } else {
      call.attempt();
    }
    sweepLater();
  }

  /** A chunk and the route to its copyset. */
  record Place(ChunkAddress address, Route route) {}

  VolumePorts ports() {
    return ports;
  }

  VolumeLimits.RetryTimes times() {
    return limits.retry();
  }

  Session session() {
    return session;
  }

  Copysets copysets() {
    return copysets;
  }

  RequestReports reports() {
    return reports;
  }

  Turn turn() {
    return turn;
  }

  DataRequest.Context context(
      RequestId id, long startedNanos, Route.Target target, Duration remaining) {
    Volume volume = session.volume();
    return new DataRequest.Context(
        session.cluster(),
        target.member().replica().store(),
        target.copyset(),
        id,
        window.answeredBelow(),
        volume.sequence(),
        remaining,
        Duration.ofNanos(ports.loop().nanoTime() - startedNanos));
  }

  void ended(Call call) {
    unanswered.remove(call);
    if (call.isStalled() && --stalled == 0) {
      LOG.info("volume '{}': I/O has resumed", session.volume().name());
    }
    if (call.isStalled()) {
      ports.metrics().stalled(-1);
    }
  }

  /** That replica has served a probe. */
  void foundLeader(Route route, ReplicaId leader) {
    if (route.follow(leader)) {
      unanswered.stream()
          .filter(call -> call.route() == route)
          .forEach(call -> call.leaveFor(leader));
    }
  }

  private void sweepLater() {
    if (!sweeping) {
      sweeping = true;
      var unused = ports.loop().schedule(SWEEP, () -> turn.enter(this::sweep));
    }
  }

  private void sweep() {
    sweeping = false;
    long now = ports.loop().nanoTime();
    Set<Route> probed = new HashSet<>();
    for (Call call : unanswered) {
      if (!call.isStalled() && now - call.startedNanos() >= STALL_NANOS) {
        call.markStalled();
        ports.metrics().stalled(1);
        if (stalled++ == 0) {
          LOG.warn(
              "volume '{}': no answer from {} for {} s, request {}, last error: {}. I/O"
                  + " is stalled and resumes when a majority of the copyset's chunkservers is"
                  + " back",
              session.volume().name(),
              call.route().copyset(),
              Duration.ofNanos(now - call.startedNanos()).toSeconds(),
              call.subject().id(),
              call.lastTrouble());
        }
      }
      if (call.isAwaitingReply()
          && now - call.startedNanos() >= PROBE_NANOS
          && probed.add(call.route())) {
        call.probeOthers();
      }
      call.followMovedMember();
    }
    if (!unanswered.isEmpty()) {
      sweepLater();
    }
  }

  private void forgetAll() {
    ports.metrics().stalled(-stalled);
    stalled = 0;
    unanswered.clear();
    writeWindows.clear();
  }
}
