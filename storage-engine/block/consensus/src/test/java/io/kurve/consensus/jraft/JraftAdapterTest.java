package io.kurve.consensus.jraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.util.RpcFactoryHelper;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.LogPosition;
import io.kurve.core.log.Membership;
import io.kurve.core.log.Proposal;
import io.kurve.core.log.ReadPermission;
import io.kurve.core.log.ReplicaStatus;
import io.kurve.core.log.ReplicatedStateMachine.Checkpoint;
import io.kurve.testkit.log.Conditions;
import io.kurve.testkit.log.ListStateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the contract can't ask for: faults of one replica's log, clock and library. */
@Tag("slow")
final class JraftAdapterTest extends ThreeReplicas {
  @Test
  void rule02NoAnswerAfterAFailedAppend() throws Exception {
    ReplicaId leader = startAll();
    wal(leader).failAppends();
    CompletableFuture<Proposal<Integer>> end = propose(leader, "x");
    Conditions.await("the process halts", DEADLINE, () -> cluster.faults(leader).isHalted());
    Conditions.await(
        "the replica has failed",
        DEADLINE,
        () -> cluster.log(leader).status().role() == ReplicaStatus.Role.FAILED);
    if (end.isDone()) {
      assertThat(end.get()).isNotInstanceOf(Proposal.Applied.class);
    }
    cluster.kill(leader);
    ReplicaId next = awaitLeader();
    assertThat(end(propose(next, "y"))).isInstanceOf(Proposal.Applied.class);
  }

  @Test
  void rule17AnEntryIsReadAgainFromTheLogOrOnlyThatReplicaStops() {
    ReplicaId leader = startAll();
    ReplicaId unreadable = others(leader).getFirst();
    cluster.replicas().forEach(replica -> cluster.storage(replica).rereadCommands());
    applied("one");
    others(leader).forEach(follower -> awaitCaughtUp(leader, follower));

    wal(unreadable).failReads();
    applied("two");

    Conditions.await(
        "the replica has failed",
        DEADLINE,
        () -> cluster.log(unreadable).status().role() == ReplicaStatus.Role.FAILED);
    awaitCaughtUp(leader, others(leader).getLast());
    assertThat(cluster.machine(leader).commands()).startsWith("one").endsWith("two");
    assertThat(cluster.machine(unreadable).commands()).doesNotContain("two");
    assertThat(cluster.faults(unreadable).isHalted()).isFalse();
  }

  @Test
  void whoAsksForATransferThatIsUnderWayHearsItsEnd() {
    ReplicaId leader = startAll();
    ReplicaId target = others(leader).getFirst();
    cluster.storage(target).mayVote(false);

    var _ = cluster.log(leader).transferLeadership(target);

    assertThat(cluster.log(leader).transferLeadership(target))
        .failsWithin(DEADLINE)
        .withThrowableThat()
        .withMessageContaining("did not take over in time");
  }

  @Test
  void rule03AFailedVoteWriteHaltsAndGivesNoVote() {
    ReplicaId leader = startAll();
    List<ReplicaId> others = others(leader);
    wal(others.getFirst()).failVotes();
    wal(others.getLast()).failVotes();
    cluster.kill(leader);
    Conditions.await(
        "who had to write a term halts",
        DEADLINE,
        () -> others.stream().anyMatch(replica -> cluster.faults(replica).isHalted()));
    assertThat(
            Conditions.becomesTrue(
                LoopbackCluster.ELECTION_TIMEOUT.multipliedBy(4),
                () -> others.stream().anyMatch(this::leads)))
        .isFalse();
  }

