package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Rate limits on real devices. */
@Tag("long")
final class RateLimitIT {
  @TempDir Path folder;

  @Test
  void aLimitAppliesToAnAttachedVolumeAndSurvivesItsHost() throws Exception {
    try (TestPlayground playground = TestPlayground.up(folder)) {
      playground.assertRefused(2, "--iops", "volume", "limit", "demo");
      playground.assertRefused(2, "negative", "volume", "limit", "demo", "--iops", "-1");
      playground.assertRefused(3, "nobody", "volume", "limit", "nobody", "--iops", "1");
      playground.kurve("volume", "limit", "demo", "--iops", "100").ok();
      String device = playground.device();
      try (SteadyFio _ = SteadyFio.start(device, "32m")) {
        awaitThrottled(playground);
        TestPlayground.kill9(playground.handle("host-1"));
        new Written(device).awaitProgress();
        playground.awaitCommands("host-1");
        playground.kurve("volume", "limit", "demo", "--iops", "0").ok();
      }

      playground.kurve("volume", "limit", "demo", "--bandwidth", "400KiB").ok();
      playground.kurve("volume", "detach", "demo").ok();
      playground.kurve("volume", "attach", "demo").ok();
      double iops = measure(playground.device(), 8, 30).get("iops").asDouble();
      System.out.printf("limited to 100 writes a second: %.1f%n", iops);
      assertThat(iops).isPositive().isLessThan(105);
    }
  }

  @Test
  void aNeighbourIsNotThrottled() throws Exception {
    try (TestPlayground playground = TestPlayground.up(folder)) {
      playground.kurve("volume", "create", "noisy", "--size", "64MiB").ok();
      String noisy = playground.json("volume", "attach", "noisy").get("device").asText();
      String quiet = playground.device();
      var _ = measure(quiet, 32, 30);
      printLatency("alone", quiet);
      Shell.Running noise = write(noisy, "128k", 32, 300);
      try {
        printLatency("beside an unlimited volume", quiet);
        playground.kurve("volume", "limit", "noisy", "--bandwidth", "5MiB").ok();
        awaitThrottled(playground);
        printLatency("beside a volume limited to 5 MiB/s", quiet);

        assertThat(playground.kurve("volume", "list", "--limited").ok().out())
            .contains("noisy")
            .doesNotContain("demo");
      } finally {
        Shell.end(noise);
      }
    }
  }

  private static void awaitThrottled(TestPlayground playground) throws Exception {
    Deadline.await(
        "the volume is throttled",
        () -> playground.json("volume", "list", "--limited").at("/limits/0/throttled").asBoolean());
  }

  private static void printLatency(String situation, String device) throws Exception {
    JsonNode result = measure(device, 1, 15);
    System.out.printf(
        "4 KiB writes %s: %.0f IOPS, p99 %.1f ms%n",
        situation,
        result.get("iops").asDouble(),
        result.at("/clat_ns/percentile/99.000000").asDouble() / 1e6);
  }

  private static JsonNode measure(String device, int depth, int seconds) throws Exception {
    String printed = Shell.await(write(device, "4k", depth, seconds)).ok().out();
    return new ObjectMapper().readTree(printed).at("/jobs/0/write");
  }

  private static Shell.Running write(String device, String blockSize, int depth, int seconds)
      throws IOException {
    return Shell.start(
        "fio",
        "--name=limit",
        "--thread",
        "--filename=" + device,
        "--size=64m",
        "--rw=randwrite",
        "--direct=1",
        "--ioengine=libaio",
        "--bs=" + blockSize,
        "--iodepth=" + depth,
        "--time_based",
        "--runtime=" + seconds,
        "--output-format=json");
  }
}
