package io.kurve.testkit.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.LogPosition;
import io.kurve.core.log.Membership;
import io.kurve.core.log.Proposal;
import io.kurve.core.log.ReadPermission;
import io.kurve.core.log.ReplicaStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** A cluster of three for each test, and what tests do with it. */
public abstract class ReplicatedLogFixture {
  protected static final Duration DEADLINE = Duration.ofSeconds(20);

  ReplicatedLogCluster cluster;

  protected abstract ReplicatedLogCluster newCluster();

  protected final ReplicatedLogCluster cluster() {
    return cluster;
  }

  @BeforeEach
  void startAll() {
    cluster = newCluster();
    cluster.replicas().forEach(cluster::start);
  }

  @AfterEach
  void closeAndLookForBreaches() {
    List<String> breaches = new ArrayList<>();
    for (ReplicaId replica : everyone()) {
      if (cluster.isRunning(replica)) {
        cluster
            .machine(replica)
            .breaches()
            .forEach(breach -> breaches.add(replica + ": " + breach));
      }
    }
    cluster.close();
    assertThat(breaches).isEmpty();
  }

  /** As the MDS does it: asks whoever leads, until it is done. */
  final void change(Membership wanted) {
    AtomicReference<CompletableFuture<Void>> asked = new AtomicReference<>();
    await(
        "the membership is " + wanted,
        DEADLINE,
        () -> {
          CompletableFuture<Void> last = asked.get();
          if (last != null && !last.isDone()) {
            return false;
          }
          if (last != null && !last.isCompletedExceptionally()) {
            return true;
          }
          everyone().stream()
              .filter(cluster::isRunning)
              .filter(replica -> cluster.machine(replica).leadingTerm() > 0)
              .findFirst()
              .ifPresent(replica -> ask(replica, wanted, asked));
          return false;
        });
  }

  private void ask(
      ReplicaId leader, Membership wanted, AtomicReference<CompletableFuture<Void>> asked) {
    if (wanted.voters().contains(leader)) {
      Membership first = learnersFirst(cluster.log(leader).status().membership(), wanted);
      CompletableFuture<Void> end =
          cluster.log(leader).changeMembership(first).toCompletableFuture();
      asked.set(first.equals(wanted) ? end : end.thenCompose(done -> notYet(first)));
      return;
    }
    wanted.voters().stream()
        .filter(other -> !other.equals(leader) && !other.equals(cluster.spare()))
        .filter(cluster::isRunning)
        .findFirst()
        .ifPresent(other -> {
          var unused = cluster.log(leader).transferLeadership(other);
        });
  }

  /** A change that was cut off may have cost a learner its place: it gets it again first. */
  private static Membership learnersFirst(Membership now, Membership wanted) {
    List<ReplicaId> learners = new ArrayList<>(wanted.voters());
    learners.removeAll(now.voters());
    return now.learners().containsAll(learners) ? wanted : new Membership(now.voters(), learners);
  }

  private static CompletableFuture<Void> notYet(Membership before) {
    return CompletableFuture.failedFuture(new IllegalStateException("only " + before + " holds"));
  }

  final List<ReplicaId> everyone() {
    List<ReplicaId> all = new ArrayList<>(cluster.replicas());
    all.add(cluster.spare());
    return all;
  }

  protected final ReplicaId awaitLeader() {
    return leaderWithin(DEADLINE)
        .orElseThrow(() -> new AssertionError("no leader within " + DEADLINE));
  }

  /** The replica that leads in the highest term and is followed by a majority. */
  final Optional<ReplicaId> leaderWithin(Duration deadline) {
    List<ReplicaId> found = new ArrayList<>();
    cluster.becomesTrue(
        deadline,
        () -> {
          for (ReplicaId replica : everyone()) {
            if (cluster.isRunning(replica)
                && cluster.log(replica).readPermission() instanceof ReadPermission.Granted) {
              found.add(replica);
              return true;
            }
          }
          return false;
        });
    return found.stream().findFirst();
  }

  protected final List<ReplicaId> others(ReplicaId one) {
    return cluster.replicas().stream().filter(replica -> !replica.equals(one)).toList();
  }

  protected final CompletableFuture<Proposal<Integer>> propose(ReplicaId replica, String command) {
    return propose(replica, command, cluster.machine(replica).leadingTerm());
  }

