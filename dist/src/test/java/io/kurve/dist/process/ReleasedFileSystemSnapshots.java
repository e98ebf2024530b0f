package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The snapshots, clone, backups and recovery point of one file system that a {@link Release}
 * stores, and that this build must open.
 */
final class ReleasedFileSystemSnapshots {
  private static final int MIB = 1 << 20;

  private final TestPlayground playground;
  private final Path old;
  private final String name;
  private final String clone;
  private final Optional<String> dataBucket;
  private final String masterKeyOption;
  private final String backupOptions;
  private final Map<String, FolderImage> snapshots = new TreeMap<>();
  private final FolderImage files = new FolderImage();
  private FolderImage cloned = new FolderImage();
  private FolderImage atRecoveryPoint = new FolderImage();
  private int changes;
  private int copies;

  /**
   * @param dataBucket empty for a file system on volumes
   * @param encrypted whether the file system and its backups are
   */
  ReleasedFileSystemSnapshots(
      TestPlayground playground,
      Path old,
      Optional<String> dataBucket,
      String backupBucket,
      boolean encrypted)
      throws IOException {
    this.playground = playground;
    this.old = old;
    this.dataBucket = dataBucket;
    name = (encrypted ? "secret" : "plain") + (dataBucket.isPresent() ? "-in-s3" : "-on-volumes");
    clone = name + "-clone";
    Path key =
        Files.writeString(
            playground.directory().resolveSibling(name + ".key"), "0123456789abcdef".repeat(2));
    masterKeyOption = encrypted ? " --master-key default" : "";
    backupOptions = " --s3 " + backupBucket + (encrypted ? " --encryption-key-file " + key : "");
  }

  void create() throws Exception {
    String data = dataBucket.map(bucket -> " --s3 " + bucket).orElse("");
    runOld("fs create " + name + " --size 32MiB" + data + masterKeyOption);
    runOld("fs mount " + name + " " + mountPoint(name));
    files.write(mountPoint(name), "large", 0, 5 * MIB);
    files.write(mountPoint(name), "deleted", 0, 100_000);
    for (String snapshot : List.of("full", "incremental")) {
      change(files, name);
      runOld(createSnapshot(snapshot));
      runOld("fs backup create " + name + "@" + snapshot + backupOptions);
    }

    runOld("fs create " + clone + " --from " + name + "@full");
    runOld("fs mount " + clone + " " + mountPoint(clone));
    cloned = image("full").copy();
    change(cloned, clone);

    if (dataBucket.isPresent()) {
      change(files, name);
      runOld("fs recovery-point create " + name);
      atRecoveryPoint = files.copy();
    }
    files.delete(mountPoint(name), "deleted");
  }

  /** Only the metaserver's journals have these changes. */
  void changeAfterTheCheckpoint() throws Exception {
    change(files, name);
    runOld(createSnapshot("logged"));
    change(files, name);
    change(cloned, clone);
  }

  void assertComplete() throws Exception {
    assertHolds(name, files);
    assertHolds(clone, cloned);
    for (Map.Entry<String, FolderImage> snapshot : snapshots.entrySet()) {
      String copy = nextCopy();
      run("fs create " + copy + " --from " + name + "@" + snapshot.getKey());
      assertHoldsAndDelete(copy, snapshot.getValue());
    }
  }

  void raiseFormat() throws Exception {
    run("fs upgrade " + name);
    run("fs upgrade " + clone);
  }

  void assertCompleteAndUsable() throws Exception {
    assertComplete();
    if (dataBucket.isPresent()) {
      String copy = nextCopy();
      run("fs import " + name + " --as " + copy + " --s3 " + dataBucket.get());
      assertHoldsAndDelete(copy, atRecoveryPoint);
    }

    change(files, name);
    run(createSnapshot("upgraded"));
    run("fs backup create " + name + "@upgraded" + backupOptions);
    for (String backup : List.of("full", "incremental", "upgraded")) {
      String copy = nextCopy();
      run(
          "fs backup restore "
              + name
              + "@"
              + backup
              + " "
              + copy
              + backupOptions
              + masterKeyOption);
      assertHoldsAndDelete(copy, image(backup));
    }

    run("fs flatten " + clone);
    run("fs snapshot delete " + name + "@full");
    assertHolds(clone, cloned);
  }

  /** Overwrites part of a slice, and adds a file that is small enough to be stored inline. */
  private void change(FolderImage image, String fileSystem) throws IOException {
    changes++;
    image.write(mountPoint(fileSystem), "large", changes * 300_000, 100_000);
    image.write(mountPoint(fileSystem), "small-" + changes, 0, 300);
  }

  /** Remembers the present files, and returns the command that takes their snapshot. */
  private String createSnapshot(String snapshot) {
    snapshots.put(snapshot, files.copy());
    return "fs snapshot create " + name + "@" + snapshot;
  }

  private void assertHoldsAndDelete(String copy, FolderImage image) throws Exception {
    assertHolds(copy, image);
    run("fs delete " + copy + " --retention 0");
  }

  /** On the second host, whose cache has nothing from the release. */
  private void assertHolds(String fileSystem, FolderImage image) throws Exception {
    Path mount = mountPoint(fileSystem + "-2");
    run("fs mount " + fileSystem + " " + mount + " --host host-2");
    image.assertIsIn(mount);
    run("fs unmount " + mount);
    run("fs check " + fileSystem + " --data");
    JsonNode info = playground.json("fs", "info", fileSystem);
    assertThat(info.get("master_key").isNull())
        .as("%s is plain", fileSystem)
        .isEqualTo(masterKeyOption.isEmpty());
  }

  private FolderImage image(String snapshot) {
    return Objects.requireNonNull(snapshots.get(snapshot));
  }

  private Path mountPoint(String fileSystem) {
    return playground.directory().resolveSibling(fileSystem);
  }

  private String nextCopy() {
    return name + "-copy-" + copies++;
  }

  private void run(String command) throws Exception {
    playground.kurve(command.split(" ")).ok();
  }

  private void runOld(String command) throws Exception {
    playground.kurveOf(old, command.split(" ")).ok();
  }
}
