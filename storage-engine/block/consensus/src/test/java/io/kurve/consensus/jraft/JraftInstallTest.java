package io.kurve.consensus.jraft;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotResponse;
import com.google.protobuf.InvalidProtocolBufferException;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.ReplicaStatus.Follower;
import io.kurve.testkit.log.Conditions;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Installs, where the library and the leader's log have a say. */
@Tag("slow")
final class JraftInstallTest extends ThreeReplicas {
  @Test
  void rule12TheLeaderKeepsItsLogUntilARunningInstallHasIt() throws Exception {
    ReplicaId leader = startAll();
    ReplicaId follower = others(leader).getFirst();
    CountDownLatch install = startInstall(leader, follower);
    long term = cluster.log(leader).status().term();
    long first = cluster.log(leader).status().indexes().first();
    for (int n = 0; n < 5; n++) {
      writeAndCheckpoint("during " + n, List.of(leader));
    }
    assertThat(cluster.log(leader).status().indexes().first()).isEqualTo(first);
    install.countDown();
    awaitCaughtUp(leader, follower);
    long terms = cluster.log(leader).status().term() - term;
    assertThat(cluster.storage(follower).installs()).isLessThanOrEqualTo(1 + (int) terms);
    Conditions.await(
        "the log is dropped again",
        DEADLINE,
        () -> {
          var unused = cluster.log(leader).checkpoint();
          return cluster.log(leader).status().indexes().first() > first;
        });
  }

  @Test
  void rule35AFollowerThatIsBeingInstalledHasNotCaughtUpHoweverShortTheLog() throws Exception {
    ReplicaId leader = startAll();
    ReplicaId follower = others(leader).getFirst();
    CountDownLatch install = startInstall(leader, follower);
    Conditions.await(
        "the leader knows of the install",
        DEADLINE,
        () -> standing(follower).filter(Follower::needsInstall).isPresent());
    assertThat(standing(follower).filter(found -> found.isWithin(Long.MAX_VALUE, 0))).isEmpty();

    install.countDown();

    Conditions.await(
        "the follower counts as caught up",
        DEADLINE,
        () -> standing(follower).filter(found -> found.isWithin(Long.MAX_VALUE, 0)).isPresent());
  }

  private Optional<Follower> standing(ReplicaId follower) {
    return Optional.ofNullable(cluster.log(awaitLeader()).status().followers().get(follower));
  }

  @Test
  void rule12ALogThatIsNearlyFullIsDroppedAndTheInstallBeginsAnew() throws Exception {
    ReplicaId leader = startAll();
    ReplicaId follower = others(leader).getFirst();
    CountDownLatch install = startInstall(leader, follower);
    others(follower).forEach(holder -> wal(holder).space(80 << 20, 100 << 20));
    long wanted = cluster.storage(leader).checkpoint().at().index();
    // Both drop their logs: a new leader with a whole log would need no second install.
    List<ReplicaId> holders = others(follower);
    for (int n = 0; n < 3; n++) {
      writeAndCheckpoint("during " + n, holders);
    }
    for (ReplicaId holder : holders) {
      Conditions.await(
          "the log is dropped",
          DEADLINE,
          () -> cluster.log(holder).status().indexes().first() > wanted + 1);
    }
    install.countDown();
    awaitCaughtUp(leader, follower);
    assertThat(cluster.storage(follower).installs()).isGreaterThan(1);
  }

  @Test
  void rule12WhoIsMarkedAgainRightAfterItsInstallIsInstalledAgain() throws Exception {
    ReplicaId leader = startAll();
    ReplicaId follower = others(leader).getFirst();
    startInstall(leader, follower).countDown();
    var lent = cluster.storage(leader).checkpoint();
    Conditions.await(
        "the leader knows that it is installed",
        DEADLINE,
        () -> {
          var standing = cluster.log(awaitLeader()).status().followers().get(follower);
          return standing != null && standing.next() > lent.at().index();
        });
    // What is left of an install by one who led in between.
    cluster.storage(follower).markInstalling();
    applied("after");
    Conditions.await(
        "it is whole again",
        DEADLINE,
        () -> cluster.machine(follower).commands().contains("after"));
  }

