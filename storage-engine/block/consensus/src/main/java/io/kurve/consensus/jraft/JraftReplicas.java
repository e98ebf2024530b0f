package io.kurve.consensus.jraft;

import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.util.Endpoint;
import io.kurve.consensus.RaftTransport;
import io.kurve.consensus.wal.GroupLogs;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.FaultHandler;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.Membership;
import io.kurve.core.log.ReplicatedLog;
import io.kurve.core.log.ReplicatedLogs;
import io.kurve.core.log.ReplicatedStateMachine;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The replicas of one chunkserver on sofa-jraft. Made once, when the store is open and the
 * transport is not yet listening; closed before the WAL and the transport.
 */
public final class JraftReplicas implements ReplicatedLogs {
  private final GroupLogs logs;
  private final ReplicaContext context;
  private final Endpoint endpoint;
  private final Map<CopysetKey, Open> replicas = new ConcurrentHashMap<>();

  /**
   * @param self this chunkserver bound to its store
   * @param persistence runs the slow half of checkpoints; two threads or so
   */
  public JraftReplicas(
      ReplicaId self,
      GroupLogs logs,
      RaftTransport transport,
      FaultHandler faults,
      Executor persistence,
      LeaseClock clock,
      ReplicationSettings settings) {
    JraftProcess.prepare();
    this.logs = logs;
    ScheduledExecutorService heartbeats = heartbeatThread();
    this.context =
        new ReplicaContext(
            self,
            new WalAdmission(logs, settings.fullPercent()),
            transport,
            new SharedHeartbeats(
                transport,
                flush -> {
                  var _ =
                      heartbeats.schedule(
                          flush, SharedHeartbeats.GATHERED.toNanos(), TimeUnit.NANOSECONDS);
                }),
            faults,
            clock,
            settings,
            new ReplicaContext.Executors(
                persistence,
                Executors.newVirtualThreadPerTaskExecutor(),
                new CatchUpThreads(),
                heartbeats,
                NodeSettings.failureThreads()));
    this.endpoint = PeerNames.peer(self).getEndpoint();
    // jraft starts no node for which no server is registered; ours is the transport.
    NodeManager.getInstance().addAddress(endpoint);
    transport.receiver(this::received);
  }

  /**
   * Heartbeats get a platform thread: virtual threads sometimes wait for the disk, and a lease
   * can't.
   */
  private static ScheduledExecutorService heartbeatThread() {
    return new ScheduledThreadPoolExecutor(
        1,
        Thread.ofPlatform().daemon().name("raft-heartbeats").factory(),
        new ThreadPoolExecutor.DiscardPolicy());
  }

  private void received(
      ReplicaId sender,
      CopysetKey copyset,
      int kind,
      ByteBuffer request,
      RaftTransport.Responder responder) {
    if (kind == SharedHeartbeats.KIND) {
      if (!SharedHeartbeats.received(sender, request, this::received, responder)) {
        ReplicaInbox.refuse(responder, RaftError.EINVAL, "malformed heartbeats from " + sender);
      }
      return;
    }
    Open open = replicas.get(copyset);
    ReplicaInbox inbox = open == null ? null : open.inbox;
    if (inbox == null) {
      ReplicaInbox.refuse(responder, RaftError.ENOENT, copyset + " is not open here");
      return;
    }
    inbox.received(sender, kind, request, responder);
  }

  @Override
  public Set<CopysetKey> members() {
    return logs.groups();
  }

  @Override
  public <R> ReplicatedLog<R> open(
      CopysetKey copyset, Membership initial, ReplicatedStateMachine<R> stateMachine) {
    Open place = new Open();
    if (replicas.putIfAbsent(copyset, place) != null) {
      throw new KurveException(ErrorCode.IN_USE, copyset + " is open already", "close it first");
    }
    boolean started = false;
    try {
      JraftReplica<R> replica =
          new JraftReplica<>(
              context,
              copyset,
              logs.bootstrap(copyset, initial),
              stateMachine,
              logs.initialMembers(copyset).orElse(initial),
              () -> replicas.remove(copyset, place));
      place.replica = replica;
      place.inbox = replica.start();
      started = true;
      return replica;
    } finally {
      if (!started) {
        replicas.remove(copyset, place);
      }
    }
  }

  @Override
  public void purge(CopysetKey copyset) {
    Open open = replicas.get(copyset);
    if (open != null && open.replica != null) {
      open.replica.close();
    }
    logs.purge(copyset);
  }

  @Override
  public LogSpace space() {
    return logs.space();
  }

  @Override
  public void close() {
    for (Open open : List.copyOf(replicas.values())) {
      if (open.replica != null) {
        open.replica.close();
      }
    }
    NodeManager.getInstance().removeAddress(endpoint);
    // The executor for tasks stays open, because the transport still fails its pending requests.
    context.executors().heartbeats().shutdownNow();
    context.executors().failures().shutdownGracefully();
  }

  /** Messages are refused until the inbox is there. */
  private static final class Open {
    volatile @Nullable JraftReplica<?> replica;
    volatile @Nullable ReplicaInbox inbox;
  }
}
