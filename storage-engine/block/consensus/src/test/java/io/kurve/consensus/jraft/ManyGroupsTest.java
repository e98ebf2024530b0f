package io.kurve.consensus.jraft;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.util.ThreadPoolMetricRegistry;
import io.kurve.consensus.RaftTransport;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.ReadPermission;
import io.kurve.core.log.ReplicaStatus;
import io.kurve.core.log.ReplicatedLog;
import io.kurve.testkit.log.Conditions;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Groups beside each other in the same three processes, with the usual times. */
@Tag("slow")
final class ManyGroupsTest {
  private static final int GROUPS = 12;
  private static final Duration QUIET = Duration.ofSeconds(4);

  private final Map<Integer, Integer> sent = new ConcurrentHashMap<>();
  private final LoopbackProcesses processes =
      new LoopbackProcesses(
          GROUPS, ReplicationSettings.defaults(), transport -> new Counted(transport, sent));

  /** Counts messages by kind. */
  private record Counted(RaftTransport transport, Map<Integer, Integer> sent)
      implements RaftTransport {
    @Override
    public void send(
        ReplicaId target,
        CopysetKey copyset,
        int kind,
        List<ByteBuffer> request,
        Duration deadline,
        Answer answer) {
      sent.merge(kind, 1, Integer::sum);
      transport.send(target, copyset, kind, request, deadline, answer);
    }

    @Override
    public boolean connected(ReplicaId target) {
      return transport.connected(target);
    }

    @Override
    public void receiver(Receiver receiver) {
      transport.receiver(receiver);
    }
  }

  @AfterEach
  void close() {
    processes.close();
  }

  private Stream<ReplicatedLog<Integer>> logs() {
    return processes.copysets().stream()
        .flatMap(copyset -> processes.replicas(copyset).stream())
        .map(LoopbackProcesses.Replica::log);
  }

  private Stream<ReplicaStatus> leaders() {
    return logs()
        .map(ReplicatedLog::status)
        .filter(status -> status.role() == ReplicaStatus.Role.LEADER);
  }

  private boolean leadsWithLease(ReplicatedLog<Integer> log) {
    return log.readPermission() instanceof ReadPermission.Granted;
  }

  @Test
  void rule14QuietGroupsKeepTheirLeadersAndLeasesByFewMessages() {
    Conditions.await(
        "each has a leader with a lease",
        Duration.ofSeconds(20),
        () -> logs().filter(this::leadsWithLease).count() == GROUPS);
    List<Long> terms = leaders().map(ReplicaStatus::term).toList();
    sent.clear();
    long handedOver = handOvers();
    List<Long> leases = new ArrayList<>();
    boolean wrong =
        Conditions.becomesTrue(
            QUIET,
            () -> {
              leases.add(logs().filter(this::leadsWithLease).count());
              return leaders().count() != GROUPS;
            });
    assertThat(wrong).as("one has no leader any more, or two").isFalse();
    assertThat(leaders().map(ReplicaStatus::term).toList()).isEqualTo(terms);
    // A busy machine may hold all up for a while; heartbeats that come too late would do it always.
    assertThat(leases.stream().mapToLong(Long::longValue).average().orElse(0))
        .isGreaterThan(GROUPS * 0.5);
    int heartbeats = 2 * GROUPS * 5 * (int) QUIET.toSeconds();
    // To each peer ten messages a second at most: groups beat at one of two moments.
    assertThat(sent).containsKey(SharedHeartbeats.KIND);
    assertThat(sent.values().stream().mapToInt(Integer::intValue).sum())
        .as("messages: %s", sent)
        .isLessThan(heartbeats * 3 / 4);
    assertThat(handOvers() - handedOver).as("threads woken for one").isLessThan(heartbeats / 4);
    assertThat(Thread.getAllStackTraces().keySet())
        .as("threads that only one replica has")
        .noneMatch(thread -> thread.getName().startsWith("ReadOnlyService"));
  }

  /** To the pool in which jraft would make each heartbeat. */
  private static long handOvers() {
    return ThreadPoolMetricRegistry.metricRegistry()
        .timer("threadPool.JRAFT_RPC_CLOSURE_EXECUTOR")
        .getCount();
  }
}