  @Test
  void anInstallThatIsAskedForAgainWaitsForTheOneThatRuns() throws Exception {
    ReplicaId leader = startAll();
    ReplicaId follower = others(leader).getFirst();
    record Request(LoopbackNetwork.Arrival arrival, CompletableFuture<Boolean> succeeded) {}
    List<Request> requests = new CopyOnWriteArrayList<>();
    cluster
        .network()
        .intercept(
            follower,
            arrival -> {
              if (arrival.message() instanceof InstallSnapshotRequest) {
                Request request = new Request(arrival, new CompletableFuture<>());
                requests.add(request);
                arrival.deliver(reply -> {
                  request.succeeded().complete(isSuccess(reply));
                  arrival.responder().reply(reply);
                });
              } else {
                arrival.deliver();
              }
            });
    CountDownLatch install = startInstall(leader, follower);
    // A follower that is still starting may have refused earlier requests.
    Request running = requests.getLast();
    CompletableFuture<Boolean> second = new CompletableFuture<>();
    CompletableFuture<Boolean> third = new CompletableFuture<>();

    running.arrival().deliver(reply -> second.complete(isSuccess(reply)));
    running.arrival().deliver(reply -> third.complete(isSuccess(reply)));

    assertThat(second).as("one waits at most").succeedsWithin(DEADLINE).isEqualTo(false);
    install.countDown();
    assertThat(running.succeeded()).succeedsWithin(DEADLINE).isEqualTo(true);
    assertThat(third).succeedsWithin(DEADLINE).isEqualTo(true);
    assertThat(cluster.storage(follower).installs()).isEqualTo(1);
  }

  private static boolean isSuccess(ByteBuffer reply) {
    try {
      return MessageKind.INSTALL_SNAPSHOT.decodeReply(reply)
              instanceof InstallSnapshotResponse answer
          && answer.getSuccess();
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void aRefusalOfEntriesThatComesDuringAnInstallDoesNotEndReplication() throws Exception {
    ReplicaId leader = startAll();
    ReplicaId follower = others(leader).getFirst();
    applied("first");
    awaitCaughtUp(leader, follower);
    List<LoopbackNetwork.Arrival> held = new CopyOnWriteArrayList<>();
    CompletableFuture<Boolean> asked = new CompletableFuture<>();
    CompletableFuture<Boolean> refused = new CompletableFuture<>();
    AtomicInteger heartbeats = new AtomicInteger();
    cluster
        .network()
        .intercept(
            follower,
            arrival -> {
              switch (arrival.message()) {
                case AppendEntriesRequest append when append.getEntriesCount() > 0 ->
                    held.add(arrival);
                case InstallSnapshotRequest _ -> {
                  asked.complete(true);
                  var unused = refused.thenRun(arrival::deliver);
                }
                case null, default -> {
                  heartbeats.incrementAndGet();
                  arrival.deliver();
                }
              }
            });
    // More than are sent unanswered: the log of the rest goes before they are.
    for (int n = 0; n < 40; n++) {
      applied("unheard " + n);
    }
    long last = cluster.log(leader).status().indexes().applied();
    checkpoint(leader);
    checkpoint(leader);
    Conditions.await(
        "the log is dropped",
        DEADLINE,
        () -> cluster.log(leader).status().indexes().first() > last);
    // Those of one who is behind take another way than those that were set before.
    heartbeats.set(0);
    Conditions.await("heartbeats go on", DEADLINE, () -> heartbeats.get() > 2);
    held.getFirst().deliver();
    assertThat(asked).succeedsWithin(DEADLINE);

    AppendEntriesRequest second =
        (AppendEntriesRequest) Objects.requireNonNull(held.get(1).message());
    assertThat(next(leader, follower)).isEqualTo(second.getPrevLogIndex() + 1);
    held.get(1)
        .responder()
        .reply(
            MessageKind.encodeReply(
                AppendEntriesResponse.newBuilder()
                    .setTerm(second.getTerm())
                    .setSuccess(false)
                    .setLastLogIndex(second.getPrevLogIndex() - 1)
                    .build()));
    Conditions.await(
        "the leader has heard it",
        DEADLINE,
        () -> next(leader, follower) == second.getPrevLogIndex());
    cluster.network().intercept(follower, LoopbackNetwork.Arrival::deliver);
    refused.complete(true);

    applied("after");
    awaitCaughtUp(leader, follower);
  }

  /** A proposal ends before the log counts it as applied, and a checkpoint covers only those. */
  private void writeAndCheckpoint(String command, List<ReplicaId> replicas) throws Exception {
    applied(command);
    long committed = cluster.log(awaitLeader()).status().indexes().committed();
    for (ReplicaId replica : replicas) {
      Conditions.await(
          "the log counts the write as applied",
          DEADLINE,
          () -> cluster.log(replica).status().indexes().applied() >= committed);
      checkpoint(replica);
    }
  }

  private long next(ReplicaId leader, ReplicaId follower) {
    return Objects.requireNonNull(cluster.log(leader).status().followers().get(follower)).next();
  }

  /** The follower lacks what the leader has no log of, and hangs while it fetches that. */
  private CountDownLatch startInstall(ReplicaId leader, ReplicaId follower) throws Exception {
    cluster.kill(follower);
    for (int n = 0; n < 3; n++) {
      writeAndCheckpoint("before " + n, List.of(leader));
    }
    CountDownLatch install = cluster.storage(follower).stallInstalls();
    cluster.start(follower);
    wal(follower).space(0, 1 << 20);
    Conditions.await(
        "an install begins", DEADLINE, () -> cluster.storage(follower).installs() == 1);
    return install;
  }
}
