package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kurve.dist.process.Shell.Result;
import java.io.IOException;
import java.math.BigInteger;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * The life of a playground and of the file systems on its volume, which grows from test to test.
 */
@TestInstance(Lifecycle.PER_CLASS)
@ExtendWith(SharedPlayground.class)
@Order(SharedPlayground.LAST)
@TestMethodOrder(OrderAnnotation.class)
final class PlaygroundIT {
  private final TestPlayground playground;

  PlaygroundIT(TestPlayground playground) {
    this.playground = playground;
  }

  @BeforeAll
  void start() throws Exception {
    playground.upAgain();
    playground.awaitWhole();
  }

  @Test
  @Order(0)
  void aSecondOneIsRefusedBeforeAnythingIsBuiltOrMade(@TempDir Path folder) throws Exception {
    Path other = folder.resolve("other");
    Result second = Shell.kurve("playground", "up", "--dir", other.toString());
    assertRefused(second);

    Path clone = folder.resolve("clone");
    Files.createDirectories(clone.resolve("build"));
    for (String file :
        List.of(
            "kurve",
            "build/find-jdk.sh",
            "build/packages.sh",
            "build/install-maven.sh",
            "build/launch.sh")) {
      Files.copy(Shell.ROOT.resolve(file), clone.resolve(file));
    }
    assertRefused(Shell.run(clone + "/kurve", "playground", "--dir", other.toString()));
    assertThat(clone.resolve("dist")).doesNotExist();

    playground.kurve("volume", "detach", "demo").ok();
    assertRefused(Shell.kurve("playground", "up", "--dir", other.toString()));
    assertThat(other).doesNotExist();
    playground.kurve("volume", "attach", "demo").ok();
  }

  @Test
  @Order(0)
  void everyServerAnswersItsProbes() throws Exception {
    try (HttpClient http = HttpClient.newHttpClient()) {
      for (JsonNode process : playground.status().get("processes")) {
        if (process.get("role").asText().equals("keeper")) {
          continue; // It listens on no port.
        }
        for (String path : List.of("/healthz", "/readyz", "/metrics")) {
          URI probe = URI.create("http://" + process.get("metrics").asText() + path);
          assertThat(
                  http.send(HttpRequest.newBuilder(probe).build(), BodyHandlers.discarding())
                      .statusCode())
              .as("%s of %s", path, process.get("name"))
              .isEqualTo(200);
        }
      }
    }
  }

  /** The launcher goes on without it, but it fails only where a cluster on small disks does. */
  @Test
  @Order(0)
  void theTrainingRunAfterTheBuildSucceeded() {
    Path home = Shell.ROOT.resolve("dist/target/kurve");
    assertThat(home.resolve("kurve.aot"))
        .as("see %s", home.resolve("rehearsal.log"))
        .isNotEmptyFile();
  }

  private void assertRefused(Result second) {
    assertThat(second.exit()).as(second.err()).isEqualTo(5);
    assertThat(second.err().lines())
        .singleElement()
        .asString()
        .startsWith("kurve: ")
        .contains("down --dir " + playground.directory() + "`");
  }

  @Test
  @Order(1)
  void ext4LivesOnTheVolumeAndSurvivesDownAndUp() throws Exception {
    JsonNode status = playground.status();
    assertThat(status.get("volume").get("size_bytes").asLong()).isEqualTo(512L << 20);
    assertThat(status.get("processes")).hasSize(7).allMatch(p -> p.get("pid").isNumber());
    Result printed = playground.kurve("playground", "status", "-o", "json").ok();
    assertThat(new ObjectMapper().readTree(printed.out()))
        .as("what the launcher prints")
        .isEqualTo(status);
    assertThat(Path.of("/dev/kurve/demo").toRealPath()).isEqualTo(Path.of(playground.device()));

    Shell.run("mkfs.ext4", "-q", "-F", playground.device()).ok();
    Path mnt = playground.mount();
    Shell.run(Fio.verify(mnt + "/file", "32m")).ok();
    Files.writeString(mnt.resolve("letter"), "kept");
    Result refused = playground.kurve("playground", "down");
    assertThat(refused.exit()).isEqualTo(5);
    assertThat(refused.err()).contains(mnt.toString());
    playground.unmount();
    Shell.run("e2fsck", "-fn", playground.device()).ok();

    playground.kurve("playground", "down").ok();
    assertThat(playground.status().get("processes")).allMatch(p -> p.get("pid").isNull());
    playground.upAgain();
    assertThat(Files.readString(playground.mount().resolve("letter"))).isEqualTo("kept");
    playground.unmount();
    Shell.run("e2fsck", "-fn", playground.device()).ok();
  }

