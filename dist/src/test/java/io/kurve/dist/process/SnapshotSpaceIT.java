package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kurve.core.unit.Geometry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What scattered writes after snapshots cost, on disks of 4 GiB. */
@Tag("long")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
final class SnapshotSpaceIT {
  private static final long MIB = 1 << 20;
  private static final long SLOT_IN_EACH_COPYSET = 16L * Geometry.CHUNK_BYTES;
  private static final Path DEMO = Path.of("/dev/kurve/demo");

  @Test
  void aSnapshotTakesWhatWasWrittenAfterIt(@TempDir Path folder) throws Exception {
    try (TestPlayground playground =
        TestPlayground.up(folder, "--size", "1GiB", "--disk-size", "4GiB")) {
      fill(DEMO, 1024);
      playground.json("snapshot", "create", "demo@a");
      scatter(1024, 20);

      Deadline.await("the snapshot shows its space", () -> snapshotBytes(playground) >= 20 * MIB);
      assertThat(snapshotBytes(playground)).isEqualTo(20 * MIB);
      assertDisksUseAtMost(playground, (1024 + 25) * MIB + SLOT_IN_EACH_COPYSET);
    }
  }

  @Test
  void threeSnapshotsLeaveThePoolToAnotherVolume(@TempDir Path folder) throws Exception {
    try (TestPlayground playground =
        TestPlayground.up(folder, "--size", "768MiB", "--disk-size", "4GiB")) {
      Path other = new TestVolumes(playground).create("other", "--size", "1GiB");
      fill(DEMO, 768);
      for (int n = 0; n < 3; n++) {
        playground.json("snapshot", "create", "demo@" + n);
        scatter(768, 24);
      }

      fill(other, 1024);

      assertDisksUseAtMost(playground, (768 + 1024 + 80) * MIB + SLOT_IN_EACH_COPYSET);
      assertThat(playground.json("cluster", "status").findValuesAsText("code"))
          .doesNotContain("SNAPSHOT_SPACE_FULL");
    }
  }

  /** One page in each piece takes as many slots and pieces as a full volume does. */
  private static void fill(Path device, int mebibytes) throws IOException {
    for (long offset = 0; offset < mebibytes * MIB; offset += MIB / 4) {
      writePage(device, offset);
    }
  }

  private static void scatter(int volumeMebibytes, int mebibytes) throws IOException {
    for (long page :
        new SplittableRandom()
            .longs(0, volumeMebibytes * 128L)
            .distinct()
            .limit(mebibytes * 128L)
            .toArray()) {
      writePage(DEMO, page * 8192);
    }
  }

  private static void writePage(Path device, long offset) throws IOException {
    byte[] page = new byte[8192];
    Arrays.fill(page, (byte) 1);
    DeviceImage.write(device, offset, page);
  }

  private static long snapshotBytes(TestPlayground playground) throws Exception {
    return playground.json("snapshot", "list").findPath("used_bytes").asLong();
  }

  private static void assertDisksUseAtMost(TestPlayground playground, long bytes) throws Exception {
    List<JsonNode> used = playground.json("disk", "list").findValues("used_bytes");
    assertThat(used).isNotEmpty().allMatch(disk -> disk.asLong() <= bytes);
  }
}
