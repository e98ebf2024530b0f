package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One host deploys releases, and two hosts that only read must never see an earlier one. */
@Tag("long")
final class LeaseFaultsIT {
  private static final String LOOKUPS = "operation=\"lookup\"";

  private final AtomicInteger deployed = new AtomicInteger();
  private final AtomicBoolean finished = new AtomicBoolean();

  @TempDir private Path folder;

  @Test
  void f37f40ReadersStayCurrentWhileHoldersArePausedAndKilled() throws Exception {
    try (TestPlayground playground =
            TestPlayground.up(folder, "--size", "16MiB", "--disk-size", "2GiB", "--hosts", "3");
        ExecutorService threads = Executors.newCachedThreadPool()) {
      playground.json("fs", "create", "site", "--size", "64MiB");
      for (int host = 1; host <= 3; host++) {
        playground.json("fs", "mount", "site", mount(host).toString(), "--host", "host-" + host);
      }
      deploy();
      List<Future<Integer>> readers = List.of(threads.submit(reader(2)), threads.submit(reader(3)));
      try {
        for (int round = 0; round < Integer.getInteger("kurve.leases.rounds", 1); round++) {
          deployUnderEachFault(playground);
        }
      } finally {
        finished.set(true);
      }
      for (Future<Integer> reader : readers) {
        assertThat(reader.get()).as("the last release that was verified").isEqualTo(deployed.get());
      }
      playground.json("fs", "check", "site");
    }
  }

  private void deployUnderEachFault(TestPlayground playground) throws Exception {
    awaitCachedNames(playground);
    deploy();

    ProcessHandle holder = playground.handle("host-2");
    awaitCachedNames(playground);
    TestPlayground.signal(holder, "STOP");
    try {
      deploy();
    } finally {
      TestPlayground.signal(holder, "CONT");
    }

    for (String victim : List.of("host-2", "metaserver-1")) {
      ProcessHandle process = playground.handle(victim);
      awaitCachedNames(playground);
      TestPlayground.kill9(process);
      Shell.Running restart = playground.start("playground", "up");
      deploy();
      Shell.await(restart).ok();
    }
    awaitCachedNames(playground);
  }

  /** Otherwise the next fault would meet a host without leases. */
  private void awaitCachedNames(TestPlayground playground) throws Exception {
    Deadline.await(
        "the kernel caches names",
        () -> {
          double before = lookups(playground);
          for (int i = 0; i < 1000; i++) {
            assertThat(mount(2).resolve("current/version")).exists();
          }
          return lookups(playground) - before < 100;
        });
  }

  private static double lookups(TestPlayground playground) throws Exception {
    return playground.metric("host-2", "kurve_fsclient_operation_seconds_count", LOOKUPS);
  }

  private Path mount(int host) {
    return folder.resolve("mount-" + host);
  }

  private void deploy() throws Exception {
    int next = deployed.get() + 1;
    Path release = Files.createDirectory(mount(1).resolve("release-" + next));
    Files.writeString(release.resolve("version"), Integer.toString(next));
    Path link = Files.createSymbolicLink(mount(1).resolve("next"), release.getFileName());
    Files.move(link, mount(1).resolve("current"), StandardCopyOption.ATOMIC_MOVE);
    Files.write(
        mount(1).resolve("log"), new byte[1], StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    deployed.set(next);
  }

  private Callable<Integer> reader(int host) {
    Path root = mount(host);
    return () -> {
      int known = 0;
      while (!finished.get()) {
        known = deployed.get();
        assertThat(Files.size(root.resolve("log"))).isGreaterThanOrEqualTo(known);
        assertThat(root.resolve("release-" + known)).isDirectory();
        int read = Integer.parseInt(Files.readString(root.resolve("current/version")));
        assertThat(read).isGreaterThanOrEqualTo(known);
        // Also leaves the next release's name in the kernel as absent.
        if (!Files.exists(root.resolve("release-" + (known + 1)))) {
          assertThat(read).isEqualTo(known);
        }
      }
      return known;
    };
  }
}
