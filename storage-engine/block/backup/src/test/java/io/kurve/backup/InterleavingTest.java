package io.kurve.backup;

import static io.kurve.backup.Rig.GIB;
import static io.kurve.backup.Rig.MIB;
import static io.kurve.core.failure.Stages.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.object.InspectableStore;
import io.kurve.objectstore.FolderStore;
import io.kurve.testkit.object.InMemoryObjectStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Commands that run at once, with their requests interleaved at random. */
final class InterleavingTest {
  private static final int SEEDS = 150;
  private static final int FOLDER_SEEDS = 20;
  private static final String ROOT = "p/" + Repository.FOLDER;

  /** A command on a thread of its own, which takes a step only when it is told to. */
  private static final class Process {
    private final Semaphore turn = new Semaphore(0);
    private final Semaphore paused = new Semaphore(0);
    private final CompletableFuture<Boolean> succeeded = new CompletableFuture<>();
    private volatile boolean doomed;

    Process(Function<Runnable, InspectableStore> store, Consumer<InspectableStore> command) {
      FaultyBucket view =
          new FaultyBucket(store.apply(this::pause)).withPagesOf(2).before(_ -> awaitTurn());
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

    private void pause() {
      paused.release();
      turn.acquireUninterruptibly();
    }

    private void awaitTurn() {
      pause();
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
        InspectableStore bucket = new InMemoryObjectStore();
        run(new Random(seed), _ -> bucket);
      } catch (RuntimeException | AssertionError failure) {
        throw new AssertionError("seed " + seed, failure);
      }
    }
  }

  @Test
  @Tag("slow")
  void r13TheSameHoldsInAFolderThatChangesWhileItIsRead(@TempDir Path temporary)
      throws IOException {
    for (int seed = 0; seed < FOLDER_SEEDS; seed++) {
      Path folder = temporary.resolve("" + seed);
      Files.createDirectories(folder.resolve(ROOT));
      Random random = new Random(seed);
      List<FolderStore> stores = new ArrayList<>();
      try {
        run(
            random,
            pause -> {
              stores.add(
                  new FolderStore(
                      folder, ROOT, directory -> readInHalves(directory, random, pause)));
              return stores.getLast();
            });
      } finally {
        stores.forEach(FolderStore::close);
      }
    }
  }

  /** Other commands run between two random halves of the names. */
  private static Set<String> readInHalves(Path directory, Random random, Runnable pause)
      throws IOException {
    int bit = random.nextInt(8);
    Set<String> names = new HashSet<>();
    for (int half : new int[] {0, 1}) {
      pause.run();
      try (Stream<Path> files = Files.list(directory)) {
        files
            .map(file -> String.valueOf(file.getFileName()))
            .filter(name -> ((name.hashCode() >> bit) & 1) == half)
            .forEach(names::add);
      }
    }
    return names;
  }

  @Test
  void r13AFolderWithAHiddenCatalogLosesNoData(@TempDir Path folder) throws IOException {
    Path root = Files.createDirectories(folder.resolve(ROOT));
    Rig rig = new Rig();
    try (FolderStore store = new FolderStore(folder, ROOT)) {
      rig.snapshot("a", 0);
      rig.create(store, "a");
      Files.createFile(Files.createDirectory(root.resolve("data/foreign")).resolve("notes.txt"));
      Files.move(root.resolve("catalog"), folder.resolve("hidden"));

      assertThat(rig.sweep(store).warnings())
          .as("the warnings")
          .singleElement()
          .asString()
          .contains("no catalog");

      Files.move(folder.resolve("hidden"), root.resolve("catalog"));
      assertThat(rig.restore(store, Rig.named("a"), new MemoryCluster(2)).blocks)
          .isEqualTo(rig.volume.blocks);
      rig.delete(store, "a");
      assertThat(await(store.list("", "", 9))).containsExactly(ROOT + "data/foreign/notes.txt");
    }
  }

  /**
   * @param store gets what lets other commands run in the middle of a request
   */
  private static void run(Random random, Function<Runnable, InspectableStore> store) {
    Rig rig = new Rig();
    InspectableStore direct = store.apply(() -> {});
    // With two or three generations, some of the backups merge.
    rig.packing = new Packing(1, 2 + random.nextInt(3));
    rig.snapshot("a", 0, MIB);
    rig.create(direct, "a");
    rig.snapshot("b", MIB);
    rig.create(direct, "b");
    rig.snapshot("c", 2 * MIB);
    rig.snapshot("d", GIB);
    Duration abandonAfter = random.nextInt(4) == 0 ? Duration.ofSeconds(-1) : Rig.WEEK;
    Function<String, Process> create = name -> new Process(store, view -> rig.create(view, name));
    Function<String, Process> delete =
        name ->
            new Process(
                store,
                view -> new Backups(rig.repository(view)).delete(Rig.named(name), abandonAfter));
    List<Process> backups = List.of(create.apply("c"), create.apply("c"), create.apply("d"));
    List<Process> running = new ArrayList<>(backups);
    running.addAll(List.of(delete.apply("a"), delete.apply("b")));
    running.add(
        new Process(store, view -> new Backups(rig.repository(view)).collectGarbage(abandonAfter)));
    while (!running.isEmpty()) {
      Process next = running.get(random.nextInt(running.size()));
      next.doomed = random.nextInt(40) == 0;
      next.advance(1 << random.nextInt(6));
      if (next.succeeded.isDone()) {
        var _ = next.succeeded.join();
        running.remove(next);
      }
    }
    await(direct.list("", "", Integer.MAX_VALUE))
        .forEach(key -> await(rig.bucket.put(key, await(direct.get(key, 0, Integer.MAX_VALUE)))));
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