  @Test
  void rule03WhoHasNoRoomForAPromiseGivesNoneAndGoesOnWhenItHas() throws Exception {
    ReplicaId leader = startAll();
    assertThat(end(propose(leader, "before"))).isInstanceOf(Proposal.Applied.class);
    List<ReplicaId> others = others(leader);
    others.forEach(replica -> wal(replica).lackRoomForVotes(true));
    cluster.kill(leader);
    assertThat(
            Conditions.becomesTrue(
                LoopbackCluster.ELECTION_TIMEOUT.multipliedBy(4),
                () -> others.stream().anyMatch(this::leads)))
        .isFalse();
    others.forEach(replica -> assertThat(cluster.faults(replica).isHalted()).isFalse());
    wal(others.getFirst()).lackRoomForVotes(false);
    assertThat(
            Conditions.becomesTrue(
                LoopbackCluster.ELECTION_TIMEOUT.multipliedBy(4),
                () -> others.stream().anyMatch(this::leads)))
        .as("one that may promise is no majority")
        .isFalse();
    wal(others.getLast()).lackRoomForVotes(false);
    ReplicaId next = awaitLeader();
    assertThat(end(propose(next, "after"))).isInstanceOf(Proposal.Applied.class);
    others.forEach(replica -> assertThat(cluster.faults(replica).isHalted()).isFalse());
  }

  @Test
  void rule03WhoHasNoRoomForATermTakesNothingOfItsLeader() throws Exception {
    ReplicaId leader = startAll();
    List<ReplicaId> others = others(leader);
    ReplicaId cramped = others.getFirst();
    wal(cramped).lackRoomForVotes(true);
    cluster.kill(leader);
    cluster.start(leader);
    ReplicaId next = awaitLeader();
    assertThat(next).isNotEqualTo(cramped);
    assertThat(end(propose(next, "with the other"))).isInstanceOf(Proposal.Applied.class);
    assertThat(
            Conditions.becomesTrue(
                LoopbackCluster.ELECTION_TIMEOUT.multipliedBy(4),
                () -> !cluster.machine(cramped).commands().isEmpty()))
        .isFalse();
    assertThat(cluster.faults(cramped).isHalted()).isFalse();
    wal(cramped).lackRoomForVotes(false);
    awaitCaughtUp(next, cramped);
  }

  @Test
  void rule05NothingIsAppliedBeforeItIsDurableHere() throws Exception {
    ReplicaId leader = startAll();
    assertThat(end(propose(leader, "before"))).isInstanceOf(Proposal.Applied.class);
    CountDownLatch disk = wal(leader).stallAppends();
    CompletableFuture<Proposal<Integer>> end;
    try {
      end = propose(leader, "stalled");
      for (ReplicaId follower : others(leader)) {
        Conditions.await(
            "the followers have it",
            DEADLINE,
            () -> cluster.log(follower).status().indexes().durable().index() >= 3);
      }
      Conditions.await(
          "the majority committed it",
          DEADLINE,
          () -> cluster.log(leader).status().indexes().committed() >= 3);
      assertThat(cluster.machine(leader).commands()).containsExactly("before");
      assertThat(end).isNotDone();
    } finally {
      // Else the disk is waited for at the end, and the failure is not seen.
      disk.countDown();
    }
    assertThat(end(end)).isInstanceOf(Proposal.Applied.class);
  }

  @Test
  void rule09AFullLogAnswersOverloadBeforeItAppends() throws Exception {
    ReplicaId leader = startAll();
    long last = cluster.log(leader).status().indexes().durable().index();
    wal(leader).space(90, 100);
    Proposal<Integer> end = end(propose(leader, "x"));
    assertThat(end).isInstanceOf(Proposal.Rejected.class);
    assertThat(((Proposal.Rejected<Integer>) end).reason()).isEqualTo(Proposal.Reason.OVERLOAD);
    assertThat(cluster.log(leader).status().indexes().durable().index()).isEqualTo(last);
    wal(leader).space(0, 1 << 20);
    assertThat(end(propose(leader, "y"))).isInstanceOf(Proposal.Applied.class);
  }

  @Test
  void aFollowerKnowsHowFarItIsBehindBeforeItGetsTheEntries() throws Exception {
    ReplicaId leader = startAll();
    ReplicaId follower = others(leader).getFirst();
    applied("all have it");
    awaitCaughtUp(leader, follower);
    wal(follower).space(100, 100);
    applied("missed");
    long missed = cluster.log(awaitLeader()).status().indexes().committed();

    Conditions.await(
        "the follower hears the leader's commit index",
        DEADLINE,
        () -> cluster.log(follower).status().indexes().committedInGroup() >= missed);

    assertThat(cluster.log(follower).status().indexes().committed()).isLessThan(missed);
  }

