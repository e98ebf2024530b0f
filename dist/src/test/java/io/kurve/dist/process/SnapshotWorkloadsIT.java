package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.unit.Geometry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.io.TempDir;

/** A snapshot of a busy volume is what a power failure would have left. */
@Tag("long")
@TestInstance(Lifecycle.PER_CLASS)
final class SnapshotWorkloadsIT {
  private static final int ROUNDS = 3;

  /** The first blocks of the eight chunks of each of two volumes. */
  private static final int PLACES = 16;

  private TestPlayground playground;
  private Path folder;
  private TestVolumes volumes;

  @BeforeAll
  void make(@TempDir Path temporary) throws Exception {
    // The user postgres must reach its mount.
    folder = Files.setPosixFilePermissions(temporary, PosixFilePermissions.fromString("rwx--x--x"));
    playground =
        TestPlayground.up(folder, "--size", "16MiB", "--disk-size", "3GiB", "--disks", "4");
  }

  @AfterAll
  void remove() throws Exception {
    playground.close();
  }

  @BeforeEach
  void begin() {
    volumes = new TestVolumes(playground);
  }

  @AfterEach
  void removeVolumes() throws Exception {
    volumes.close();
  }

  @Test
  void ext4UnderLoadIsCleanAfterItsJournalIsReplayed() throws Exception {
    Path device = volumes.create("ext4", "--size", "128MiB");
    Shell.run("mkfs.ext4", "-q", device.toString()).ok();
    Path files = volumes.mount(device, folder.resolve("ext4"), "defaults");
    Path stop = folder.resolve("stop");
    // A file gets its final name only after its content is durable.
    Shell.Running load =
        Shell.script(
            """
            cd "$1"; mkdir done scratch
            for ((i = 0; ; i++)); do
              [ ! -e "$2" ] || exit 0
              head -c $((RANDOM * 4)) /dev/urandom >scratch/$((i % 50))
              head -c $((RANDOM + 16)) /dev/urandom >draft; sync draft
              mv draft "done/$(sha256sum <draft | cut -c-64)"
            done
            """,
            files, stop);
    try {
      for (int round = 0; round < ROUNDS; round++) {
        long enough = 20L * (round + 1);
        Deadline.await("more files are written", () -> count(files.resolve("done")) > enough);
        playground.json("snapshot", "create", "ext4@" + round);
      }
    } finally {
      Files.createFile(stop);
      Shell.await(load).ok();
    }

    for (int round = 0; round < ROUNDS; round++) {
      Path clone = volumes.create("ext4-" + round, "--from", "ext4@" + round);
      Path copy = volumes.mount(clone, folder.resolve("ext4-" + round), "defaults");
      assertThat(count(copy.resolve("done"))).isGreaterThanOrEqualTo(20L * (round + 1));
      Shell.await(
              Shell.script(
                  "cd \"$1/done\"; for f in *; do echo \"$f  $f\"; done | sha256sum --check --quiet",
                  copy))
          .ok();
      volumes.unmount(copy);
      Shell.run("e2fsck", "-f", "-n", clone.toString()).ok();
    }
  }

  private static long count(Path directory) throws IOException {
    if (!Files.exists(directory)) {
      return 0;
    }
    try (var entries = Files.list(directory)) {
      return entries.count();
    }
  }

