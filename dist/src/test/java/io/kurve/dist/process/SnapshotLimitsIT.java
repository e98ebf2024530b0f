package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kurve.core.metadata.Snapshots;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.io.TempDir;

/** Snapshots at their limits, in a pool of 384 MiB. Each test must give all its space back. */
@Tag("long")
@TestInstance(Lifecycle.PER_CLASS)
final class SnapshotLimitsIT {
  private static final int BLOCK = 4096;
  private static final int MIB = 1 << 20;

  private TestPlayground playground;
  private TestVolumes volumes;

  @BeforeAll
  void make(@TempDir Path folder) throws Exception {
    playground = TestPlayground.up(folder, "--size", "16MiB", "--disk-size", "512MiB");
    new TestVolumes(playground).delete("demo");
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
  void removeVolumesAndAwaitAnEmptyPool() throws Exception {
    volumes.close();
    Deadline.await(
        "the disks are empty",
        () ->
            playground.json("disk", "list").findValues("used_bytes").stream()
                .allMatch(used -> used.asLong() == 0));
    playground.awaitHealth("ok");
  }

  @Test
  void aVolumeHas256SnapshotsAndNoMore() throws Exception {
    Path device = volumes.create("many", "--size", "16MiB");
    DeviceImage image = new DeviceImage(2 * MIB);
    Map<Integer, DeviceImage> samples = new TreeMap<>();
    for (int i = 0; i < Snapshots.MOST_PER_VOLUME; i++) {
      image.write(device, i * BLOCK, 2 * BLOCK);
      playground.json("snapshot", "create", "many@" + i);
      if (i % 85 == 0) {
        samples.put(i, image.copy());
      }
    }

    playground.assertRefused(6, "limit of 256", "snapshot", "create", "many@next");
    playground.json("snapshot", "delete", "many@100");
    playground.json("snapshot", "create", "many@next");
    image.assertIsOn(device);
    assertSnapshotsShow("many", samples);
  }

  @Test
  void snapshotsAreDeletedInAnyOrderAndGiveTheirSpaceBack() throws Exception {
    Path device = volumes.create("layers", "--size", "32MiB");
    DeviceImage image = new DeviceImage(32 * MIB);
    Map<Integer, DeviceImage> snapshots = new TreeMap<>();
    image.write(device, 0, 32 * MIB);
    for (int i = 0; i < 4; i++) {
      playground.json("snapshot", "create", "layers@" + i);
      snapshots.put(i, image.copy());
      image.write(device, 14 * MIB, 4 * MIB);
    }
    Deadline.await("the space is counted", () -> volumes.usedBytes("layers") == 48 * MIB);
    assertThat(playground.json("snapshot", "list").findValues("used_bytes"))
        .map(JsonNode::asInt)
        .containsExactly(4 * MIB, 4 * MIB, 4 * MIB, 4 * MIB);

    for (int deleted : new int[] {2, 0, 3, 1}) {
      playground.json("snapshot", "delete", "layers@" + deleted);
      snapshots.remove(deleted);
      long expected = (32L + 4L * snapshots.size()) * MIB;
      Deadline.await("4 MiB are freed", () -> volumes.usedBytes("layers") == expected);
      image.assertIsOn(device);
      assertSnapshotsShow("layers", snapshots);
    }
  }

  @Test
  void aFullPoolRefusesSnapshotsAndClonesAndLosesNothing() throws Exception {
    Path device = volumes.create("large", "--size", "224MiB");
    DeviceImage image = new DeviceImage(224 * MIB);
    image.write(device, 0, 224 * MIB);
    playground.json("snapshot", "create", "large@a");
    playground.assertRefused(6, "copy", "volume", "create", "copy", "--from", "large@a");

    try (ExecutorService executor = Executors.newSingleThreadExecutor()) {
      Future<?> overwrite =
          executor.submit(() -> {
            image.write(device, 0, 224 * MIB);
            return null;
          });
      try {
        Deadline.await(
            "health says that writes wait",
            () ->
                playground
                    .json("cluster", "status")
                    .findValuesAsText("code")
                    .contains("SNAPSHOT_SPACE_FULL"));
        assertThat(overwrite).isNotDone();
        assertThat(playground.json("cluster", "status").toString())
            .contains("WRITES_WAIT_FOR_SPACE", "on volume large;", "snapshot delete large@a");
        playground.assertRefused(6, "large", "snapshot", "create", "large@b");
      } finally {
        playground.json("snapshot", "delete", "large@a");
      }
      overwrite.get();
    }
    image.assertIsOn(device);
  }

  @Test
  void aSharedFileSystemHasNoSnapshots() throws Exception {
    playground.json("fs", "create", "files", "--size", "16MiB");
    playground.assertRefused(9, "files is a shared file system", "snapshot", "create", "files@a");
    playground.json("fs", "delete", "files", "--retention", "0");
  }

  private void assertSnapshotsShow(String volume, Map<Integer, DeviceImage> images)
      throws Exception {
    for (Map.Entry<Integer, DeviceImage> snapshot : images.entrySet()) {
      snapshot
          .getValue()
          .assertIsOn(volumes.create("check", "--from", volume + "@" + snapshot.getKey()));
      volumes.delete("check");
    }
  }
}