  @Test
  void aFollowerThatCatchesUpKeepsNeitherTheNetworksThreadsNorMuchMemory() throws Exception {
    ReplicaId leader = startAll();
    ReplicaId follower = others(leader).getFirst();
    cluster.kill(follower);
    String large = "x".repeat(200_000);
    for (int n = 0; n < 200; n++) {
      applied(large + n);
    }
    cluster.network().delay(Duration.ofMillis(5));
    cluster.start(follower);
    wal(follower).space(0, 1 << 30);
    ReplicaId sender = awaitLeader();
    awaitCaughtUp(sender, follower);
    Map<String, Integer> readers = wal(sender).readers();
    assertThat(readers.values().stream().mapToInt(count -> count).sum()).isGreaterThan(100);
    // One message's worth: what was in memory a moment ago may be gone when it is sent.
    assertThat(
            readers.entrySet().stream()
                .filter(reader -> reader.getKey().startsWith(LoopbackNetwork.THREADS))
                .mapToInt(Map.Entry::getValue)
                .sum())
        .as("%s; %s of %s led first", readers, leader, cluster.replicas())
        .isLessThanOrEqualTo(6);
    assertThat(readers.getOrDefault("", 0))
        .as("virtual threads, which have no name, would keep their carrier: %s", readers)
        .isLessThanOrEqualTo(6);
    // Beside entries: heartbeats.
    assertThat(cluster.network().mostUnanswered()).isLessThan(32);
  }

  @Test
  void whatADeadFollowerLacksIsNotReadAgainAtEachProposal() throws Exception {
    ReplicaId leader = startAll();
    ReplicaId dead = others(leader).getFirst();
    applied("all have it");
    awaitCaughtUp(leader, dead);
    cluster.kill(dead);
    applied("missed");
    Conditions.await(
        "it is missed",
        DEADLINE,
        () ->
            !cluster
                .log(awaitLeader())
                .status()
                .followers()
                .getOrDefault(dead, new ReplicaStatus.Follower(0, false, false))
                .answers());
    int before = readToBeSent();
    for (int n = 0; n < 20; n++) {
      applied("missed " + n);
    }
    assertThat(readToBeSent()).isEqualTo(before);
    cluster.start(dead);
    wal(dead).space(0, 1 << 20);
    awaitCaughtUp(awaitLeader(), dead);
  }

  /** By all replicas, but for what they apply. */
  private int readToBeSent() {
    return wals.values().stream()
        .flatMap(wal -> wal.logs().readers().entrySet().stream())
        .filter(reader -> !reader.getKey().contains("FSMCaller"))
        .mapToInt(Map.Entry::getValue)
        .sum();
  }

  @Test
  void whatAFullLogHasRefusedIsNotReadAgainAtEachProbe() throws Exception {
    ReplicaId leader = startAll();
    ReplicaId full = others(leader).getFirst();
    applied("all have it");
    awaitCaughtUp(leader, full);
    wal(full).space(100, 100);
    for (int n = 0; n < 20; n++) {
      applied("refused " + n);
    }
    Conditions.await(
        "nothing is read for many probes",
        DEADLINE,
        () -> {
          int before = readToBeSent();
          return !Conditions.becomesTrue(
              LoopbackCluster.ELECTION_TIMEOUT.multipliedBy(3), () -> readToBeSent() > before);
        });
    wal(full).space(0, 1 << 20);
    awaitCaughtUp(awaitLeader(), full);
  }

