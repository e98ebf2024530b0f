package io.kurve.mds;

import static io.kurve.mds.SnapshotUser.cloneOf;
import static io.kurve.mds.TestCluster.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Snapshots.Source;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.testkit.metastore.InMemoryMetaStore.CommitFault;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * One sequence of snapshots, clones, rollbacks and deletes, repeated for each of its transactions:
 * that transaction's outcome is unknown, or the MDS is killed with it. The result must not differ.
 */
@Tag("slow")
class SnapshotFaultsTest {
  private static final Set<ErrorCode> RETRIED =
      EnumSet.of(ErrorCode.UNAVAILABLE, ErrorCode.NOT_LEADER, ErrorCode.UNKNOWN_OUTCOME);

  @ParameterizedTest
  @EnumSource(CommitFault.class)
  void rule47AnUnknownOutcomeOfAnyTransactionLosesAndLeaksNothing(CommitFault fault) {
    runWithEachTransactionFailing(fault, false);
  }

  @ParameterizedTest
  @EnumSource(names = {"UNKNOWN_APPLIED", "UNKNOWN_NOT_APPLIED"})
  void rule47AnMdsKilledAtAnyTransactionLosesAndLeaksNothing(CommitFault fault) {
    runWithEachTransactionFailing(fault, true);
  }

  private static void runWithEachTransactionFailing(CommitFault fault, boolean kills) {
    int nth = 1;
    while (new Run(fault, kills, nth).reachesTheFault()) {
      nth++;
    }
    assertThat(nth).isGreaterThan(30);
  }

  private static final class Run {
    private final TestCluster cluster = TestCluster.spreading();
    private final SnapshotUser user = new SnapshotUser(cluster);
    private final Volume a = user.volume("a", 48 * MIB, "a", 0, 1, 2);
    private final Volume b = user.volume("b", 48 * MIB, "b", 0, 1, 2);
    private int transactionsLeft;
    private boolean killed;

    Run(CommitFault fault, boolean kills, int nth) {
      transactionsLeft = nth;
      cluster.store.failNext(
          fault,
          _ -> {
            boolean now = --transactionsLeft == 0;
            if (now && kills) {
              killed = true;
              cluster.cutMdsOff();
            }
            return now;
          });
    }

    boolean reachesTheFault() {
      List<Snapshot> group =
          retry(() -> user.service().createSnapshots("group", List.of(a.id(), b.id()), "s", true));
      Snapshot ofA = group.getFirst();
      Volume first = retry(() -> user.service().cloneVolume("first", cloneOf(ofA, "first")));
      retry(() ->
          user.service().cloneVolume("second", cloneOf(new Source.OfVolume(first.id()), "second")));
      retry(() -> user.service().rollback("back", group.getLast().id()));
      retry(() -> user.service().deleteSnapshot(group.getLast().id()));
      retry(() -> destroy(a));

      // The clone races the delete of its snapshot. It is either complete or refused.
      CompletableFuture<Volume> racing =
          user.service().cloneVolume("racing", cloneOf(ofA, "racing")).toCompletableFuture();
      retry(() -> user.service().deleteSnapshot(ofA.id()));
      waitFor(racing::isDone);
      retry(() -> user.service().flatten(first.id()));
      waitFor(() -> user.records("snapshot") <= 2);
      retry(() -> destroy(first));
      for (int i = 0; i < 100; i++) {
        pass();
      }
      boolean reached = transactionsLeft <= 0;
      transactionsLeft = -1;

      List<Volume> left =
          retry(() -> user.volumes().list()).stream().map(VolumeUse::volume).toList();
      assertThat(left)
          .extracting(Volume::name)
          .containsOnlyOnce("second", "b")
          .isSubsetOf("second", "b", "racing");
      if (!racing.isCompletedExceptionally()) {
        assertThat(left).extracting(Volume::name).contains("racing");
      }
      for (Volume volume : left) {
        assertThat(user.read(volume.name(), 0, 1, 2))
            .containsOnly(volume.name().equals("b") ? "b" : "a");
        user.destroy(volume);
      }
      user.awaitEmptyCluster();
      return reached;
    }

    private CompletionStage<Void> destroy(Volume volume) {
      return user.volumes().delete(volume.id(), Optional.of(Duration.ZERO));
    }

    private <T> T retry(Supplier<CompletionStage<T>> call) {
      for (int attempt = 0; attempt < 100; attempt++) {
        CompletableFuture<T> answer = call.get().toCompletableFuture();
        waitFor(answer::isDone);
        if (!answer.isCompletedExceptionally()) {
          return answer.join();
        }
        KurveException refusal = (KurveException) answer.exceptionNow();
        assertThat(RETRIED).as(refusal.text()).contains(refusal.code());
      }
      throw new AssertionError("no answer after 100 attempts");
    }

    private void waitFor(BooleanSupplier condition) {
      for (int i = 0; i < 600 && !condition.getAsBoolean(); i++) {
        pass();
      }
      assertThat(condition.getAsBoolean()).as("within a virtual minute").isTrue();
    }

    private void pass() {
      cluster.run(Duration.ofMillis(100));
      if (killed) {
        killed = false;
        cluster.run(Duration.ofSeconds(4));
        cluster.restartMds();
      }
    }
  }
}
