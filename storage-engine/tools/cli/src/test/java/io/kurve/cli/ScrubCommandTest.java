package io.kurve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.ScrubPolicy;
import io.kurve.core.metadata.ScrubStatus;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ScrubCommandTest extends CommandLineFixture {
  private static final Instant WHEN = Instant.parse("2026-11-01T10:20:30.456Z");

  private static ScrubStatus.OfDisk disk(int id, Optional<ScrubStatus.Pass> pass) {
    return new ScrubStatus.OfDisk(
        new ChunkserverId(id),
        "server-" + id,
        "disk-" + id,
        pass,
        Optional.of(WHEN),
        Optional.of(WHEN.plus(Duration.ofDays(7))).filter(_ -> pass.isEmpty()),
        new ScrubStatus.Counts(1 << 30, 0, 2, 3, 4, 5));
  }

  ScrubCommandTest() {
    fake.scrub.disks =
        List.of(
            disk(1, Optional.empty()),
            disk(2, Optional.of(new ScrubStatus.Pass(40, Optional.empty()))),
            disk(3, Optional.of(new ScrubStatus.Pass(0, Optional.of("its chunkserver is down")))));
    fake.scrub.problems =
        List.of(new Reason("BLOCKS_LOST", "disk-1", "lost in data", "run `kurve scrub start`"));
    fake.scrub.notices =
        List.of(new Reason("BLOCKS_REPAIRED", "disk-1", "2 blocks", "check the device"));
  }

  @Test
  void startRequestsAScrubAndNamesTheCommandThatFollowsIt() {
    assertThat(cluster("scrub", "start")).isZero();

    assertThat(fake.scrub.starts).isEqualTo(1);
    assertThat(printed()).contains("scrubbing 3 disks", "kurve scrub status --cluster");
  }

  @Test
  void statusShowsEachDiskAndTheFindings() throws IOException {
    assertThat(cluster("scrub", "status")).isZero();
    assertThat(printed())
        .contains(
            "interval: 7d",
            "idle until 2026-11-08T10:20:30Z",
            "running at 40 %",
            "waiting at 0 %: its chunkserver is down",
            "BLOCKS_LOST",
            "BLOCKS_REPAIRED")
        .doesNotContain("format 1");

    assertThat(cluster("scrub", "status", "-o", "json")).isZero();
    assertThat(json().get("running").asBoolean()).isTrue();
    assertThat(json().get("disks").findValuesAsText("state"))
        .containsExactly("idle", "running", "waiting");
    assertThat(json().at("/disks/0/lost_blocks").asInt()).isEqualTo(4);
    assertThat(json().at("/problems/0/cure").asText()).contains("--cluster");
    assertThat(fake.scrub.starts).isZero();
  }

  @Test
  void inFormatOneStatusSaysWhatIsMissing() {
    fake.scrub.comparesReplicas = false;

    assertThat(cluster("scrub", "status")).isZero();

    assertThat(printed()).contains("replicas are not compared", "kurve cluster upgrade");
  }

  @Test
  void theClustersStatusShowsRepairsAsNotices() throws IOException {
    assertThat(cluster("cluster", "status")).isZero();
    assertThat(printed()).contains("NOTICE", "BLOCKS_REPAIRED", "check the device");

    assertThat(cluster("cluster", "status", "-o", "json")).isZero();
    assertThat(json().at("/notices/0/code").asText()).isEqualTo("BLOCKS_REPAIRED");
  }

  @Test
  void thePolicyChangesTheIntervalAndTheRateAndRefusesValuesOutOfRange() throws IOException {
    assertThat(
            cluster(
                "cluster",
                "policy",
                "--scrub-interval",
                "2d",
                "--scrub-rate",
                "8MiB",
                "-o",
                "json"))
        .isZero();
    assertThat(json().get("scrub_bytes_per_second").asLong()).isEqualTo(8 << 20);

    assertThat(cluster("cluster", "policy", "--scrub-rate", "0")).isNotZero();
    assertThat(said()).contains("1MiB to 16GiB");
    assertThat(fake.scrub.policy).isEqualTo(new ScrubPolicy(Duration.ofDays(2), 8 << 20));
  }
}