  @Test
  void rule09AFollowerWithAFullLogTakesNothingAndCatchesUpLater() throws Exception {
    ReplicaId leader = startAll();
    ReplicaId follower = others(leader).getFirst();
    wal(follower).space(100, 100);
    assertThat(end(propose(leader, "x"))).isInstanceOf(Proposal.Applied.class);
    assertThat(cluster.machine(follower).commands()).isEmpty();
    wal(follower).space(0, 1 << 20);
    Conditions.await(
        "the follower catches up",
        DEADLINE,
        () -> cluster.machine(follower).commands().size() == 1);
  }

  /**
   * Followers keep in memory what is not committed, and an old term's entries are committed with
   * the new leader's first only: if they took no more meanwhile, nobody ever would.
   */
  @Test
  void aNewLeaderCommitsHoweverMuchTheOldOneLeftUncommitted() throws Exception {
    ReplicaId leader = startAll();
    wals.values().forEach(wal -> wal.logs().space(0, 1 << 30));
    others(leader).forEach(follower -> cluster.network().mute(follower, leader));
    String large = "x".repeat(1 << 20);
    List<CompletableFuture<Proposal<Integer>>> ends = new ArrayList<>();
    while (ends.stream().noneMatch(CompletableFuture::isDone)) {
      ends.add(propose(leader, large));
    }
    for (CompletableFuture<Proposal<Integer>> end : ends) {
      assertThat(end(end)).isNotInstanceOf(Proposal.Applied.class);
    }
    cluster.kill(leader);
    assertThat(end(propose(awaitLeader(), "after"))).isInstanceOf(Proposal.Applied.class);
  }

  @Test
  void rule14ASuspendedLeaderHasNoLease() {
    ReplicaId leader = startAll();
    others(leader).forEach(other -> cluster.cut(leader, other));
    cluster.clock(leader).suspend(Duration.ofSeconds(5));
    assertThat(cluster.log(leader).readPermission()).isInstanceOf(ReadPermission.Refused.class);
  }

  @Test
  void aClosedReplicaForgetsNoProposal() throws Exception {
    ReplicaId leader = startAll();
    others(leader).forEach(other -> cluster.cut(leader, other));
    CompletableFuture<Proposal<Integer>> end = propose(leader, "x");
    var log = cluster.log(leader);
    long term = cluster.machine(leader).leadingTerm();
    Conditions.await(
        "it is in the leader's log", DEADLINE, () -> log.status().indexes().durable().index() == 2);
    log.close();
    assertThat(end(end)).isInstanceOf(Proposal.Unknown.class);
    CompletableFuture<Proposal<Integer>> later = new CompletableFuture<>();
    log.propose(ListStateMachine.command("y"), term, later::complete);
    assertThat(end(later)).isInstanceOf(Proposal.Rejected.class);
  }

  @Test
  void messagesTakeTimeAndNothingChanges() throws Exception {
    cluster.network().delay(Duration.ofMillis(20));
    ReplicaId leader = startAll();
    long term = cluster.machine(leader).leadingTerm();
    for (int i = 0; i < 5; i++) {
      assertThat(end(propose(leader, "c" + i))).isInstanceOf(Proposal.Applied.class);
    }
    Conditions.await("the leader holds its lease", DEADLINE, () -> leads(leader));
    assertThat(cluster.machine(leader).leadingTerm()).isEqualTo(term);
  }

  @Test
  void ourTransportTakesBoltsPlace() {
    assertThat(RpcFactoryHelper.rpcFactory()).isInstanceOf(KurveRpcFactory.class);
  }

  /** Older ones answer before a vote or a term is durable. */
  @Test
  void jraftIsNewEnough() throws IOException {
    Properties properties = new Properties();
    String path = "/META-INF/maven/com.alipay.sofa/jraft-core/pom.properties";
    try (InputStream in = Objects.requireNonNull(NodeImpl.class.getResourceAsStream(path))) {
      properties.load(in);
    }
    int[] version =
        Arrays.stream(properties.getProperty("version").split("\\D+"))
            .mapToInt(Integer::parseInt)
            .toArray();
    assertThat(Arrays.compare(version, new int[] {1, 4, 1})).isNotNegative();
  }

