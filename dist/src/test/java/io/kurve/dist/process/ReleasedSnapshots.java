package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** Snapshots, clones and backups that a {@link Release} stores, and that this build must open. */
final class ReleasedSnapshots {
  private static final int MIB = 1 << 20;
  private static final Path DEMO = Path.of("/dev/kurve/demo");
  private static final Path CLONE = Path.of("/dev/kurve/clone");

  private final TestPlayground playground;
  private final Path old;
  private final String plain;
  private final String encrypted;
  private final DeviceImage demo = new DeviceImage(32 * MIB);
  private final Map<String, DeviceImage> snapshots = new TreeMap<>();
  private int copies;

  ReleasedSnapshots(TestPlayground playground, Path old, String bucket) throws IOException {
    this.playground = playground;
    this.old = old;
    // The release takes the trailing spaces as part of the key.
    Path key =
        Files.writeString(
            playground.directory().resolveSibling("key"), "0123456789abcdef0123456789abcdef  \n");
    plain = " --s3 " + bucket + "/plain";
    encrypted = " --s3 " + bucket + "/encrypted --encryption-key-file " + key;
  }

  void create() throws Exception {
    demo.write(DEMO, 15 * MIB, 3 * MIB);
    snapshot(old, "demo@full");
    run(old, "volume create clone --from demo@full");
    run(old, "volume attach clone");
    DeviceImage clone = demo.copy();
    clone.write(CLONE, 16 * MIB - 4096, 8192);
    demo.write(DEMO, 17 * MIB + 4096, MIB);
    run(old, "snapshot create demo@group clone@group");
    snapshots.put("demo@group", demo.copy());
    snapshots.put("clone@group", clone);
    for (String bucket : List.of(plain, encrypted)) {
      run(old, "backup create demo@full" + bucket);
      run(old, "backup create demo@group" + bucket);
    }
  }

  /** Only the chunkservers' WALs have these changes. */
  void changeAfterTheCheckpoint() throws Exception {
    demo.write(DEMO, 0, 4096);
    snapshot(old, "demo@logged");
    demo.write(DEMO, 0, 8192);
  }

  void assertCompleteAndUsable() throws Exception {
    demo.assertIsOn(DEMO);
    image("clone@group").assertIsOn(CLONE);
    for (String snapshot : snapshots.keySet()) {
      String copy = nextCopy();
      playground.json("volume", "create", copy, "--from", snapshot);
      assertHolds(copy, snapshot);
    }
    assertBackupsContinue();

    playground.json("snapshot", "delete", "demo@full");
    playground.json("volume", "flatten", "clone");
    image("clone@group").assertIsOn(CLONE);
    playground.json("volume", "detach", "demo");
    playground.json("snapshot", "rollback", "demo@group");
    assertHolds("demo", "demo@group");
  }

  /** Both builds restore the release's backups. This build's first backup is full (rule D6). */
  private void assertBackupsContinue() throws Exception {
    snapshot(Shell.ROOT, "demo@upgraded");
    for (String bucket : List.of(plain, encrypted)) {
      assertRestores(Shell.ROOT, "demo@full", bucket);
      JsonNode parent = run(Shell.ROOT, "backup verify demo@group" + bucket);
      assertThat(parent.get("parent").isNull()).as("the second backup is full").isFalse();
      assertThat(run(Shell.ROOT, "backup create demo@upgraded" + bucket).get("parent").isNull())
          .as("the first backup of format 2 is full")
          .isTrue();
    }
    run(Shell.ROOT, "backup delete demo@full" + plain);
    for (String bucket : List.of(plain, encrypted)) {
      assertRestores(Shell.ROOT, "demo@group", bucket);
      assertRestores(old, "demo@group", bucket);
      assertRestores(Shell.ROOT, "demo@upgraded", bucket);
    }
  }

  private void assertRestores(Path build, String backup, String bucket) throws Exception {
    String copy = nextCopy();
    run(build, "backup restore " + backup + " " + copy + bucket);
    assertHolds(copy, backup);
  }

  private void assertHolds(String volume, String snapshot) throws Exception {
    playground.json("volume", "attach", volume);
    image(snapshot).assertIsOn(DEMO.resolveSibling(volume));
  }

  private void snapshot(Path build, String name) throws Exception {
    run(build, "snapshot create " + name);
    snapshots.put(name, demo.copy());
  }

  private DeviceImage image(String snapshot) {
    return Objects.requireNonNull(snapshots.get(snapshot));
  }

  private String nextCopy() {
    return "copy-" + copies++;
  }

  private JsonNode run(Path build, String command) throws Exception {
    return new ObjectMapper()
        .readTree(playground.kurveOf(build, (command + " -o json").split(" ")).ok().out());
  }
}
