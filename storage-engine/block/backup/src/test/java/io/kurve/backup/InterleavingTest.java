package io.kurve.backup;

import static io.kurve.backup.Rig.GIB;
import static io.kurve.backup.Rig.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.object.InspectableStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Commands that run at once, with their requests interleaved at random. */
final class InterleavingTest {
  private static final int SEEDS = 150;

  /** A command on a thread of its own, which takes a step only when it is told to. */
  private static final class Process {
    private final Semaphore turn = new Semaphore(0);
    private final Semaphore paused = new Semaphore(0);
    private final CompletableFuture<Boolean> succeeded = new CompletableFuture<>();
    private volatile boolean doomed;

    Process(Rig rig, Consumer<InspectableStore> command) {
      FaultyBucket view = rig.view().withPagesOf(2).before(_ -> awaitTurn());
      Thread.ofVirtual().start(() -> run(() -> command.accept(view)));
      paused.acquireUninterruptibly();
    }

    private void run(Runnable command) {
      try {
        succeeded.complete(!Rig.isKilled(command));
      } catch (RuntimeException | AssertionError failure) {
        if (failure instanceof KurveException known && known.code() == ErrorCode.IN_USE) {
          succeeded.complete(false);
        } else {
          succeeded.completeExceptionally(failure);
        }
      } finally {
        paused.release();
      }
    }

    private void awaitTurn() {
      paused.release();
      turn.acquireUninterruptibly();
      if (doomed) {
        FaultyBucket.kill();
      }
    }

    void advance(int requests) {
      for (int done = 0; done < requests && !succeeded.isDone(); done++) {
        turn.release();
        paused.acquireUninterruptibly();
      }
    }
  }

  @Test
  void rule51ConcurrentAndKilledCommandsLoseNoBackup() {
    for (int seed = 0; seed < SEEDS; seed++) {
      try {
        run(new Random(seed));
      } catch (RuntimeException | AssertionError failure) {
        throw new AssertionError("seed " + seed, failure);
      }
    }
  }

  private static void run(Random random) {
    Rig rig = new Rig();
    // With two or three generations, some of the backups merge.
    rig.packing = new Packing(1, 2 + random.nextInt(3));
    rig.backUp("a", 0, MIB);
    rig.backUp("b", MIB);
    rig.snapshot("c", 2 * MIB);
    rig.snapshot("d", GIB);
    Duration abandonAfter = random.nextInt(4) == 0 ? Duration.ofSeconds(-1) : Rig.WEEK;
    Function<String, Process> create = name -> new Process(rig, view -> rig.create(view, name));
    Function<String, Process> delete =
        name ->
            new Process(
                rig,
                view -> new Backups(rig.repository(view)).delete(Rig.named(name), abandonAfter));
    List<Process> backups = List.of(create.apply("c"), create.apply("c"), create.apply("d"));
    List<Process> running = new ArrayList<>(backups);
    running.addAll(List.of(delete.apply("a"), delete.apply("b")));
    while (!running.isEmpty()) {
      Process next = running.get(random.nextInt(running.size()));
      next.doomed = random.nextInt(40) == 0;
      next.advance(1 << random.nextInt(6));
      if (next.succeeded.isDone()) {
        var _ = next.succeeded.join();
        running.remove(next);
      }
    }
    if (backups.get(0).succeeded.join() || backups.get(1).succeeded.join()) {
      rig.assertRestores("c");
    }
    if (backups.get(2).succeeded.join()) {
      rig.assertRestores("d");
    }
    if (abandonAfter.isNegative()) {
      deleteLateManifests(rig);
    }
    rig.assertSoundAndCollectable();
  }

  /** An uploader that was abandoned and swept may write its manifest, and then be killed. */
  private static void deleteLateManifests(Rig rig) {
    for (Backup backup : rig.list()) {
      if (rig.keys(".*catalog/.*" + backup.id() + ".*start").isEmpty()) {
        assertThat(backup.state()).isEqualTo(Backup.State.UNREADABLE);
        rig.backups().delete(Rig.exactly(backup), Rig.WEEK);
      }
    }
  }
}
