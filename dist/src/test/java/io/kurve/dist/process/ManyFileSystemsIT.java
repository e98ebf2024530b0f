package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kurve.testkit.object.S3TestServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One metaserver with a playground's heap, which is half of the image's. Needs 28 GiB of disk. */
@Tag("long")
final class ManyFileSystemsIT {
  private static final int FILE_SYSTEMS = 300;
  private static final String METASERVER = "metaserver-1";
  private static final String POOL = "single";

  @Test
  void threeHundredFileSystemsAreServedAgainAfterAKill(@TempDir Path folder) throws Exception {
    try (S3TestServer s3 = S3TestServer.start(folder);
        TestPlayground playground =
            TestPlayground.upWithVariables(
                folder, S3TestServer.KEYS, "--size", "64MiB", "--disk-size", "1GiB")) {
      Shell.Running chunkserver = addPool(playground, folder.resolve("disk"));
      try {
        Deadline.await(
            "the pool has space",
            () ->
                playground.json("cluster", "status").findValue("capacity_bytes").asLong()
                    > 20L << 30);
        createAll(playground, s3.createBucket("data"));
        Path mount = folder.resolve("files");
        playground.json("fs", "mount", "files-0", mount.toString());
        Files.writeString(mount.resolve("before"), "kept");

        playground.kill9(METASERVER);
        playground.upAgain();

        String metrics = playground.process(METASERVER).get("metrics").asText();
        Deadline.await(
            "all file systems are served",
            () ->
                TestPlayground.metricAt(metrics, "kurve_metaserver_file_systems", "")
                    == FILE_SYSTEMS);
        assertThat(Files.move(mount.resolve("before"), mount.resolve("after"))).hasContent("kept");
        assertThat(playground.log(METASERVER)).doesNotContain("OutOfMemoryError");
        printMemory(playground.handle(METASERVER).pid());
        playground.json("fs", "unmount", mount.toString());
      } finally {
        Shell.end(chunkserver);
      }
    }
  }

  /** With one replica, because the metadata volumes alone take 19 GiB. */
  private static Shell.Running addPool(TestPlayground playground, Path disk) throws Exception {
    List<String> words =
        List.of(TestPlayground.commandLine(playground.handle(METASERVER).pid()).split("\0"));
    String cluster = words.get(words.indexOf("--cluster-id") + 1);
    playground.json("pool", "create", POOL, "--replicas", "1");
    playground.json("cluster", "policy", "--overcommit", "2");
    Shell.kurve("store", "format", disk.toString(), "--cluster-id", cluster, "--size", "24GiB")
        .ok();
    return Shell.start(
        Shell.ROOT.resolve("kurve").toString(),
        "chunkserver",
        "--store",
        disk.toString(),
        "--cluster-id",
        cluster,
        "--key-file",
        playground.directory().resolve("cluster.key").toString(),
        "--mds",
        playground.process("mds-1").get("address").asText(),
        "--failure-domain",
        POOL,
        "--pool",
        POOL);
  }

  /** Every second file system has its data in the bucket. */
  private static void createAll(TestPlayground playground, String bucket) throws Exception {
    try (ExecutorService threads = Executors.newFixedThreadPool(16)) {
      List<Future<JsonNode>> creations = new ArrayList<>();
      for (int number = 0; number < FILE_SYSTEMS; number++) {
        List<String> command =
            new ArrayList<>(
                List.of("fs", "create", "files-" + number, "--size", "1MiB", "--pool", POOL));
        if (number % 2 == 1) {
          command.addAll(List.of("--s3", bucket));
        }
        creations.add(threads.submit(() -> playground.json(command.toArray(String[]::new))));
      }
      for (Future<JsonNode> creation : creations) {
        assertThat(creation.get().get("state").asText()).isEqualTo("ready");
      }
    }
  }

  private static void printMemory(long pid) throws Exception {
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    List<String> classes =
        Shell.run(jcmd, Long.toString(pid), "GC.class_histogram").ok().out().lines().toList();
    System.out.println("live objects and bytes: " + classes.getLast());
    Files.readAllLines(Path.of("/proc/" + pid + "/status")).stream()
        .filter(line -> line.matches("(VmHWM|VmRSS|Threads):.*"))
        .forEach(System.out::println);
  }
}
