package io.kurve.dist.process;

import static io.kurve.dist.process.RandomFileCalls.LOCKED;

import io.kurve.dist.process.Syscall.Struct;
import io.kurve.dist.process.Syscall.Value;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * Two hosts take turns under a lock, and each of their {@link RandomFileCalls} must have the
 * outcome that it has on a local file system. Nothing happens between an unlock and the next lock,
 * so no cache has time to expire.
 */
final class LockTurns {
  private static final int MAX_SHOWN_CALLS = 40;
  private static final int TURNS_PER_TREE_CHECK = 25;
  private static final long F_WRLCK = 1;
  private static final long F_UNLCK = 2;

  private enum Lock {
    FLOCK,
    FCNTL,
    OPEN_FILE_DESCRIPTION;

    void set(ComparedMount mount, boolean held) {
      Struct wholeFile = new Struct(List.of(held ? F_WRLCK : F_UNLCK, 0L, 0L, 0L));
      switch (this) {
        case FLOCK ->
            mount.call("flock", LOCKED, held ? new Value("LOCK_EX", 2) : new Value("LOCK_UN", 8));
        case FCNTL -> mount.call("fcntl", LOCKED, new Value("F_SETLKW", 7), wholeFile);
        case OPEN_FILE_DESCRIPTION ->
            mount.call("fcntl", LOCKED, new Value("F_OFD_SETLKW", 38), wholeFile);
      }
    }
  }

  private LockTurns() {}

  /** The folders must be empty. {@code one} and {@code two} are the same folder on two hosts. */
  static void run(long seed, int turns, Path one, Path two, Path local) throws IOException {
    Lock lock = Lock.values()[Math.floorMod(seed, Lock.values().length)];
    Random random = new Random(seed);
    RandomPaths paths = new RandomPaths(random, local);
    List<String> history = new ArrayList<>();
    try (ComparedMount a = new ComparedMount("A", one, local, history);
        ComparedMount b = new ComparedMount("B", two, local, history)) {
      List<ComparedMount> mounts = List.of(a, b);
      List<RandomFileCalls> hosts =
          mounts.stream().map(mount -> new RandomFileCalls(mount, random, paths)).toList();
      for (int turn = 1; turn <= turns; turn++) {
        lock.set(mounts.get(turn % 2), true);
        hosts.get(turn % 2).takeTurn();
        if (turn % TURNS_PER_TREE_CHECK == 0 || turn == turns) {
          hosts.get(turn % 2).readTree(local);
        }
        lock.set(mounts.get(turn % 2), false);
      }
    } catch (AssertionError difference) {
      Path all = Files.write(Path.of("target", "lock-turns-" + seed + ".txt"), history);
      List<String> last =
          history.subList(Math.max(0, history.size() - MAX_SHOWN_CALLS), history.size());
      throw new AssertionError(
          "seed %d differs at call %d: %s%nafter these calls (%s has all):%n%s"
              .formatted(
                  seed,
                  history.size() + 1,
                  difference.getMessage(),
                  all.toAbsolutePath(),
                  String.join("\n", last)),
          difference);
    }
    System.out.printf("seed %d: %d calls matched%n", seed, history.size());
  }
}