  @Test
  void rule11AReplicaWhoseCheckpointIsOlderThanItsLogDoesNotStart() {
    ReplicaId lost = others(startAll()).getFirst();
    cluster.kill(lost);
    for (CopysetKey copyset : wal(lost).groups()) {
      wal(lost).bootstrap(copyset, Membership.ofVoters(List.of())).reset(new LogPosition(9, 50));
    }
    assertThatThrownBy(() -> cluster.start(lost))
        .isInstanceOf(KurveException.class)
        .hasMessageContaining("begins after entry 50");
  }

  /** Or a group that lost a member while another one joined might never have a leader again. */
  @Test
  void rule11WhoWasBroughtToACheckpointGivesVotesThoughThatDoesNotNameIt() {
    JraftReplica<?> replica = (JraftReplica<?>) cluster.log(startAll());
    ReplicaId joins = cluster.spare();
    OwnMembership own =
        new OwnMembership(replica, joins, LoopbackCluster.ELECTION_TIMEOUT, List.of());
    assertThat(own.isNamed()).isFalse();
    own.stoodAt(new Checkpoint(new LogPosition(3, 10), replica.status().membership()));
    assertThat(own.isNamed()).isTrue();
  }

  /**
   * One that is behind still counts it among the members, and so does the checkpoint that it gets.
   */
  @Test
  void rule11WhoIsMadeAnewGivesNoVoteBeforeItHasAllThatItOnceAcknowledged() throws Exception {
    ReplicaId leader = startAll();
    ReplicaId behind = others(leader).getFirst();
    ReplicaId returns = others(leader).getLast();
    ReplicaId joins = cluster.spare();
    for (int n = 0; n < 3; n++) {
      assertThat(end(propose(leader, "before " + n))).isInstanceOf(Proposal.Applied.class);
      awaitCaughtUp(leader, behind);
      checkpoint(leader);
    }
    replaceUnheardBy(behind, leader);
    cluster.makeAnew(returns);
    // It takes a checkpoint, and no entry behind that.
    wal(returns).space(100, 100);
    change(leader, new Membership(List.of(leader, behind, joins), List.of(returns)));
    Conditions.await(
        "it has the checkpoint from before it was removed",
        DEADLINE,
        () -> cluster.machine(returns).commands().size() == 3);
    cluster.kill(leader);
    wal(returns).space(0, 1 << 20);
    cluster.cut(joins, returns);
    cluster.join(behind, returns);
    assertThat(
            Conditions.becomesTrue(
                LoopbackCluster.ELECTION_TIMEOUT.multipliedBy(6),
                () -> leads(behind) || leads(returns)))
        .isFalse();
  }

  @Test
  void rule15ANewMemberIsElectedByOneThatHasNotHeardOfIt() throws Exception {
    ReplicaId leader = startAll();
    ReplicaId behind = others(leader).getFirst();
    ReplicaId joins = cluster.spare();
    replaceUnheardBy(behind, leader);
    cluster.kill(leader);
    cluster.kill(others(leader).getLast());
    cluster.join(behind, joins);
    Conditions.await("the one that has all leads", DEADLINE, () -> leads(joins));
    assertThat(cluster.machine(joins).commands()).contains("acknowledged");
    long term = cluster.machine(joins).leadingTerm();
    assertThat(end(propose(joins, "after"))).isInstanceOf(Proposal.Applied.class);
    assertThat(
            Conditions.becomesTrue(
                LoopbackCluster.ELECTION_TIMEOUT.multipliedBy(6),
                () -> cluster.machine(joins).leadingTerm() != term))
        .as("the new member has stopped leading in term %d", term)
        .isFalse();
  }

  @Test
  void aCheckpointThatThrowsEndsAndAllowsTheNext() throws Exception {
    ReplicaId leader = startAll();
    assertThat(end(propose(leader, "before"))).isInstanceOf(Proposal.Applied.class);
    cluster.machine(leader).failNextCheckpoint();

    assertThatThrownBy(() -> checkpoint(leader)).isInstanceOf(ExecutionException.class);
    checkpoint(leader);
  }

