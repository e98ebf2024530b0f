package io.kurve.consensus.jraft;

import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.Proposal;
import io.kurve.core.log.ReadPermission;
import io.kurve.testkit.log.Conditions;
import io.kurve.testkit.log.ListStateMachine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;

/** For tests of one group on jraft, with logs in memory. */
abstract class ThreeReplicas {
  static final Duration DEADLINE = Duration.ofSeconds(20);

  final Map<ReplicaId, InMemoryGroupLogs.Wal> wals = new HashMap<>();
  final LoopbackCluster cluster =
      new LoopbackCluster(
          3,
          replica -> {
            InMemoryGroupLogs.Wal wal = new InMemoryGroupLogs.Wal();
            wals.put(replica, wal);
            return wal;
          });

  @AfterEach
  void close() {
    cluster.close();
  }

  final void checkpoint(ReplicaId replica) throws Exception {
    var unused =
        cluster
            .log(replica)
            .checkpoint()
            .toCompletableFuture()
            .get(DEADLINE.toSeconds(), TimeUnit.SECONDS);
  }

  final void awaitCaughtUp(ReplicaId leader, ReplicaId follower) {
    Conditions.await(
        "the follower has all",
        DEADLINE,
        () -> cluster.machine(follower).commands().equals(cluster.machine(leader).commands()));
  }

  final ReplicaId startAll() {
    cluster.replicas().forEach(cluster::start);
    wals.values().forEach(wal -> wal.logs().space(0, 1 << 20));
    return awaitLeader();
  }

  final InMemoryGroupLogs wal(ReplicaId replica) {
    return Objects.requireNonNull(wals.get(replica)).logs();
  }

  /**
   * Whether the replica leads and holds its lease. A pause of 100 ms can interrupt the lease
   * without ending the term, so a test that a leader stays must compare terms instead.
   */
  final boolean leads(ReplicaId replica) {
    return cluster.isRunning(replica)
        && cluster.log(replica).readPermission() instanceof ReadPermission.Granted;
  }

  final ReplicaId awaitLeader() {
    return awaitLeaderAmong(cluster.replicas());
  }

  final ReplicaId awaitLeaderAmong(List<ReplicaId> candidates) {
    // Looked for once: who leads in one moment may have left office in the next.
    List<ReplicaId> found = new ArrayList<>();
    Conditions.await(
        "one leads",
        DEADLINE,
        () -> {
          candidates.stream().filter(this::leads).findFirst().ifPresent(found::add);
          return !found.isEmpty();
        });
    return found.getFirst();
  }

  final List<ReplicaId> others(ReplicaId one) {
    return cluster.replicas().stream().filter(replica -> !replica.equals(one)).toList();
  }

  final CompletableFuture<Proposal<Integer>> propose(ReplicaId replica, String command) {
    CompletableFuture<Proposal<Integer>> end = new CompletableFuture<>();
    cluster
        .log(replica)
        .propose(
            ListStateMachine.command(command),
            cluster.machine(replica).leadingTerm(),
            end::complete);
    return end;
  }

  /** By whoever leads: one of two may leave office when a machine is too busy to hear the other. */
  final void applied(String command) {
    Conditions.await(
        "it is applied",
        DEADLINE,
        () -> propose(awaitLeader(), command).join() instanceof Proposal.Applied);
  }

  static Proposal<Integer> end(CompletableFuture<Proposal<Integer>> end) throws Exception {
    return end.get(DEADLINE.toSeconds(), TimeUnit.SECONDS);
  }
}
