package io.kurve.consensus.jraft;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.Proposal;
import io.kurve.core.log.ReplicaStatus;
import io.kurve.testkit.log.Conditions;
import io.kurve.testkit.log.ListStateMachine;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Whatever happened to a group under load, it goes on when all is mended, by itself. {@code
 * -Dkurve.storm.rounds} says for how long, {@code -Dkurve.storm.seed} with what seed; threads add
 * their own chance.
 */
@Tag("long")
final class MendedGroupsTest {
  private static final int GROUPS = 6;
  private static final int LARGE_BYTES = 1 << 20;
  private static final int ROUNDS = Integer.getInteger("kurve.storm.rounds", 6);
  private static final long SEED =
      Long.getLong("kurve.storm.seed", ThreadLocalRandom.current().nextInt(1_000_000));
  private static final Duration ELECTION_TIMEOUT = Duration.ofMillis(400);
  private static final Duration DEADLINE = Duration.ofSeconds(20);

  private final LoopbackProcesses processes =
      new LoopbackProcesses(
          GROUPS,
          ReplicationSettings.defaults().withElectionTimeout(ELECTION_TIMEOUT),
          transport -> transport);
  private final ExecutorService writers = Executors.newVirtualThreadPerTaskExecutor();

  private enum Trouble {
    CUT,
    MUTE,
    SLOW,
    STALLED_DISK,
    FULL_DISK,
    TRANSFERS,
    KILL,
    KILL_ALL
  }

  @AfterEach
  void close() {
    writers.shutdownNow();
    processes.close();
  }

  @Test
  void eachGroupGoesOnWhenAllIsMended() {
    SplittableRandom random = new SplittableRandom(SEED);
    awaitAllCommit("at first");
    for (int round = 0; round < ROUNDS; round++) {
      Trouble trouble = Trouble.values()[random.nextInt(Trouble.values().length)];
      String when = "seed " + SEED + ", round " + round + ", after " + trouble;
      AtomicBoolean over = new AtomicBoolean();
      for (CopysetKey copyset : processes.copysets()) {
        boolean large = random.nextBoolean();
        var _ = writers.submit(() -> write(copyset, large, over));
      }
      ReplicaId one = processes.members().get(random.nextInt(3));
      Duration time = ELECTION_TIMEOUT.multipliedBy(random.nextInt(1, 5));
      Runnable mend = begin(trouble, one);
      boolean _ = Conditions.becomesTrue(time, () -> false);
      mend.run();
      over.set(true);
      awaitAllCommit(when);
      awaitAllEqual(when);
      processes.copysets().stream()
          .flatMap(copyset -> processes.replicas(copyset).stream())
          .forEach(replica -> {
            var _ = replica.log().checkpoint();
          });
    }
  }

  /** What ends it. */
  private Runnable begin(Trouble trouble, ReplicaId one) {
    LoopbackNetwork network = processes.network();
    List<ReplicaId> others =
        processes.members().stream().filter(member -> !member.equals(one)).toList();
    return switch (trouble) {
      case CUT -> {
        others.forEach(other -> network.cut(one, other));
        yield () -> others.forEach(other -> network.join(one, other));
      }
      case MUTE -> {
        others.forEach(other -> network.mute(other, one));
        yield () -> others.forEach(other -> network.join(one, other));
      }
      case SLOW -> {
        network.delay(ELECTION_TIMEOUT.dividedBy(4));
        yield () -> network.delay(Duration.ZERO);
      }
      case STALLED_DISK -> {
        List<CountDownLatch> disks =
            others.stream().map(other -> processes.disk(other).stallAppends()).toList();
        yield () -> disks.forEach(CountDownLatch::countDown);
      }
      case FULL_DISK -> {
        others.forEach(other -> processes.disk(other).space(100, 100));
        yield () -> others.forEach(other -> processes.disk(other).space(0, 1L << 30));
      }
      case TRANSFERS -> {
        for (CopysetKey copyset : processes.copysets()) {
          for (LoopbackProcesses.Replica replica : processes.replicas(copyset)) {
            var _ = replica.log().transferLeadership(one);
          }
        }
        yield () -> {};
      }
      case KILL -> {
        processes.kill(one);
        yield () -> processes.start(one);
      }
      case KILL_ALL -> {
        processes.members().forEach(processes::kill);
        yield () -> processes.members().forEach(processes::start);
      }
    };
  }

  /** As much as its leader takes at once, of large commands or of small ones. */
  private void write(CopysetKey copyset, boolean large, AtomicBoolean over) {
    ByteBuffer command = ByteBuffer.allocate(large ? LARGE_BYTES : 100);
    int left = large ? 24 : 500;
    while (!over.get() && left > 0) {
      boolean refused =
          propose(copyset, command.duplicate())
              .map(end -> end.getNow(null) instanceof Proposal.Rejected)
              .orElse(true);
      if (refused) {
        boolean _ = Conditions.becomesTrue(Duration.ofMillis(5), over::get);
      } else {
        left--;
      }
    }
  }

  private Optional<CompletableFuture<Proposal<Integer>>> propose(
      CopysetKey copyset, ByteBuffer command) {
    return processes.replicas(copyset).stream()
        .filter(replica -> replica.machine().leadingTerm() > 0)
        .findFirst()
        .map(leader -> {
          CompletableFuture<Proposal<Integer>> end = new CompletableFuture<>();
          leader.log().propose(command, leader.machine().leadingTerm(), end::complete);
          return end;
        });
  }

  private void awaitAllCommit(String when) {
    for (CopysetKey copyset : processes.copysets()) {
      boolean commits =
          Conditions.becomesTrue(
              DEADLINE,
              () ->
                  propose(copyset, ListStateMachine.command(when)).stream()
                      .anyMatch(MendedGroupsTest::isApplied));
      assertThat(commits).as("%s: %s goes on: %s", when, copyset, statuses(copyset)).isTrue();
    }
  }

  private static boolean isApplied(CompletableFuture<Proposal<Integer>> end) {
    return Conditions.becomesTrue(ELECTION_TIMEOUT.multipliedBy(4), end::isDone)
        && end.join() instanceof Proposal.Applied;
  }

  private void awaitAllEqual(String when) {
    for (CopysetKey copyset : processes.copysets()) {
      boolean equal =
          Conditions.becomesTrue(
              DEADLINE,
              () ->
                  processes.replicas(copyset).stream()
                          .map(replica -> replica.machine().commands())
                          .distinct()
                          .count()
                      == 1);
      assertThat(equal).as("%s: %s is equal: %s", when, copyset, statuses(copyset)).isTrue();
      assertThat(processes.replicas(copyset))
          .allSatisfy(replica -> assertThat(replica.machine().breaches()).isEmpty());
    }
  }

  private List<ReplicaStatus> statuses(CopysetKey copyset) {
    return processes.replicas(copyset).stream().map(replica -> replica.log().status()).toList();
  }
}