  /** Write n starts after write n - 1 has ended, on the other volume and in another chunk. */
  @Test
  void aGroupSnapshotHoldsAPrefixOfDependentWrites() throws Exception {
    List<Path> devices =
        List.of(
            volumes.create("even", "--size", "128MiB"), volumes.create("odd", "--size", "128MiB"));
    AtomicLong written = new AtomicLong();
    AtomicBoolean stop = new AtomicBoolean();
    List<Long> before = new ArrayList<>();
    try (ExecutorService executor = Executors.newSingleThreadExecutor()) {
      Future<?> writer =
          executor.submit(() -> {
            for (long n = 1; !stop.get(); n++) {
              byte[] block = ByteBuffer.allocate(Geometry.BLOCK_BYTES).putLong(n).array();
              DeviceImage.write(devices.get((int) (n % 2)), offsetOf(n), block);
              written.set(n);
            }
            return null;
          });
      try {
        for (int round = 0; round < ROUNDS; round++) {
          long enough = written.get() + 3 * PLACES;
          Deadline.await("more is written", () -> written.get() > enough || writer.isDone());
          before.add(written.get());
          playground.json("snapshot", "create", "even@" + round, "odd@" + round);
        }
      } finally {
        stop.set(true);
      }
      writer.get();
    }

    for (int round = 0; round < ROUNDS; round++) {
      List<Path> clones =
          List.of(
              volumes.create("even-" + round, "--from", "even@" + round),
              volumes.create("odd-" + round, "--from", "odd@" + round));
      List<Long> found = new ArrayList<>();
      for (int place = 0; place < PLACES; place++) {
        byte[] block =
            DeviceImage.read(clones.get(place % 2), offsetOf(place), Geometry.BLOCK_BYTES);
        found.add(ByteBuffer.wrap(block).getLong());
      }
      long last = found.stream().max(Long::compare).orElseThrow();
      assertThat(last).isGreaterThanOrEqualTo(before.get(round));
      assertThat(found)
          .containsExactlyInAnyOrderElementsOf(
              LongStream.rangeClosed(last - PLACES + 1, last).boxed().toList());
    }
  }

  private static long offsetOf(long write) {
    return write % PLACES / 2 * Geometry.CHUNK_BYTES;
  }

  @Test
  void anXfsCloneMountsBesideItsSource() throws Exception {
    Path device = volumes.create("xfs", "--size", "320MiB");
    Shell.run("mkfs.xfs", "-q", device.toString()).ok();
    Path source = volumes.mount(device, folder.resolve("xfs"), "defaults");
    Files.writeString(source.resolve("file"), "before");
    Shell.run("sync", "--file-system", source.toString()).ok();
    playground.json("snapshot", "create", "xfs@a");
    Files.writeString(source.resolve("file"), "after");

    Path clone = volumes.create("xfs-clone", "--from", "xfs@a", "--size", "384MiB");
    Path copy = volumes.mount(clone, folder.resolve("xfs-clone"), "nouuid");
    Shell.run("xfs_growfs", copy.toString()).ok();
    Files.writeString(copy.resolve("other"), "only in the clone");
    assertThat(copy.resolve("file")).hasContent("before");
    volumes.unmount(copy);
    Shell.run("xfs_repair", "-n", clone.toString()).ok();
    assertThat(source.resolve("file")).hasContent("after");
    assertThat(source.resolve("other")).doesNotExist();
  }

  @Test
  void postgresUnderPgbenchRecoversInAClone() throws Exception {
    String history = "select count(*) from pgbench_history";
    Path device = volumes.create("pg", "--size", "512MiB");
    Shell.run("mkfs.ext4", "-q", device.toString()).ok();
    long committed;
    try (Postgres source =
        Postgres.create(volumes.mount(device, folder.resolve("pg"), "defaults"))) {
      source.run("pgbench", "--initialize", "--scale=2");
      Shell.Running load = source.begin("pgbench", "--client=4", "--time=3600");
      try {
        Deadline.await("pgbench has committed", () -> source.number(history) > 1000);
        committed = source.number(history);
        playground.json("snapshot", "create", "pg@busy");
        long atSnapshot = source.number(history);
        Deadline.await("pgbench goes on", () -> source.number(history) > atSnapshot + 200);
      } finally {
        Shell.end(load);
      }
    }

    Path clone = volumes.create("pg-clone", "--from", "pg@busy");
    try (Postgres copy =
        Postgres.start(volumes.mount(clone, folder.resolve("pg-clone"), "defaults"))) {
      assertThat(copy.log()).contains("automatic recovery in progress", "redo done");
      copy.run("pg_amcheck", "--install-missing", "--heapallindexed", "--parent-check", "postgres");
      assertThat(copy.number(history)).isGreaterThanOrEqualTo(committed);
      assertThat(copy.number("select sum(delta) from pgbench_history"))
          .isEqualTo(copy.number("select sum(abalance) from pgbench_accounts"))
          .isEqualTo(copy.number("select sum(tbalance) from pgbench_tellers"))
          .isEqualTo(copy.number("select sum(bbalance) from pgbench_branches"));
    }
  }
}
