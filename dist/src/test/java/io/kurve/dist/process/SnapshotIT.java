package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Every command for snapshots and clones, with the bytes on real devices compared to a model. */
@ExtendWith(SharedPlayground.class)
@Order(SharedPlayground.ORDER)
final class SnapshotIT {
  private static final int BLOCK = 4096;
  private static final int MIB = 1 << 20;

  private final TestPlayground playground;
  private final TestVolumes volumes;
  private final DeviceImage image = new DeviceImage(32 * MIB);
  private Path device;

  SnapshotIT(TestPlayground playground) {
    this.playground = playground;
    this.volumes = new TestVolumes(playground);
  }

  @BeforeAll
  static void startStoppedServers(TestPlayground playground) throws Exception {
    playground.upAgain();
    playground.awaitWhole();
  }

  @BeforeEach
  void writeAcrossTheEndOfAChunk() throws Exception {
    device = volumes.create("source", "--size", "32MiB");
    image.write(device, 15 * MIB, 2 * MIB);
  }

  @AfterEach
  void removeVolumes() throws Exception {
    volumes.close();
  }

  @Test
  void clonesShowTheirSourceAndOutliveIt() throws Exception {
    playground.kurve("snapshot", "create", "source@a").ok();
    DeviceImage atSnapshot = image.copy();
    image.write(device, 16 * MIB - BLOCK, 2 * BLOCK);

    Path ofSnapshot = volumes.create("of-snapshot", "--from", "source@a", "--size", "48MiB");
    Path ofVolume = volumes.create("of-volume", "--from", "source");
    DeviceImage atClone = image.copy();
    DeviceImage grown = atSnapshot.grownTo(48 * MIB);
    grown.write(ofSnapshot, 15 * MIB + BLOCK, BLOCK);
    grown.write(ofSnapshot, 40 * MIB, BLOCK);
    image.write(device, 15 * MIB, BLOCK);
    image.assertIsOn(device);
    grown.assertIsOn(ofSnapshot);
    assertThat(origin("of-snapshot").asText()).isEqualTo("source@a");

    volumes.delete("source");
    assertThat(playground.json("snapshot", "info", "source@a").get("volume_deleted").asBoolean())
        .isTrue();
    playground.json("snapshot", "delete", "source@a");
    playground.json("volume", "flatten", "of-snapshot");
    assertThat(origin("of-snapshot").isNull()).isTrue();
    grown.assertIsOn(ofSnapshot);
    atClone.assertIsOn(ofVolume);
  }

  @Test
  void aRollbackRestoresEarlierAndLaterSnapshots() throws Exception {
    playground.json("snapshot", "create", "source@a");
    DeviceImage atFirst = image.copy();
    image.write(device, 16 * MIB, BLOCK);
    playground.json("snapshot", "create", "source@b");
    playground.assertRefused(5, "host-1", "snapshot", "rollback", "source@a");

    rollBack("source@a");
    atFirst.assertIsOn(device);
    atFirst.write(device, 0, BLOCK);
    rollBack("source@b");
    image.assertIsOn(device);
    assertThat(playground.json("snapshot", "list", "source").findValuesAsText("name"))
        .containsExactly("a", "b");
  }

  @Test
  void aDiffAndTheUsedSpaceFollowWhatWasWritten() throws Exception {
    playground.json("snapshot", "create", "source@a");
    image.write(device, 16 * MIB - BLOCK, 2 * BLOCK);
    playground.json("snapshot", "create", "source@b");

    assertThat(playground.json("snapshot", "diff", "source@a").get("ranges").toString())
        .isEqualTo("[{\"offset\":%d,\"length\":%d}]", 15 * MIB, 2 * MIB);
    assertThat(playground.json("snapshot", "diff", "source@a", "source@b").get("ranges").toString())
        .isEqualTo("[{\"offset\":%d,\"length\":%d}]", 16 * MIB - BLOCK, 2 * BLOCK);
    Deadline.await(
        "two blocks are added", () -> volumes.usedBytes("source") == 2 * MIB + 2 * BLOCK);

    playground.json("snapshot", "delete", "source@a");
    Deadline.await("both blocks are freed", () -> volumes.usedBytes("source") == 2 * MIB);
    image.assertIsOn(device);
  }

  @Test
  void aMissingSourceOrANameInUseChangesNothing() throws Exception {
    volumes.create("other", "--size", "16MiB");
    playground.json("snapshot", "create", "source@a");

    playground.assertRefused(4, "source@a", "snapshot", "create", "other@a", "source@a");
    playground.assertRefused(4, "other", "volume", "create", "other", "--from", "source@a");
    playground.assertRefused(3, "source@b", "volume", "create", "new", "--from", "source@b");
    assertThat(playground.json("snapshot", "list", "other").get("snapshots")).isEmpty();
    assertThat(playground.json("volume", "list").findValuesAsText("name")).doesNotContain("new");
    image.assertIsOn(device);
  }

  @Test
  void aNewClusterHasTheNewestFormat() throws Exception {
    assertThat(playground.json("cluster", "status").get("format").asInt()).isEqualTo(4);
    assertThat(playground.json("cluster", "upgrade").get("previous_format").asInt()).isEqualTo(4);
  }

  private JsonNode origin(String volume) throws Exception {
    return playground.json("volume", "info", volume).get("origin");
  }

  private void rollBack(String snapshot) throws Exception {
    playground.json("volume", "detach", "source");
    playground.json("snapshot", "rollback", snapshot);
    playground.json("volume", "attach", "source");
  }
}
