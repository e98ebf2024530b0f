package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Rebuilds a lost disk under a client's load. {@code -Dkurve.rebuild.mib} sets its contents. */
@Tag("long")
final class LargeRebuildIT {
  private static final long MIB = 1L << 20;
  private static final long REBUILT_MIB = Long.getLong("kurve.rebuild.mib", 4096);
  private static final List<String> DISKS =
      List.of("chunkserver-1", "chunkserver-2", "chunkserver-3", "chunkserver-4");
  private static final String WAITS = "kurve_chunkserver_rebuild_wait_seconds_total";

  private static final Pattern REBUILDING = Pattern.compile("COPYSET_|REPLICAS?_|NO_DISK_");

  /** The client's load goes to the start of the volume; the rest is verified afterwards. */
  private static final long LOADED_MIB = 64;

  private static final long STEP_MIB = 512;

  @Test
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void aLostDiskIsRebuiltOnAllOthersUnderLoad(@TempDir Path folder) throws Exception {
    // The fullest of four disks holds at least three quarters of a volume.
    long volumeMib = Math.ceilDiv(REBUILT_MIB * 4, 3 * 64) * 64;
    try (TestPlayground playground =
        TestPlayground.up(
            folder,
            "--size",
            volumeMib + "MiB",
            "--disk-size",
            (volumeMib + 2560) + "MiB",
            "--disks",
            "4")) {
      String device = playground.device();
      Shell.run(Fio.verify(device, LOADED_MIB + "m", "--bs=512k", "--do_verify=0")).ok();
      runAtRest(device, volumeMib, "--do_verify=0");
      List<String> others = new ArrayList<>(DISKS);
      String lost = fullest(playground);
      others.remove(lost);
      playground.kill9(lost);
      Deadline.await("the disk is missed", () -> reasons(playground).contains("DISK_OFFLINE"));
      Path alone = folder.resolve("alone.json");
      Shell.run(load(device, alone, Duration.ofSeconds(15))).ok();

      playground.kurve("cluster", "policy", "--rebuild-rate", "1MiB", "--rebuild-moves", "1").ok();
      playground.kurve("disk", "remove", lost).ok();
      Deadline.await("the copying shows", () -> reasons(playground).contains("copied, now at"));
      assertThat(reasons(playground)).contains("1 is in progress");

      Path during = folder.resolve("during.json");
      Shell.Running load = Shell.start(load(device, during, Duration.ofHours(1)));
      long begin = System.nanoTime();
      try {
        playground.kurve("cluster", "policy", "--rebuild-rate", "0", "--rebuild-moves", "0").ok();
        awaitRebuilt(playground, others);
      } finally {
        TestPlayground.signal(load.process().toHandle(), "INT");
        Shell.await(load);
      }
      System.out.printf(
          "%.0f MiB rebuilt in %d ms; p99 without the rebuild: %s; with it: %s%n",
          rebuiltBytes(playground, others) / MIB,
          Deadline.since(begin).toMillis(),
          p99(alone),
          p99(during));

      assertThat(sum(playground, others, "kurve_catch_up_bytes_total", "kind=\"full\""))
          .isPositive();
      assertThat(rebuiltBytes(playground, others)).isGreaterThanOrEqualTo(REBUILT_MIB * MIB * 0.95);
      assertThat(sum(playground, others, WAITS, "direction=\"send\"")).isPositive();
      assertThat(sum(playground, others, WAITS, "direction=\"receive\"")).isPositive();
      // Without the new replicas, some copysets have no majority now.
      playground.kill9(others.getFirst());
      runAtRest(device, volumeMib, "--verify_only");
    }
  }

  /** Each tenth has its own deadline, because the rebuild yields to the client. */
  private static void awaitRebuilt(TestPlayground playground, List<String> disks) throws Exception {
    for (int tenths = 1; tenths < 10; tenths++) {
      long bytes = REBUILT_MIB * MIB * tenths / 10;
      Deadline.await(bytes + " bytes are rebuilt", () -> rebuiltBytes(playground, disks) >= bytes);
    }
    // The health stays degraded, because the remaining disks are more than three quarters full.
    Deadline.await("the rebuild has ended", () -> !REBUILDING.matcher(reasons(playground)).find());
  }

  private static String fullest(TestPlayground playground) throws Exception {
    String fullest = "";
    long most = -1;
    for (String disk : DISKS) {
      long used = playground.disk(disk).get("used_bytes").asLong();
      if (used > most) {
        most = used;
        fullest = disk;
      }
    }
    return fullest;
  }

  private static double rebuiltBytes(TestPlayground playground, List<String> disks)
      throws Exception {
    return sum(playground, disks, "kurve_catch_up_bytes_total", "");
  }

  private static double sum(
      TestPlayground playground, List<String> disks, String metric, String labels)
      throws Exception {
    double sum = 0;
    for (String disk : disks) {
      sum += playground.metric(disk, metric, labels);
    }
    return sum;
  }

  private static String reasons(TestPlayground playground) throws Exception {
    return playground.json("cluster", "status").get("reasons").toString();
  }

  /** In steps, so that a command's deadline does not demand a speed. */
  private static void runAtRest(String device, long volumeMib, String mode) throws Exception {
    for (long offset = LOADED_MIB; offset < volumeMib; offset += STEP_MIB) {
      String size = Math.min(STEP_MIB, volumeMib - offset) + "m";
      Shell.run(Fio.verify(device, size, "--offset=" + offset + "m", "--bs=512k", mode)).ok();
    }
  }

  private static String[] load(String device, Path report, Duration length) {
    return new String[] {
      "fio",
      "--name=load",
      "--filename=" + device,
      "--size=" + LOADED_MIB + "m",
      "--direct=1",
      "--rw=randrw",
      "--bs=4k",
      "--rate_iops=200",
      "--time_based",
      "--runtime=" + length.toSeconds(),
      "--output-format=json",
      "--output=" + report
    };
  }

  private static String p99(Path report) throws Exception {
    String text = Files.readString(report);
    // An interrupted fio writes a line about the signal first.
    JsonNode job = new ObjectMapper().readTree(text.substring(text.indexOf('{'))).at("/jobs/0");
    assertThat(job.get("error").asInt()).isZero();
    assertThat(job.at("/write/total_ios").asLong()).isPositive();
    return "reads %d us, writes %d us"
        .formatted(
            job.at("/read/clat_ns/percentile/99.000000").asLong() / 1000,
            job.at("/write/clat_ns/percentile/99.000000").asLong() / 1000);
  }
}
