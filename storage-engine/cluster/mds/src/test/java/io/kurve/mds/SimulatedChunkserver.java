package io.kurve.mds;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreGeneration;
import io.kurve.core.id.StoreId;
import io.kurve.core.id.StoreStart;
import io.kurve.core.log.LogPosition;
import io.kurve.core.metadata.ChunkserverCommands.Authority;
import io.kurve.core.metadata.ChunkserverRegistry.Addresses;
import io.kurve.core.metadata.ChunkserverRegistry.HeartbeatReply;
import io.kurve.core.metadata.ChunkserverRegistry.Newcomer;
import io.kurve.core.metadata.ChunkserverRegistry.Registration;
import io.kurve.core.metadata.ChunkserverReport;
import io.kurve.core.metadata.ChunkserverReport.Capacity;
import io.kurve.core.metadata.ChunkserverReport.CopysetReport;
import io.kurve.core.metadata.ChunkserverReport.Seen;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.time.EventLoop;
import io.kurve.mds.FakeChunkservers.FakeCopyset;
import io.kurve.protocol.control.MdsServices;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One idle disk of {@link SimulatedDisks}. It registers at each start of its pod, and then reports
 * the replicas that {@link FakeChunkservers} has for it. Only the disks' loop calls this class.
 */
final class SimulatedChunkserver {
  private static final Logger LOG = LoggerFactory.getLogger(SimulatedChunkserver.class);

  private static final int SLOTS_OF_4_TIB = 260_000;
  private static final long LAST_INDEX = 1;
  private static final Capacity CAPACITY =
      new Capacity(
          SLOTS_OF_4_TIB,
          0,
          TestCluster.GIB,
          0,
          ClusterFormat.NEWEST,
          0,
          SLOTS_OF_4_TIB,
          TestCluster.GIB);

  record Surroundings(
      ClusterId cluster, MdsServices mds, FakeChunkservers copysets, EventLoop loop) {}

  record Pod(String uid, StoreId store, String disk, String node, String address) {
    static Pod parse(String line) {
      String[] words = line.split(" ");
      return new Pod(words[0], StoreId.parse(words[1]), words[2], words[3], words[4]);
    }
  }

  private enum State {
    REGISTERING,
    CATCHING_UP,
    READY
  }

  private final Surroundings surroundings;
  private final FakeChunkservers copysets;
  private @Nullable Pod pod;
  private State state = State.REGISTERING;
  private Optional<ChunkserverId> id = Optional.empty();
  private long generation;
  private Seen seen = TestCluster.Disk.seen(0, 0, 0, 1);

  SimulatedChunkserver(Surroundings surroundings) {
    this.surroundings = surroundings;
    this.copysets = surroundings.copysets();
  }

  /** Restarts the chunkserver, unless it runs in this pod already. */
  void run(Pod next) {
    if (!next.equals(pod)) {
      stop();
      pod = next;
      generation++;
    }
  }

  void stop() {
    pod = null;
    state = State.REGISTERING;
    id.ifPresent(copysets.down::add);
  }

  /** The pod's UID, once the chunkserver has caught up. */
  Optional<String> readyPod() {
    return Optional.ofNullable(pod).filter(_ -> state == State.READY).map(Pod::uid);
  }

  /**
   * @param term rises with the time, so that the newest report names a copyset's leader
   */
  void report(Function<ReplicaId, List<FakeCopyset>> held, long term) {
    Pod current = pod;
    if (current == null) {
      return;
    }
    Optional<ReplicaId> replica = id.map(known -> new ReplicaId(known, current.store()));
    List<FakeCopyset> own = replica.map(held).orElse(List.of());
    switch (state) {
      case REGISTERING -> register(current, own);
      case CATCHING_UP, READY -> heartbeat(current, replica.orElseThrow(), own, term);
    }
  }

  private void register(Pod current, List<FakeCopyset> own) {
    HostAndPort place = new HostAndPort(current.address(), 7410);
    Map<CopysetKey, Long> durable =
        own.stream().collect(Collectors.toMap(copyset -> copyset.key, _ -> LAST_INDEX));
    Newcomer newcomer =
        new Newcomer(
            surroundings.cluster(),
            current.store(),
            id,
            start(),
            new Addresses(place, place, place),
            current.node(),
            current.disk(),
            CAPACITY,
            seen(current),
            durable);
    onReply(
        current,
        surroundings.mds().chunkservers().register(newcomer),
        registration -> {
          switch (registration) {
            case Registration.Confirmed confirmed -> {
              id = Optional.of(confirmed.id());
              copysets.down.remove(confirmed.id());
              state = State.CATCHING_UP;
            }
            case Registration.Unconfirmed(String why) ->
                LOG.error("the MDS does not confirm disk {}: {}", current.disk(), why);
          }
        });
  }

  private void heartbeat(Pod current, ReplicaId replica, List<FakeCopyset> own, long term) {
    ChunkserverReport report =
        new ChunkserverReport(
            replica,
            start(),
            seen(current),
            CAPACITY,
            Optional.empty(),
            own.stream().map(copyset -> report(replica, copyset, term)).toList(),
            List.of());
    onReply(
        current,
        surroundings.mds().chunkservers().heartbeat(report.withHost(current.node())),
        this::obey);
  }

  private CopysetReport report(ReplicaId replica, FakeCopyset copyset, long term) {
    boolean leads = copysets.leader(copyset).filter(replica::equals).isPresent();
    List<ReplicaId> followers =
        copyset.replicas.stream()
            .filter(other -> !other.equals(replica) && !copysets.down.contains(other.chunkserver()))
            .toList();
    return new CopysetReport(
        copyset.key,
        leads,
        term,
        LAST_INDEX,
        LAST_INDEX,
        copyset.membership,
        List.of(),
        0,
        false,
        leads ? followers : List.of(),
        new LogPosition(1, LAST_INDEX));
  }

  private void obey(HeartbeatReply reply) {
    Authority authority = reply.authority();
    seen =
        seen.raisedBy(
            TestCluster.Disk.seen(
                authority.term().value(), authority.metastoreRevision(), authority.highestId(), 1));
    reply.founding().forEach(copysets::found);
    reply.successors().forEach((key, next) -> copysets.copyset(key.id()).heir = Optional.of(next));
    if (reply.caughtUp()) {
      state = State.READY;
    }
  }

  /** Ignores the reply to an earlier start. */
  private <T> void onReply(Pod current, CompletionStage<T> call, Consumer<T> action) {
    long caller = generation;
    var _ =
        call.thenAcceptAsync(
                reply -> {
                  if (pod != null && generation == caller) {
                    action.accept(reply);
                  }
                },
                surroundings.loop())
            .whenComplete((_, failure) -> {
              if (failure != null) {
                LOG.warn("disk {} will report again", current.disk(), failure);
              }
            });
  }

  private StoreStart start() {
    return new StoreStart(new StoreGeneration(generation), generation);
  }

  private Seen seen(Pod current) {
    return seen.withCopyRevision(copysets.copies.revisionOn(current.store()));
  }
}