  @Test
  void aNewMemberThatIsCutOffInALaterTermRaisesNone() throws Exception {
    ReplicaId leader = startAll();
    ReplicaId next = others(leader).getFirst();
    ReplicaId joins = cluster.spare();
    cluster.start(joins);
    wal(joins).space(0, 1 << 20);
    change(leader, new Membership(cluster.replicas(), List.of(joins)));
    change(leader, Membership.ofVoters(List.of(leader, next, joins)));
    // The change commits without the new member, which must learn of its vote in this term.
    assertThat(end(propose(leader, "in the first term"))).isInstanceOf(Proposal.Applied.class);
    awaitCaughtUp(leader, joins);
    cluster.kill(leader);
    ReplicaId leads = awaitLeaderAmong(List.of(next, joins));
    cluster.start(leader);
    assertThat(end(propose(leads, "in the next term"))).isInstanceOf(Proposal.Applied.class);
    awaitCaughtUp(leads, joins);
    cluster.cut(joins, leader);
    cluster.cut(joins, next);
    long term = cluster.log(joins).status().term();
    assertThat(
            Conditions.becomesTrue(
                LoopbackCluster.ELECTION_TIMEOUT.multipliedBy(8),
                () -> cluster.log(joins).status().term() > term))
        .isFalse();
  }

  /** The spare one takes the place of the third, and a write is acknowledged by it. */
  private void replaceUnheardBy(ReplicaId behind, ReplicaId leader) throws Exception {
    ReplicaId joins = cluster.spare();
    others(behind).forEach(other -> cluster.cut(behind, other));
    cluster.cut(behind, joins);
    cluster.start(joins);
    wal(joins).space(0, 1 << 20);
    change(leader, new Membership(cluster.replicas(), List.of(joins)));
    change(leader, Membership.ofVoters(List.of(leader, behind, joins)));
    assertThat(end(propose(leader, "acknowledged"))).isInstanceOf(Proposal.Applied.class);
  }

  private void change(ReplicaId leader, Membership wanted) {
    Conditions.await(
        wanted.toString(),
        DEADLINE,
        () -> {
          CompletableFuture<Void> change =
              cluster.log(leader).changeMembership(wanted).toCompletableFuture();
          return Conditions.becomesTrue(DEADLINE, change::isDone)
              && !change.isCompletedExceptionally();
        });
  }

  @Test
  void aVoterThatIsToLearnIsRefusedAndTheNextChangeGoesOn() throws Exception {
    ReplicaId leader = startAll();
    ReplicaId follower = others(leader).getFirst();
    List<ReplicaId> rest = cluster.replicas().stream().filter(r -> !r.equals(follower)).toList();
    assertThat(
            cluster
                .log(leader)
                .changeMembership(new Membership(rest, List.of(follower)))
                .toCompletableFuture())
        .failsWithin(DEADLINE)
        .withThrowableThat()
        .withMessageContaining("a voter can't become a learner");
    change(leader, Membership.ofVoters(rest));
  }

  @Test
  void rule09AReplicaWithoutRoomAcknowledgesNothingMoreAndTheProcessGoesOn() throws Exception {
    ReplicaId leader = startAll();
    assertThat(end(propose(leader, "before"))).isInstanceOf(Proposal.Applied.class);
    cluster.storage(leader).full();
    assertThat(end(propose(leader, "unknown"))).isInstanceOf(Proposal.Unknown.class);
    Conditions.await(
        "the leader's replica has failed",
        DEADLINE,
        () -> cluster.log(leader).status().role() == ReplicaStatus.Role.FAILED);
    assertThat(cluster.machine(leader).commands()).containsExactly("before");
    assertThat(cluster.log(leader).readPermission()).isInstanceOf(ReadPermission.Refused.class);
    ReplicaId next = awaitLeader();
    assertThat(end(propose(next, "after"))).isInstanceOf(Proposal.Applied.class);
    assertThat(cluster.machine(next).commands()).containsExactly("before", "unknown", "after");
    assertThat(cluster.faults(leader).isHalted()).isFalse();
  }
}
