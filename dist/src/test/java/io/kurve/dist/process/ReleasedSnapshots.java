package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** Snapshots, clones and backups that a {@link Release} stores, and that this build must open. */
final class ReleasedSnapshots {
  private static final int MIB = 1 << 20;
  private static final Path CLONE = Path.of("/dev/kurve/clone");

  private final TestPlayground playground;
  private final Release release;
  private final Path old;
  private final String volume;
  private final Path device;
  private final String masterKeyOption;

  /** The options for each kind of backup that the volume can have. */
  private final List<String> buckets;

  /** The first of those without a key, which a deletion does not take. */
  private final String firstBucket;

  private final DeviceImage content = new DeviceImage(32 * MIB);
  private final Map<String, DeviceImage> snapshots = new TreeMap<>();
  private int copies;

  /**
   * @param encrypted whether the volume is
   */
  ReleasedSnapshots(TestPlayground playground, Release release, String bucket, boolean encrypted)
      throws Exception {
    this.playground = playground;
    this.release = release;
    old = release.build();
    volume = encrypted ? "secret" : "plain";
    device = CLONE.resolveSibling(volume);
    masterKeyOption = encrypted ? " --master-key default" : "";
    // The second release takes the trailing spaces as part of the key.
    Path key =
        Files.writeString(
            playground.directory().resolveSibling("key"), "0123456789abcdef0123456789abcdef  \n");
    String keyOption = " --encryption-key-file " + key;
    firstBucket = " --s3 " + bucket + "/first";
    buckets =
        encrypted
            ? List.of(firstBucket + keyOption)
            : List.of(firstBucket, " --s3 " + bucket + "/second" + keyOption);
  }

  void create() throws Exception {
    run(old, "volume create " + volume + " --size 32MiB" + masterKeyOption);
    run(old, "volume attach " + volume);
    content.write(device, 15 * MIB, 3 * MIB);
    snapshot(old, volume + "@full");
    run(old, "volume create clone --from " + volume + "@full");
    run(old, "volume attach clone");
    DeviceImage clone = content.copy();
    clone.write(CLONE, 16 * MIB - 4096, 8192);
    content.write(device, 17 * MIB + 4096, MIB);
    // From format 3 on, these pages become dense extents.
    content.scatter(device, 64);
    run(old, "snapshot create " + volume + "@group clone@group");
    snapshots.put(volume + "@group", content.copy());
    snapshots.put("clone@group", clone);
    for (String bucket : buckets) {
      run(old, "backup create " + volume + "@full" + bucket);
      run(old, "backup create " + volume + "@group" + bucket);
    }
  }

  /** Only the chunkservers' WALs have these changes. */
  void changeAfterTheCheckpoint() throws Exception {
    content.write(device, 0, 4096);
    snapshot(old, volume + "@logged");
    content.write(device, 0, 8192);
    content.scatter(device, 16);
  }

  void assertComplete() throws Exception {
    content.assertIsOn(device);
    image("clone@group").assertIsOn(CLONE);
    for (String snapshot : snapshots.keySet()) {
      String copy = nextCopy();
      playground.json("volume", "create", copy, "--from", snapshot);
      assertHolds(copy, snapshot);
    }
  }

  void assertCompleteAndUsable() throws Exception {
    assertComplete();
    assertBackupsContinue();

    playground.json("snapshot", "delete", volume + "@full");
    playground.json("volume", "flatten", "clone");
    image("clone@group").assertIsOn(CLONE);
    playground.json("volume", "detach", volume);
    playground.json("snapshot", "rollback", volume + "@group");
    assertHolds(volume, volume + "@group");
  }

  /** Both builds restore the release's backups. No backup builds on one of format 1 (rule D6). */
  private void assertBackupsContinue() throws Exception {
    snapshot(Shell.ROOT, volume + "@upgraded");
    for (String bucket : buckets) {
      assertRestores(Shell.ROOT, volume + "@full", bucket);
      JsonNode second = run(Shell.ROOT, "backup verify " + volume + "@group" + bucket);
      assertThat(second.get("parent").isNull()).as("the second backup is full").isFalse();
      JsonNode third = run(Shell.ROOT, "backup create " + volume + "@upgraded" + bucket);
      assertThat(third.get("parent").isNull())
          .as("this build's first backup is full")
          .isEqualTo(release.isBefore(Release.THIRD));
    }
    run(Shell.ROOT, "backup delete " + volume + "@full" + firstBucket);
    for (String bucket : buckets) {
      assertRestores(Shell.ROOT, volume + "@group", bucket);
      assertRestores(old, volume + "@group", bucket);
      assertRestores(Shell.ROOT, volume + "@upgraded", bucket);
    }
  }

  private void assertRestores(Path build, String backup, String bucket) throws Exception {
    String copy = nextCopy();
    run(build, "backup restore " + backup + " " + copy + bucket + masterKeyOption);
    assertHolds(copy, backup);
  }

  private void assertHolds(String name, String snapshot) throws Exception {
    playground.json("volume", "attach", name);
    image(snapshot).assertIsOn(device.resolveSibling(name));
  }

  private void snapshot(Path build, String name) throws Exception {
    run(build, "snapshot create " + name);
    snapshots.put(name, content.copy());
  }

  private DeviceImage image(String snapshot) {
    return Objects.requireNonNull(snapshots.get(snapshot));
  }

  private String nextCopy() {
    return "copy-" + copies++;
  }

  private JsonNode run(Path build, String command) throws Exception {
    return playground.jsonOf(build, command.split(" "));
  }
}
