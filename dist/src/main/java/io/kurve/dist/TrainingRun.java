package io.kurve.dist;

import io.kurve.admin.ClusterFile;
import io.kurve.chunkserver.server.ChunkserverMain;
import io.kurve.chunkserver.server.StoreCreation;
import io.kurve.chunkserver.store.FormatRequest;
import io.kurve.chunkserver.store.StoreIdentity;
import io.kurve.cli.KurveCli;
import io.kurve.core.disk.Disk;
import io.kurve.core.disk.FileDisk;
import io.kurve.core.disk.Preallocation;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.telemetry.Tracer;
import io.kurve.core.unit.ByteSize;
import io.kurve.mds.MdsMain;
import io.kurve.protocol.handshake.ClusterKey;
import io.kurve.telemetry.Telemetry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.UUID;

/**
 * A whole cluster in one JVM that works for half a minute on small disks in an empty folder: what
 * the launcher lets the JVM watch after a build, so that commands and servers start with their
 * classes loaded and the profiles of their hot methods known (the JVM's AOT cache). Measured on two
 * cores: a command takes half the time, and the first 30 seconds of a fresh cluster's writes cost
 * two thirds of the CPU.
 */
final class TrainingRun {
  private static final String LOOPBACK = "127.0.0.1";
  private static final int CHUNKSERVERS = 3;
  private static final ByteSize DISK = new ByteSize(512L << 20);

  /**
   * For methods to be called so often that their profiles are whole, also where two slow cores
   * carry everything.
   */
  private static final int WRITE_SECONDS = 12;

  private static final int SECONDS = 3;

  private final Path folder;
  private final Tracer tracer;
  private final ClusterId cluster = new ClusterId(UUID.randomUUID());

  private TrainingRun(Path folder, Tracer tracer) {
    this.folder = folder;
    this.tracer = tracer;
  }

  /** The highest exit code of the commands that were run, apart from the backups. */
  static int run(Path folder) throws IOException {
    return new TrainingRun(folder, Telemetry.withoutEnvironment("training").start()).run();
  }

  private int run() throws IOException {
    Path key = folder.resolve("cluster.key");
    ClusterKey.create(key);
    Path mdsReady = folder.resolve("mds.ready");
    MdsMain.main(
        with(
            mdsReady,
            "--data-dir",
            folder.resolve("mds").toString(),
            "--port",
            "0",
            "--metrics-port",
            "0",
            "--bootstrap"),
        tracer);
    HostAndPort mds = HostAndPort.parse(property(mdsReady, "address"));
    for (int number = 1; number <= CHUNKSERVERS; number++) {
      String name = "chunkserver-" + number;
      Path store = folder.resolve(name);
      format(store);
      ChunkserverMain.main(
          with(
              folder.resolve(name + ".ready"),
              "--store",
              store.toString(),
              "--mds",
              mds.toString(),
              "--failure-domain",
              name,
              "--bind",
              LOOPBACK),
          tracer);
    }
    Path file = folder.resolve(ClusterFile.NAME);
    new ClusterFile(List.of(mds), cluster, key).write(file);
    String name = file.toString();
    int code = bench(name, "randwrite", "4KiB", WRITE_SECONDS);
    code = Math.max(code, bench(name, "randread", "4KiB", SECONDS));
    code = Math.max(code, bench(name, "write", "512KiB", SECONDS));
    backUpAndRestore(name);
    return Math.max(
        code, KurveCli.run(new String[] {"cluster", "status", "-o", "json", "--cluster", name}));
  }

  /**
   * A failed command has printed its error, and only ends this part: the user's AWS settings or a
   * /tmp that cannot hold zstd must not cost the whole cache.
   */
  private void backUpAndRestore(String file) throws IOException {
    Path key = Files.writeString(folder.resolve("backup.key"), UUID.randomUUID().toString());
    try (TrainingBucket bucket = new TrainingBucket(LOOPBACK)) {
      for (String command :
          List.of(
              "volume create source --size 32MiB",
              "bench --volume source --overwrite --op write --size 512KiB --seconds 1 --warm-up 0",
              "snapshot create source@first",
              "backup create source@first",
              "backup restore source@first copy")) {
        List<String> words = new ArrayList<>(List.of(command.split(" ")));
        words.addAll(List.of("--cluster", file));
        if (words.getFirst().equals("backup")) {
          words.addAll(List.of("--s3", bucket.url(), "--encryption-key-file", key.toString()));
        }
        if (KurveCli.run(words.toArray(String[]::new)) != 0) {
          return;
        }
      }
    }
  }

  private static int bench(String file, String operation, String size, int seconds) {
    return KurveCli.run(
        new String[] {
          "bench",
          "--cluster",
          file,
          "--op",
          operation,
          "--size",
          size,
          "--depth",
          "32",
          "--seconds",
          String.valueOf(seconds),
          "--warm-up",
          "0",
          "--volume-size",
          "64MiB"
        });
  }

  private void format(Path store) throws IOException {
    new Preallocation().createFile(store, DISK);
    Instant now = Instant.now().truncatedTo(ChronoUnit.MILLIS);
    try (Disk disk = FileDisk.open(store)) {
      StoreCreation.format(
          disk, FormatRequest.of(new StoreIdentity(cluster, new StoreId(UUID.randomUUID()), now)));
    }
  }

  private String[] with(Path ready, String... more) {
    List<String> all = new ArrayList<>(List.of(more));
    all.addAll(
        List.of(
            "--cluster-id",
            cluster.toString(),
            "--key-file",
            folder.resolve("cluster.key").toString(),
            "--ready-file",
            ready.toString()));
    return all.toArray(String[]::new);
  }

  private static String property(Path file, String name) throws IOException {
    Properties properties = new Properties();
    try (var reader = Files.newBufferedReader(file)) {
      properties.load(reader);
    }
    return properties.getProperty(name);
  }
}