  @Test
  @Order(2)
  void ext4FindsTheNewSize() throws Exception {
    Path mnt = playground.mount();
    Result resized = playground.kurve("volume", "resize", "demo", "--size", "700MiB").ok();
    assertThat(resized.err()).contains("rounded up to 704 MiB");
    String device = playground.device();
    if (mayResizeOnline()) {
      Shell.run("resize2fs", device).ok();
    } else {
      playground.unmount();
      Shell.run("e2fsck", "-fp", device).ok();
      Shell.run("resize2fs", device).ok();
      playground.mount();
    }
    assertThat(mnt.toFile().getTotalSpace()).isGreaterThan(600L << 20);
    assertThat(Files.readString(mnt.resolve("letter"))).isEqualTo("kept");
    playground.unmount();
    Shell.run("e2fsck", "-fn", device).ok();
  }

  private static boolean mayResizeOnline() throws IOException {
    int capSysResource = 24;
    return Files.readAllLines(Path.of("/proc/self/status")).stream()
        .filter(line -> line.startsWith("CapEff:"))
        .anyMatch(line -> new BigInteger(line.split("\\s+")[1], 16).testBit(capSysResource));
  }

  @Test
  @Order(2)
  void everyStageOfARequestHasItsHistogram() throws Exception {
    Shell.run("dd", "if=" + playground.device(), "of=/dev/null", "bs=1M", "count=1", "iflag=direct")
        .ok();
    String stages = "kurve_chunkserver_stage_seconds_count";
    for (String stage : List.of("queue", "replicate", "apply", "disk")) {
      assertThat(ofAllChunkservers(stages, "stage=\"" + stage + "\"")).as(stage).isPositive();
    }
    assertThat(ofAllChunkservers("kurve_wal_write_seconds_count", "")).isPositive();
  }

  private double ofAllChunkservers(String metric, String labels) throws Exception {
    double sum = 0;
    for (int number = 1; number <= 3; number++) {
      sum += playground.metric("chunkserver-" + number, metric, labels);
    }
    return sum;
  }

  @Test
  @Order(3)
  @Tag("long")
  void xfsLivesOnTheVolumeAndGrowsOnline() throws Exception {
    Shell.run("mkfs.xfs", "-q", "-f", playground.device()).ok();
    Path mnt = playground.mount();
    Shell.run(Fio.verify(mnt + "/file", "32m")).ok();

    playground.kurve("volume", "resize", "demo", "--size", "896MiB").ok();
    Shell.run("xfs_growfs", mnt.toString()).ok();
    assertThat(mnt.toFile().getTotalSpace()).isGreaterThan(800L << 20);
    playground.unmount();
    Shell.run("xfs_repair", "-n", playground.device()).ok();
  }

  @Test
  @Order(4)
  void sectorsOf512BytesAndOf4096BytesWork() throws Exception {
    String small = playground.device();
    assertThat(Shell.run("blockdev", "--getss", small).ok().out().strip()).isEqualTo("512");
    Shell.run(Fio.verify(small, "1m", "--bs=512")).ok();

    playground.kurve("volume", "create", "large", "--size", "64MiB", "--block-size", "4096").ok();
    playground.kurve("volume", "attach", "large").ok();
    String large = Path.of("/dev/kurve/large").toRealPath().toString();
    assertThat(Shell.run("blockdev", "--getss", large).ok().out().strip()).isEqualTo("4096");
    Shell.run(Fio.verify(large, "4m")).ok();
    assertThat(
            Shell.run("dd", "if=/dev/zero", "of=" + large, "bs=512", "count=1", "oflag=direct")
                .exit())
        .isNotZero();
    playground.kurve("volume", "detach", "large").ok();
    playground.kurve("volume", "delete", "large").ok();
  }

  @Test
  @Order(5)
  void destroyAsksFirst() throws Exception {
    List<ProcessHandle> processes = playground.handles();
    Path device = Path.of("/dev/kurve/demo");
    Path disk = playground.directory().resolve("chunkserver-1/disk");
    for (String answer : List.of("no\n", "\n", "")) {
      Result refused = destroy(answer);
      assertThat(refused.exit()).as(refused.err()).isEqualTo(2);
      assertThat(refused.err())
          .contains("All data of the playground in " + playground.directory() + " will be lost")
          .endsWith("kurve: nothing was destroyed — answer yes, or pass --yes\n");
      assertThat(processes).allMatch(ProcessHandle::isAlive);
      assertThat(device).exists();
      assertThat(disk).exists();
    }
    destroy("yes\n").ok();
    assertThat(device).doesNotExist();
    assertThat(playground.directory()).doesNotExist();
  }

  /** Types this, and then nothing more. */
  private Result destroy(String answer) throws Exception {
    return Shell.run(
        "sh",
        "-c",
        "printf %s \"$0\" | \"$1\" playground destroy --dir \"$2\"",
        answer,
        Shell.ROOT.resolve("kurve").toString(),
        playground.directory().toString());
  }
}
