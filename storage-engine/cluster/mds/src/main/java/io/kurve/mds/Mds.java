package io.kurve.mds;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.metastore.MetaStore;
import io.kurve.core.security.NodeRequest;
import io.kurve.core.time.EventLoop;
import io.kurve.mds.backup.CopyImport;
import io.kurve.mds.cluster.RevisionsRecord;
import io.kurve.mds.leadership.Election;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.leadership.MdsPorts;
import io.kurve.mds.leadership.OtherLeader;
import io.kurve.mds.leadership.Timings;
import io.kurve.mds.metrics.ClusterFigures;
import io.kurve.mds.recovery.DiskRecovery;
import io.kurve.mds.recovery.DiskRecoveryOrder;
import io.kurve.mds.repair.RepairPolicy;
import io.kurve.protocol.control.MdsMethods;
import io.kurve.protocol.control.MdsServices;
import io.kurve.protocol.control.Precondition;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An MDS process's core: stands for election, and checks its leadership before and after every
 * request.
 *
 * <pre>
 *   any thread                 |  the loop
 *   request ---- bounded ------|-> leading? refusing? gathered? --> the term's service
 *   answer <-------------------|-- leadership still held by own clock? <-- reply
 * </pre>
 *
 * The second check covers reads too, so a process that was paused past its lease returns no stale
 * answer.
 */