  final void assertNeverCommitted(CompletableFuture<Proposal<Integer>> end) throws Exception {
    if (cluster.becomesTrue(cluster.electionTimeout().multipliedBy(3), end::isDone)) {
      assertThat(end(end)).isNotInstanceOf(Proposal.Applied.class);
    }
  }

  final CompletableFuture<Proposal<Integer>> propose(ReplicaId replica, String command, long term) {
    CompletableFuture<Proposal<Integer>> end = new CompletableFuture<>();
    cluster.log(replica).propose(ListStateMachine.command(command), term, end::complete);
    return end;
  }

  protected final Proposal<Integer> end(CompletableFuture<Proposal<Integer>> end)
      throws InterruptedException, ExecutionException, TimeoutException {
    return ended(end);
  }

  final <T> T ended(CompletionStage<T> stage)
      throws InterruptedException, ExecutionException, TimeoutException {
    CompletableFuture<T> future = stage.toCompletableFuture();
    await("an answer", DEADLINE, future::isDone);
    return future.get(0, TimeUnit.SECONDS);
  }

  final void await(String what, Duration deadline, BooleanSupplier condition) {
    if (!cluster.becomesTrue(deadline, condition)) {
      throw new AssertionError("within " + deadline + ": " + what);
    }
  }

  protected final void write(ReplicaId leader, String prefix, int count) throws Exception {
    List<CompletableFuture<Proposal<Integer>>> ends = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      ends.add(propose(leader, prefix + i));
    }
    for (CompletableFuture<Proposal<Integer>> each : ends) {
      assertThat(end(each)).isInstanceOf(Proposal.Applied.class);
    }
    // A proposal ends before the log counts its batch as applied, and a checkpoint covers only
    // what is counted.
    long committed = cluster.log(leader).status().indexes().committed();
    await(
        "the log counts the writes as applied",
        DEADLINE,
        () -> cluster.log(leader).status().indexes().applied() >= committed);
  }

  /** By whoever leads: where two stood at once, the first may have to leave for the other. */
  final void writeThroughElections(String command) throws Exception {
    Proposal<Integer> end = end(propose(awaitLeader(), command));
    for (int tries = 1; tries < 10 && !(end instanceof Proposal.Applied); tries++) {
      end = end(propose(awaitLeader(), command));
    }
    assertThat(end).isInstanceOf(Proposal.Applied.class);
  }

  protected final LogPosition checkpoint(ReplicaId replica) throws Exception {
    return ended(cluster.log(replica).checkpoint());
  }

  final void awaitWhole() {
    await(
        "everybody is whole",
        DEADLINE,
        () -> {
          List<ReplicaId> running = everyone().stream().filter(cluster::isRunning).toList();
          return allWhole(running)
              && running.stream().noneMatch(replica -> cluster.machine(replica).isInstalling());
        });
  }

  /** So that only an install helps who lags. */
  final void dropLog(ReplicaId leader) throws Exception {
    LogPosition at = checkpoint(leader);
    checkpoint(leader);
    await(
        "the log is dropped",
        DEADLINE,
        () -> cluster.log(leader).status().indexes().first() == at.index() + 1);
  }

  final void awaitReads(ReplicaId leader) {
    await(
        leader + " reads",
        DEADLINE,
        () -> cluster.log(leader).readPermission() instanceof ReadPermission.Granted);
  }

  protected final void awaitEqual(List<ReplicaId> replicas) {
    boolean equal =
        cluster.becomesTrue(
            DEADLINE,
            () -> {
              Set<LogPosition> places = new LinkedHashSet<>();
              replicas.forEach(replica -> places.add(cluster.machine(replica).position()));
              return places.size() == 1 && allWhole(replicas);
            });
    assertThat(equal).as(() -> "replicas stand at one place: " + places(replicas)).isTrue();
    Set<List<String>> states = new LinkedHashSet<>();
    replicas.forEach(replica -> states.add(cluster.machine(replica).commands()));
    assertThat(states).hasSize(1);
  }

  private String places(List<ReplicaId> replicas) {
    return replicas.stream()
        .map(
            replica -> cluster.machine(replica).position() + " of " + cluster.log(replica).status())
        .collect(Collectors.joining("\n"));
  }

  private boolean allWhole(List<ReplicaId> replicas) {
    return replicas.stream()
        .map(replica -> cluster.log(replica).status())
        .allMatch(status ->
            status.role() != ReplicaStatus.Role.INSTALLING
                && status.role() != ReplicaStatus.Role.FAILED);
  }
}
