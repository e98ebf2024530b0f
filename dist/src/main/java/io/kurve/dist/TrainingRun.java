package io.kurve.dist;

import io.kurve.admin.ClusterFile;
import io.kurve.cli.KurveCli;
import io.kurve.core.telemetry.Tracer;
import io.kurve.telemetry.Telemetry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.slf4j.LoggerFactory;

/**
 * Half a minute of work on a small cluster in one JVM: volumes, a file system, TLS, encryption and
 * backups. The launcher records the run as the JVM's AOT cache, so that commands and servers start
 * with their classes loaded and the profiles of their hot methods known (ADR 003).
 */
final class TrainingRun {
  private static final Duration FILE_WORK = Duration.ofSeconds(8);

  private TrainingRun() {}

  /** Returns 0 if the cache is worth keeping. */
  static int run(Path folder) {
    try {
      return train(folder);
    } catch (IOException | RuntimeException e) {
      // The caller must get to exit: the servers' threads would keep the JVM running.
      LoggerFactory.getLogger(TrainingRun.class).error("the training run has failed", e);
      return 1;
    }
  }

  @SuppressWarnings("SystemOut") // the launcher keeps the output as the run's log
  private static int train(Path folder) throws IOException {
    Tracer tracer = Telemetry.withoutEnvironment("training").start();
    TrainingCluster cluster = new TrainingCluster(folder, tracer);
    Path plain = cluster.start();
    // Long enough for complete profiles of the write path, also on two slow cores.
    if (!succeed(
        plain,
        bench("randwrite", "4KiB", 10),
        bench("randread", "4KiB", 2),
        bench("write", "512KiB", 2),
        "fs create files --size 16MiB")) {
      return 1;
    }
    TrainingFiles.run(ClusterFile.read(plain), "files", folder.resolve("cache"), FILE_WORK, tracer);
    // The small disks need the space for what follows.
    if (!succeeds(plain, "fs delete files --retention 0 --force")) {
      return 1;
    }
    Path secured = cluster.requireTls();
    if (!succeed(secured, bench("randwrite", "4KiB", 3), "cluster status -o json")) {
      return 1;
    }
    // The user's AWS settings, or a /tmp that cannot hold native libraries, must not cost the
    // cache.
    if (backUpAndRestore(secured, folder)) {
      System.out.println("the training run is complete");
    }
    return 0;
  }

  private static boolean backUpAndRestore(Path file, Path folder) throws IOException {
    Path key = Files.writeString(folder.resolve("backup.key"), UUID.randomUUID().toString());
    String encrypted = " --master-key " + TrainingCluster.MASTER_KEY;
    try (TrainingBucket bucket = new TrainingBucket(TrainingCluster.LOOPBACK)) {
      String[] options = {"--s3", bucket.url(), "--encryption-key-file", key.toString()};
      return succeed(
              file,
              "volume create source --size 16MiB" + encrypted,
              "bench --volume source --overwrite --op write --size 512KiB --seconds 1 --warm-up 0",
              "snapshot create source@first")
          && succeeds(file, "backup create source@first", options)
          && succeeds(file, "backup restore source@first copy" + encrypted, options);
    }
  }

  private static String bench(String operation, String size, int seconds) {
    return "bench --op %s --size %s --depth 32 --seconds %s --warm-up 0 --volume-size 64MiB"
        .formatted(operation, size, seconds);
  }

  /** Stops at the first command that fails, which has printed its error. */
  private static boolean succeed(Path clusterFile, String... commands) {
    return List.of(commands).stream().allMatch(command -> succeeds(clusterFile, command));
  }

  private static boolean succeeds(Path clusterFile, String command, String... options) {
    List<String> words = new ArrayList<>(List.of(command.split(" ")));
    words.addAll(List.of(options));
    words.addAll(List.of("--cluster", clusterFile.toString()));
    return KurveCli.run(words.toArray(String[]::new)) == 0;
  }
}