public final class Mds implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Mds.class);
  private static final int MAX_REQUESTS = 4096;
  private static final Duration GATHERING_POLL = Duration.ofMillis(50);
  private static final Duration STANDBY_POLL = Duration.ofSeconds(1);
  private static final String ELECTION = "its election";

  private final MdsPorts ports;
  private final Timings timings;
  private final RepairPolicy repair;
  private final RequestObserver observer;
  private final HostAndPort address;
  private final Election election;
  private final OtherLeader other;
  private final MdsServices services = MdsMethods.guard(this::serve);
  private final AtomicInteger underWay = new AtomicInteger();
  private @Nullable LeaderServices leaderServices;

  /** Present until this MDS has seen a cluster in its store. */
  private @Nullable DiskRecovery diskRecovery;

  /** Present while this MDS leads the recovery from the disks. */
  private @Nullable MdsServices recoveryServices;

  private final CompletableFuture<Void> inPlace = new CompletableFuture<>();
  private boolean stopped;
  private volatile String waitsFor = "not started";

  /**
   * @param address of this process, which others are told when it leads
   */
  public Mds(
      MdsPorts ports,
      Timings timings,
      RepairPolicy repair,
      HostAndPort address,
      RequestObserver observer) {
    this.ports = ports;
    this.timings = timings;
    this.repair = repair;
    this.address = address;
    this.observer = observer;
    this.other = new OtherLeader(ports.loop(), ports.store(), address);
    this.election =
        new Election(
            ports.loop(),
            ports.store(),
            ports.random(),
            Bytes.ofText(address.toString()),
            timings,
            new ElectionListener());
  }

  /**
   * As {@link #start}, but as the leader of an empty store, this MDS first fills the store from the
   * disks.
   */
  public void startFromDisks(DiskRecoveryOrder order) {
    diskRecovery = new DiskRecovery(ports, timings, order, Tables::newImage);
    start();
  }

  public void start() {
    waitsFor = ELECTION;
    ports
        .loop()
        .execute(() -> {
          election.start();
          lookForAnother();
        });
  }

  /** Gives the leadership back; requests under way get NOT_LEADER. */
  @Override
  public void close() {
    var _ = stop();
  }

  /** As {@link #close}; ends, and always well, when another can lead. */
  public CompletionStage<Void> stop() {
    CompletableFuture<Void> over = new CompletableFuture<>();
    ports
        .loop()
        .execute(() -> {
          stopped = true;
          CompletionStage<?> givenBack = election.close();
          endTerm("this MDS is stopping");
          var _ = givenBack.thenRun(() -> over.complete(null));
        });
    return over;
  }

  /** A standby that knows the leader is in its place: nothing better is to be expected of it. */
  private void lookForAnother() {
    if (stopped) {
      return;
    }
    if (leaderServices == null) {
      var _ = other.look().thenAccept(this::standBy);
    }
    dropObeyedOrder();
    EventLoop.Timer _ = ports.loop().schedule(STANDBY_POLL, this::lookForAnother);
  }

  /**
   * A standby must not keep an order that another MDS has obeyed (rule 60). The next poll repeats a
   * failed read.
   */
  private void dropObeyedOrder() {
    if (diskRecovery != null && recoveryServices == null) {
      var _ =
          CopyImport.holdsCluster(ports.store())
              .thenAcceptAsync(
                  recovered -> {
                    if (recovered && recoveryServices == null) {
                      diskRecovery = null;
                    }
                  },
                  ports.loop());
    }
  }

  private void standBy(Optional<HostAndPort> leader) {
    if (leaderServices == null && recoveryServices == null && !stopped) {
      waitsFor = leader.isPresent() ? "" : ELECTION;
      if (leader.isPresent()) {
        boolean _ = inPlace.complete(null);
      }
    }
  }

  /** Any thread may call the services; every call passes the leader check. */
  public MdsServices services() {
    return services;
  }

  /**
   * As {@link #services}, but a node gets only published volumes.
   *
   * @param nodeRequest is asked on the caller's thread; empty unless a node's call concerns a
   *     volume
   */
  public MdsServices servicesForPublished(Supplier<Optional<NodeRequest>> nodeRequest) {
    return MdsMethods.guard(
        new MdsMethods.Guard() {
          @Override
          public <T> CompletionStage<T> serve(
              String operation,
              Precondition needs,
              Function<MdsServices, CompletionStage<T>> call) {
            Optional<NodeRequest> request = nodeRequest.get();
            return request.isEmpty()
                ? Mds.this.serve(operation, needs, call)
                : submit(operation, needs, call, term -> term.callAsNode(request.get(), call));
          }
        });
  }

  /** For metrics, so not counted as a request. Empty unless this MDS leads from start to end. */
  CompletionStage<Optional<ClusterFigures>> figures() {
    return CompletableFuture.supplyAsync(() -> Optional.ofNullable(leaderServices), ports.loop())
        .thenCompose(leader ->
            leader
                .map(this::figuresOf)
                .orElseGet(() -> CompletableFuture.completedStage(Optional.empty())))
        .exceptionallyCompose(failure ->
            LeaderContext.cause(failure) instanceof KurveException
                ? CompletableFuture.completedStage(Optional.empty())
                : CompletableFuture.failedStage(failure));
  }

  private CompletionStage<Optional<ClusterFigures>> figuresOf(LeaderServices term) {
    return term.census()
        .take()
        .thenApply(figures -> figures.filter(_ -> refusal(term, Precondition.LEADER).isEmpty()));
  }

  /** Ends when for the first time it serves, or stands by for another that leads. */
  public CompletionStage<Void> inPlace() {
    return inPlace;
  }

  /** Why it neither serves nor stands by; empty when it does. Any thread may ask. */
  public Optional<String> notReady() {
    String now = waitsFor;
    return now.isEmpty() ? Optional.empty() : Optional.of("waits for " + now);
  }

  private <T> CompletionStage<T> serve(
      String operation, Precondition needs, Function<MdsServices, CompletionStage<T>> call) {
    return submit(operation, needs, call, term -> call.apply(term.services()));
  }

  private <T> CompletionStage<T> submit(
      String operation,
      Precondition needs,
      Function<MdsServices, CompletionStage<T>> duringRecovery,
      Function<LeaderServices, CompletionStage<T>> call) {
    CompletableFuture<T> answer = new CompletableFuture<>();
    if (underWay.incrementAndGet() > MAX_REQUESTS) {
      underWay.decrementAndGet();
      boolean _ =
          answer.completeExceptionally(
              new KurveException(
                  ErrorCode.OVERLOAD,
                  MAX_REQUESTS + " requests are in flight at the MDS",
                  "try again later"));
      return answer;
    }
    ports
        .loop()
        .execute(() -> {
          long startedNanos = ports.loop().nanoTime();
          Request<T> request = new Request<>(operation, startedNanos, answer);
          if (recoveryServices == null) {
            enter(request, needs, call);
          } else {
            var _ =
                duringRecovery
                    .apply(recoveryServices)
                    .whenComplete((value, failure) -> {
                      if (failure == null) {
                        succeed(request, value);
                      } else {
                        fail(request, failure);
                      }
                    });
          }
        });
    return answer;
  }

  private record Request<T>(String operation, long startedNanos, CompletableFuture<T> answer) {}

  private <T> void enter(
      Request<T> request, Precondition needs, Function<LeaderServices, CompletionStage<T>> call) {
    LeaderServices now = leaderServices;
    Optional<KurveException> refusal =
        refusal(now, needs == Precondition.REPORT ? Precondition.LEADER : needs);
    if (now == null || refusal.isPresent()) {
      refuse(request, refusal.orElseGet(this::notLeader));
      return;
    }
    if (needs == Precondition.READY && !now.gathered()) {
      EventLoop.Timer _ = ports.loop().schedule(GATHERING_POLL, () -> enter(request, needs, call));
      return;
    }
    CompletionStage<T> reply;
    try {
      reply = call.apply(now);
    } catch (KurveException refused) {
      fail(request, refused);
      return;
    }
    var _ =
        reply.whenComplete((value, failure) -> {
          if (failure != null) {
            fail(request, failure);
            return;
          }
          Optional<KurveException> late = refusal(now, needs);
          if (late.isPresent()) {
            refuse(request, late.get());
          } else {
            succeed(request, value);
          }
        });
  }

  private Optional<KurveException> refusal(@Nullable LeaderServices asked, Precondition needs) {
    if (asked == null) {
      return Optional.of(notLeader());
    }
    if (needs != Precondition.LEADER || asked.ended()) {
      Optional<KurveException> refusal = asked.refusal();
      if (refusal.isPresent()) {
        return refusal;
      }
    }
    if (!election.holds()) {
      return Optional.of(notLeader());
    }
    return needs == Precondition.READY ? asked.recovering() : Optional.empty();
  }

  private KurveException notLeader() {
    return notLeader(Optional.empty());
  }

  private KurveException notLeader(Optional<HostAndPort> leader) {
    return KurveException.notLeader(
        address + " is not the leader" + leader.map(known -> "; the leader is " + known).orElse(""),
        leader.isPresent()
            ? "ask the leader"
            : "ask another MDS, or try again; if none leads, check that the metadata store has a majority",
        leader);
  }

  /** Who is not the leader says who is. */
  private <T> void refuse(Request<T> request, KurveException why) {
    if (why.code() != ErrorCode.NOT_LEADER || leaderServices != null) {
      fail(request, why);
      return;
    }
    var _ = other.look().thenAccept(leader -> fail(request, notLeader(leader)));
  }

  private <T> void succeed(Request<T> request, T value) {
    finish(request, Optional.empty());
    boolean _ = request.answer().complete(value);
  }

  private <T> void fail(Request<T> request, Throwable failure) {
    if (LeaderContext.cause(failure) instanceof KurveException known) {
      finish(request, Optional.of(known.code()));
      boolean _ = request.answer().completeExceptionally(known);
    } else {
      finish(request, Optional.of(ErrorCode.INTERNAL));
      throw ports.faults().halt("request " + request.operation() + " failed", failure);
    }
  }

  private void finish(Request<?> request, Optional<ErrorCode> error) {
    underWay.decrementAndGet();
    observer.answered(
        request.operation(),
        Duration.ofNanos(ports.loop().nanoTime() - request.startedNanos()),
        error);
  }

  private void recoverFromDisks(DiskRecovery recovery, MetaStore.Leadership leadership) {
    recoveryServices = new DiskRecoveryServices(recovery, address).all();
    // Chunkservers must be able to start, and to reach this MDS.
    waitsFor = "";
    boolean _ = inPlace.complete(null);
    recovery.begin(() -> {
      diskRecovery = null;
      election.resign(leadership, "the metadata store holds the cluster: a new term begins");
    });
  }

  private void endTerm(String why) {
    recoveryServices = null;
    if (diskRecovery != null) {
      diskRecovery.pause();
    }
    if (leaderServices != null) {
      LOG.info("no longer the leader: {}", why);
      leaderServices.end(why);
      leaderServices = null;
    }
    waitsFor = ELECTION;
  }

  private final class ElectionListener implements Election.Listener {
    @Override
    public void elected(MetaStore.Leadership leadership, RevisionsRecord revisions) {
      if (diskRecovery != null) {
        recoverFromDisks(diskRecovery, leadership);
        return;
      }
      waitsFor = "the metadata store to be read";
      leaderServices =
          new LeaderServices(
              ports,
              timings,
              repair,
              address,
              leadership,
              revisions,
              new LeaderServices.Listener() {
                @Override
                public void deposed(String why) {
                  election.resign(leadership, why);
                }

                @Override
                public void loaded() {
                  waitsFor = "";
                  boolean _ = inPlace.complete(null);
                }
              });
      leaderServices.begin();
    }

    @Override
    public void lost(String why) {
      endTerm(why);
    }
  }
}
