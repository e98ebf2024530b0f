package io.kurve.dist.process;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kurve.testkit.object.S3TestServer;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * What a {@link Release} offered keeps working: its stored data, its metadata exports, its command
 * line against this build's servers, its metric names and the API of its embedded client.
 */
@Tag("long")
@Timeout(value = 1, unit = TimeUnit.HOURS) // the first test builds the release
final class CompatibilityIT {
  private static final int MIB = 1 << 20;
  private static final List<String> CHUNKSERVERS =
      List.of("chunkserver-1", "chunkserver-2", "chunkserver-3");
  private static final List<String> SERVERS =
      Stream.concat(Stream.of("mds-1"), CHUNKSERVERS.stream()).toList();

  private final SplittableRandom random = new SplittableRandom(1);

  /** Has the playground, and for each volume a file of the same name with its expected bytes. */
  @TempDir Path folder = Path.of("");

  @ForEachRelease
  void everyPublicMemberOfTheEmbeddedClientStillExists(Release release) throws Exception {
    Set<String> removed = new TreeSet<>(ClientApi.of(release.build()));
    assertThat(removed)
        .as("types that are reachable only through signatures are included")
        .contains("io.kurve.core.metadata.Volume: long sizeBytes()");

    removed.removeAll(ClientApi.of(Shell.ROOT));

    assertThat(removed).isEmpty();
  }

  @Test
  void aCommitThatIsNotInTheHistoryIsAnError() {
    assertThatThrownBy(new Release("0123456789abcdef")::build)
        .hasMessageContaining("commit 0123456789abcdef is not in the git history");
  }

  @Test
  void aPrefixThatMatchesNoReleaseIsAnError() {
    assertThatThrownBy(() -> Release.withPrefix("0123456789abcdef"))
        .hasMessageContaining("matches 0 releases");
  }

  @ForEachRelease
  void aClusterWithEmbeddedMetadataIsUpgraded(Release release) throws Exception {
    upgrade(release.build(), "mds-1/metadata");
  }

  @ForEachRelease
  void aClusterWithMetadataInEtcdIsUpgraded(Release release) throws Exception {
    upgrade(release.build(), "etcd-1/data", "--etcd");
  }

  @ForEachRelease(since = Release.SECOND)
  void snapshotsClonesBackupsAndFileSystemsAreUpgradedAfterACrash(Release release)
      throws Exception {
    Path old = release.build();
    try (S3TestServer s3 = S3TestServer.start(folder);
        TestPlayground playground = upWithSpace(old)) {
      String bucket = s3.createBucket("data");
      ReleasedSnapshots snapshots =
          new ReleasedSnapshots(playground, release, bucket + "/backups", /* encrypted= */ false);
      ReleasedFileSystems fileSystems = new ReleasedFileSystems(playground, old);
      snapshots.create();
      fileSystems.create(bucket + "/files");
      playground.kurveOf(old, "playground", "down").ok();
      playground.kurveOf(old, "playground", "up", "--yes").ok();
      snapshots.changeAfterTheCheckpoint();
      fileSystems.changeAfterTheCheckpoint();
      Set<String> oldMetrics = metrics(playground.status());
      fileSystems.crashWithPendingUploads();

      playground.upAgain();

      playground.awaitWhole();
      fileSystems.assertCompleteAndUsable();
      snapshots.assertCompleteAndUsable();
      assertThat(metrics(playground.status())).containsAll(oldMetrics);
    }
  }

  @ForEachRelease(since = Release.THIRD)
  void encryptedDataAndFileSystemSnapshotsAreUpgradedAfterACrashWithTlsRequired(Release release)
      throws Exception {
    Path old = release.build();
    try (S3TestServer s3 = S3TestServer.start(folder);
        TestPlayground playground = upWithTls(old)) {
      // The clones and restores reserve far more than they write.
      playground.kurveOf(old, "cluster", "policy", "--overcommit", "2").ok();
      String backups = s3.createBucket("backups");
      ReleasedSnapshots volume =
          new ReleasedSnapshots(playground, release, backups + "/volumes", /* encrypted= */ true);
      volume.create();
      List<ReleasedFileSystemSnapshots> fileSystems = new ArrayList<>();
      Optional<String> inS3 = Optional.of(s3.createBucket("data"));
      for (Optional<String> data : List.of(inS3, Optional.<String>empty())) {
        for (boolean encrypted : List.of(false, true)) {
          fileSystems.add(
              new ReleasedFileSystemSnapshots(playground, old, data, backups, encrypted));
          fileSystems.getLast().create();
        }
      }
      playground.kurveOf(old, "playground", "down").ok();
      playground.kurveOf(old, "playground", "up", "--yes").ok();
      volume.changeAfterTheCheckpoint();
      for (ReleasedFileSystemSnapshots fileSystem : fileSystems) {
        fileSystem.changeAfterTheCheckpoint();
      }
      TestPlayground.kill9(playground.handles());

      playground.upAgain();

      playground.awaitWhole();
      for (String server : SERVERS) {
        assertThat(playground.metric(server, "kurve_tls_mode", "required")).as(server).isEqualTo(1);
      }
      volume.assertComplete();
      for (ReleasedFileSystemSnapshots fileSystem : fileSystems) {
        fileSystem.assertComplete();
      }

      // Raising a format has no effect if the release has the newest one.
      playground.json("cluster", "upgrade");
      volume.assertCompleteAndUsable();
      for (ReleasedFileSystemSnapshots fileSystem : fileSystems) {
        fileSystem.raiseFormat();
        fileSystem.assertCompleteAndUsable();
      }
    }
  }

  @ForEachRelease(since = Release.FOURTH)
  void standbysMigratableVolumesAndEarlyRepliesAreUpgradedAfterACrash(Release release)
      throws Exception {
    crashAndUpgrade(release.build(), /* loseMetadata= */ false);
  }

  @ForEachRelease(since = Release.FOURTH)
  void aClusterIsRecoveredFromTheReleasesCopiesOfTheMetadata(Release release) throws Exception {
    crashAndUpgrade(release.build(), /* loseMetadata= */ true);
  }

  private void crashAndUpgrade(Path old, boolean loseMetadata) throws Exception {
    try (TestPlayground playground = upWithTls(old)) {
      ReleasedStandbys standbys = new ReleasedStandbys(playground, old);
      standbys.create();
      ReleasedMigratableVolume disk = new ReleasedMigratableVolume(playground, old);
      disk.writeOnBothHosts();
      Path mount = folder.resolve("early");
      playground.kurveOf(old, "fs", "create", "early", "--size=32MiB", "--early-replies").ok();
      playground.kurveOf(old, "fs", "mount", "early", mount.toString()).ok();
      FromDisksIT.awaitCurrentCopies(playground);
      FolderImage files = new FolderImage();
      files.write(mount, "deleted", 0, 300);
      files.delete(mount, "deleted");
      // Closing a file with data also makes the earlier changes of names durable.
      files.write(mount, "kept", 0, MIB);
      TestPlayground.kill9(playground.handles());

      if (loseMetadata) {
        recoverFromDisks(playground);
      } else {
        playground.upAgain();
      }

      playground.awaitWhole();
      disk.assertCompleteOnBothHosts();
      standbys.assertCompleteAndUsable();
      assertThat(playground.json("fs", "info", "early").get("early_replies").asBoolean()).isTrue();
      Path second = folder.resolve("early-2");
      playground.json("fs", "mount", "early", second.toString(), "--host", "host-2");
      files.write(second, "upgraded", 0, 300);
      files.assertIsIn(second);
      playground.json("fs", "check", "early", "--data");
      FromDisksIT.awaitCurrentCopies(playground);
    }
  }

  @ForEachRelease(since = Release.SECOND)
  void theCommandsOfLaterFeaturesKeepTheirKeysAndExitCodes(Release release) throws Exception {
    try (S3TestServer s3 = S3TestServer.start(folder)) {
      assertSameOutput(
          release.build(),
          CommandTour.laterFeatures(s3.createBucket("data"), folder.resolve("mount")));
    }
  }

  @ForEachRelease(since = Release.FOURTH)
  void theCommandsOfStandbysAndFoldersKeepTheirKeysAndExitCodes(Release release) throws Exception {
    Path share = folder.resolve("nas");
    Files.createDirectories(share.resolve("kurve-backups"));
    assertSameOutput(release.build(), CommandTour.standbysAndFolders(share));
  }

  private void assertSameOutput(Path old, List<CommandTour.Step> steps) throws Exception {
    try (TestPlayground playground = upWithSpace(old)) {
      DeviceImage.write(Path.of("/dev/kurve/demo"), 0, "data".repeat(1024).getBytes(US_ASCII));
      CommandTour oldCommands = new CommandTour(playground, old, steps);
      List<JsonNode> oldOutput = oldCommands.runWithJson();
      playground.kurveOf(old, "playground", "down").ok();

      playground.upAgain();

      oldCommands.runWithJsonLike(oldOutput);
      CommandTour newCommands = new CommandTour(playground, Shell.ROOT, steps);
      newCommands.runWithJsonLike(oldOutput);
      newCommands.runWithText();
    }
  }

  @ForEachRelease(since = Release.SECOND)
  void oldAndNewMountsShareFilesThroughAnOldOrNewMetaserver(Release release) throws Exception {
    Path old = release.build();
    try (TestPlayground playground = upWithSpace(old)) {
      MixedMounts mounts = new MixedMounts(playground, old);
      upgradeSecondKeeper(playground);
      mounts.during(() -> playground.kill9("host-2"));
      assertRuns(playground, Shell.ROOT, "host-2");
      mounts.during(() -> restart(playground, Shell.ROOT, "metaserver-1"));
      mounts.remount();
      mounts.during(() -> restart(playground, Shell.ROOT, "mds-1"));
      mounts.during(() -> restart(playground, old, "metaserver-1"));
      mounts.remount();
      mounts.during(() -> restart(playground, Shell.ROOT, "metaserver-1"));
      assertRuns(playground, old, "host-1");
    }
  }

  @ForEachRelease(since = Release.FOURTH)
  void oldAndNewHostsShareLeasesEarlyRepliesAndAMigratableVolume(Release release) throws Exception {
    Path old = release.build();
    try (TestPlayground playground = upWithTls(old)) {
      MixedEarlyReplies mounts = new MixedEarlyReplies(playground, old);
      ReleasedMigratableVolume disk = new ReleasedMigratableVolume(playground, old);
      upgradeSecondKeeper(playground);
      List<ProcessHandle> replaced =
          List.of(playground.handle("metaserver-1"), playground.handle("host-2"));

      // The new host gives the new metaserver the answered changes that the old host has kept.
      mounts.during(() -> {
        TestPlayground.kill9(replaced);
        start(playground, Shell.ROOT, "metaserver-1");
      });
      mounts.during(() -> restart(playground, old, "metaserver-1"));
      disk.writeOnBothHosts();

      disk.assertCompleteOnBothHosts();
      assertRuns(playground, old, "host-1");
      assertRuns(playground, Shell.ROOT, "host-2");
    }
  }

  /** A keeper starts hosts of its own build, so the next host-2 is new. */
  private static void upgradeSecondKeeper(TestPlayground playground) throws Exception {
    restart(playground, Shell.ROOT, "keeper-2");
    Deadline.await(
        "the new keeper holds the mount",
        () -> playground.log("host-2").contains("reconnected to a keeper"));
  }

  @ForEachRelease(since = Release.SECOND, before = Release.THIRD)
  void d25SnapshotsAndClonesMigrateUnderIoWithAKillAtEachStep(Release release) throws Exception {
    Path old = release.build();
    try (TestPlayground playground = upWithData(old);
        SteadyFio _ = SteadyFio.gentle("/dev/kurve/demo")) {
      OldCluster before = new OldCluster(playground, old);
      Path device = Path.of("/dev/kurve/db");
      before.create("db", 16, "--block-size=4096");
      DeviceImage image = new DeviceImage(16 * MIB);
      image.write(device, 0, 16 * MIB);
      List<DeviceImage> snapshots = new ArrayList<>();
      for (int n = 0; n < 3; n++) {
        before.json("snapshot", "create", "db@" + n, "data@" + n, "demo@" + n);
        snapshots.add(image.copy());
        image.scatter(device, 128);
      }
      before.json("volume", "create", "clone", "--from", "db@1");
      before.json("volume", "attach", "clone");
      DeviceImage clone = snapshots.get(1).copy();
      clone.scatter(device.resolveSibling("clone"), 32);

      // Old and new replicas fold and place extents side by side, and the old ones can return.
      replace(playground, Shell.ROOT, List.of("chunkserver-1", "chunkserver-2"));
      before.json("snapshot", "delete", "data@1");
      image.scatter(device, 32);
      replace(playground, old, List.of("chunkserver-1"));
      replace(playground, Shell.ROOT, SERVERS);
      assertThat(playground.json("cluster", "upgrade").get("previous_format").asInt()).isEqualTo(2);
      for (String server : SERVERS.reversed()) {
        replace(playground, Shell.ROOT, List.of(server));
        image.scatter(device, 32);
        image.assertIsOn(device);
      }

      TestVolumes volumes = new TestVolumes(playground);
      Deadline.await(
          "the old extents take only their blocks",
          () -> {
            long used = volumes.usedBytes("db");
            return used > 16L * MIB && used < 21L * MIB;
          });
      for (int n = 0; n < snapshots.size(); n++) {
        snapshots.get(n).assertIsOn(volumes.create("check-" + n, "--from", "db@" + n));
      }
      clone.assertIsOn(device.resolveSibling("clone"));
      assertSameBytes("data");
      assertOldServerRefuses(playground, old, "chunkserver-3");
    }
  }

  @ForEachRelease(since = Release.THIRD, before = Release.FOURTH)
  void aClusterMigratesWithAKillAtEachStepAndThenRecoversFromItsDisks(Release release)
      throws Exception {
    Path old = release.build();
    try (TestPlayground playground = upWithData(old)) {
      try (SteadyFio _ = SteadyFio.gentle("/dev/kurve/demo")) {
        replace(playground, Shell.ROOT, SERVERS);
        assertThat(playground.json("cluster", "upgrade").get("previous_format").asInt())
            .isEqualTo(3);
        replace(playground, Shell.ROOT, SERVERS);
      }
      FromDisksIT.awaitCurrentCopies(playground);
      assertOldServerRefuses(playground, old, "chunkserver-3");
      TestPlayground.kill9(playground.handles());
      recoverFromDisks(playground);
      playground.json("volume", "attach", "data");
      assertSameBytes("data");
    }
  }

  @ForEachRelease(since = Release.FOURTH)
  void theReleaseCanBePutBackAfterARollingUpgradeUnderIo(Release release) throws Exception {
    Path old = release.build();
    try (TestPlayground playground = upWithData(old);
        SteadyFio _ = SteadyFio.gentle("/dev/kurve/demo")) {
      replace(playground, Shell.ROOT, SERVERS);
      playground.json("snapshot", "create", "data@upgraded");
      Files.copy(folder.resolve("data"), folder.resolve("clone"));

      replace(playground, old, SERVERS.reversed());

      OldCluster before = new OldCluster(playground, old);
      before.json("volume", "create", "clone", "--from", "data@upgraded");
      before.json("volume", "attach", "clone");
      assertSameBytes("clone");
      assertSameBytes("data");
    }
  }

  private static void recoverFromDisks(TestPlayground playground) throws Exception {
    Shell.run("rm", "-r", playground.directory().resolve("mds-1/metadata").toString()).ok();
    playground.upAgain("--from-disks");
  }

  private TestPlayground upWithTls(Path old) throws Exception {
    return TestPlayground.upWithBuild(
        old, folder, "--tls=required", "--size=16MiB", "--disk-size=3GiB", "--hosts=2");
  }

  private TestPlayground upWithSpace(Path old) throws Exception {
    return TestPlayground.upWithBuild(
        old, folder, "--size", "32MiB", "--disk-size", "2GiB", "--hosts", "2");
  }

  private static void restart(TestPlayground playground, Path build, String server)
      throws Exception {
    playground.kill9(server);
    start(playground, build, server);
  }

  private static void start(TestPlayground playground, Path build, String server) throws Exception {
    playground.kurveOf(build, "playground", "up", "--yes").ok();
    assertRuns(playground, build, server);
    playground.awaitHealth("ok");
  }

  private static void assertRuns(TestPlayground playground, Path build, String server)
      throws Exception {
    assertThat(TestPlayground.commandLine(playground.handle(server).pid()))
        .contains(build.toRealPath() + "/dist/");
  }

  @ForEachRelease(before = Release.SECOND)
  void rule50TheOldReleaseCanBePutBackUntilTheFormatIsRaised(Release release) throws Exception {
    Path old = release.build();
    try (TestPlayground playground = upWithData(old);
        SteadyFio _ = SteadyFio.gentle("/dev/kurve/demo")) {
      replace(playground, Shell.ROOT, List.of("mds-1", "chunkserver-1"));
      Deadline.await(
          "the upgrade is refused for a disk with the old release",
          () -> upgradeRefusal(playground).matches("(?s).*chunkserver-[23].*older software.*"));
      replace(playground, Shell.ROOT, List.of("chunkserver-2", "chunkserver-3"));
      Shell.Result refused = playground.kurve("snapshot", "create", "data@early");
      assertThat(refused.exit()).isNotZero();
      assertThat(refused.err()).contains("kurve cluster upgrade");

      replace(playground, old, SERVERS.reversed());

      assertSameBytes("data");
    }
  }

  @ForEachRelease(before = Release.SECOND)
  void rule50VolumesOfTheOldReleaseAreSnapshottedAfterARollingUpgradeUnderIo(Release release)
      throws Exception {
    try (TestPlayground playground = upWithData(release.build());
        SteadyFio _ = SteadyFio.gentle("/dev/kurve/demo")) {
      replace(playground, Shell.ROOT, SERVERS);
      assertThat(playground.json("cluster", "upgrade").get("previous_format").asInt()).isEqualTo(1);
      replace(playground, Shell.ROOT, List.of("chunkserver-1", "mds-1"));

      playground.json("snapshot", "create", "demo@busy");
      playground.json("snapshot", "create", "data@upgraded");
      Files.copy(folder.resolve("data"), folder.resolve("clone"));
      write("data", 14 * MIB, 4 * MIB);
      replace(playground, Shell.ROOT, List.of("chunkserver-2"));

      playground.json("volume", "create", "clone", "--from", "data@upgraded");
      playground.json("volume", "attach", "clone");
      assertSameBytes("clone");
      assertSameBytes("data");
    }
  }

  @ForEachRelease(before = Release.SECOND)
  void rule50TheOldReleaseRefusesAnUpgradedClusterAndHarmsNothing(Release release)
      throws Exception {
    Path old = release.build();
    try (TestPlayground playground = upWithData(old)) {
      for (String server : SERVERS) {
        playground.kill9(server);
      }
      playground.upAgain();
      int format = playground.json("cluster", "upgrade").get("format").asInt();
      playground.json("snapshot", "create", "data@upgraded");
      // A store learns the format from a heartbeat. Until then it opens, and the MDS refuses it.
      Deadline.await(
          "the store has format " + format,
          () -> playground.log("chunkserver-3").contains("the store now has format " + format));

      assertOldServerRefuses(playground, old, "chunkserver-3");
      assertOldServerRefuses(playground, old, "mds-1");

      assertSameBytes("data");
    }
  }

  /** A cluster of the old release, with a volume {@code data} that is written in part. */
  private TestPlayground upWithData(Path old) throws Exception {
    TestPlayground playground =
        TestPlayground.upWithBuild(old, folder, "--size", "64MiB", "--disk-size", "1GiB");
    try {
      new OldCluster(playground, old).create("data", 48, "--block-size=512");
      write("data", 15 * MIB + 512, 2 * MIB);
      return playground;
    } catch (AssertionError | Exception e) {
      playground.close();
      throw e;
    }
  }

  private static String upgradeRefusal(TestPlayground playground) throws Exception {
    Shell.Result result = playground.kurve("cluster", "upgrade");
    assertThat(result.exit()).isNotZero();
    return result.err();
  }

  /** Kills each server in turn, and starts it from a build. Meanwhile it misses a write. */
  private void replace(TestPlayground playground, Path build, List<String> servers)
      throws Exception {
    for (String server : servers) {
      playground.kill9(server);
      write("data", 512 * random.nextInt(47 * MIB / 512), 512 * random.nextInt(1, 2048));
      start(playground, build, server);
    }
  }

  private static void assertOldServerRefuses(TestPlayground playground, Path old, String server)
      throws Exception {
    playground.kill9(server);
    int logged = playground.log(server).length();
    Shell.Result up = playground.kurveOf(old, "playground", "up", "--yes");
    assertThat(up.exit()).as(up.out()).isNotZero();
    // A chunkserver that cannot start says why on standard error, which `up` shows.
    assertThat(up.err() + playground.log(server).substring(logged))
        .containsPattern("newer (version|software)|reads only format 1");
    // An MDS stays, so that it can tell its callers why it does not serve.
    if (playground.process(server).get("pid").isNumber()) {
      playground.kill9(server);
    }
    playground.upAgain();
    playground.awaitHealth("ok");
  }

  private void upgrade(Path old, String metadataFolder, String... options) throws Exception {
    String[] shape =
        Stream.concat(Stream.of("--size", "48MiB", "--disk-size", "512MiB"), Stream.of(options))
            .toArray(String[]::new);
    try (TestPlayground playground = TestPlayground.upWithBuild(old, folder, shape)) {
      OldCluster before = new OldCluster(playground, old);
      CommandTour oldCommands = new CommandTour(playground, old, CommandTour.VOLUMES);
      List<JsonNode> oldOutput = oldCommands.runWithJson();
      Set<String> oldMetrics = metrics(before.json("playground", "status"));
      before.fill();
      Path export = folder.resolve("export");
      before.crashAndExport(export);
      copyDisks(playground.directory(), folder.resolve("crashed"));

      playground.upAgain();
      assertAllData(playground);
      oldCommands.runWithJsonLike(oldOutput);
      oldCommands.runWithText();
      new CommandTour(playground, Shell.ROOT, CommandTour.VOLUMES).runWithJsonLike(oldOutput);
      assertThat(metrics(playground.status())).containsAll(oldMetrics);

      // Back to the moment of the crash, but with the export instead of the metadata store.
      playground.kurve("playground", "down").ok();
      copyDisks(folder.resolve("crashed"), playground.directory());
      Shell.run("rm", "-r", playground.directory().resolve(metadataFolder).toString()).ok();
      // An MDS refuses an empty store, but this starts the etcd, if any, that the import needs.
      assertThat(playground.kurveOf(Shell.ROOT, "playground", "up", "--yes").exit()).isNotZero();
      playground.kurve("metadata", "import", export.toString()).ok();
      playground.upAgain();
      assertAllData(playground);
    }
  }

  /** The playground while the old build runs it: only the old command line may be used. */
  private final class OldCluster {
    private final TestPlayground playground;
    private final Path root;

    OldCluster(TestPlayground playground, Path root) {
      this.playground = playground;
      this.root = root;
    }

    JsonNode json(String... arguments) throws Exception {
      return playground.jsonOf(root, arguments);
    }

    /** Writes to every volume, and restarts the servers so that they checkpoint those writes. */
    void fill() throws Exception {
      for (JsonNode process : json("playground", "status").get("processes")) {
        if (CHUNKSERVERS.contains(process.get("name").asText())) {
          String address = process.get("metrics").asText();
          Deadline.await(
              "the slots of the tour are free",
              () -> TestPlayground.metricAt(address, "kurve_chunkserver_slots_used", "") == 0);
        }
      }
      json("cluster", "policy", "--overcommit", "2", "--retention", "7d");
      expectZeros("demo", 48);
      create("large-blocks", 32, "--block-size=4096");
      create("shared", 16, "--shared");
      create("deleted", 16, "--block-size=512");
      write("demo", 15 * MIB + 512, 2 * MIB + 1024); // across two chunks, not aligned to 4 KiB
      write("large-blocks", 0, 16 * MIB);
      write("shared", 4096, MIB);
      write("deleted", 512, MIB);
      // A shared volume is not taken over after a crash, so its old attachment would stay.
      json("volume", "detach", "shared");
      json("volume", "detach", "deleted");
      json("volume", "delete", "deleted");
      json("playground", "down");
    }

    private void create(String volume, int mebibytes, String option) throws Exception {
      json("volume", "create", volume, "--size", mebibytes + "MiB", option);
      json("volume", "attach", volume);
      expectZeros(volume, mebibytes);
    }

    /** Restarts, writes more, and kills the servers before they checkpoint again. */
    void crashAndExport(Path export) throws Exception {
      long checkpointed = inspect(CHUNKSERVERS.getFirst()).get("slots_used").asLong();
      assertThat(checkpointed).as("slots in the checkpoint").isPositive();
      List<ProcessHandle> servers = new ArrayList<>();
      List<ProcessHandle> etcd = new ArrayList<>();
      for (JsonNode process : json("playground", "up", "--yes").get("processes")) {
        ProcessHandle handle = ProcessHandle.of(process.get("pid").asLong()).orElseThrow();
        (process.get("role").asText().equals("etcd") ? etcd : servers).add(handle);
      }
      write("demo", 16 * MIB - 512, 1536);
      write("large-blocks", 4096, 8192);
      // These two chunks are new, so only the WAL says that they exist.
      write("large-blocks", 20 * MIB, MIB);
      write("demo", 48 * MIB - 512, 512);
      TestPlayground.kill9(servers);
      json("metadata", "export", export.toString());
      TestPlayground.kill9(etcd);

      List<JsonNode> stores = new ArrayList<>();
      for (String chunkserver : CHUNKSERVERS) {
        stores.add(inspect(chunkserver));
      }
      assertThat(stores)
          .noneMatch(store -> store.get("closed_cleanly").asBoolean())
          .as("stores whose checkpoint lacks the new chunks")
          .anyMatch(store -> store.get("slots_used").asLong() < checkpointed + 2);
    }

    private JsonNode inspect(String chunkserver) throws Exception {
      Path disk = playground.directory().resolve(chunkserver).resolve("disk");
      String kurve = root.resolve("kurve").toString();
      return new ObjectMapper()
          .readTree(Shell.run(kurve, "store", "inspect", disk.toString(), "-o", "json").ok().out());
    }
  }

  private void expectZeros(String volume, int mebibytes) throws IOException {
    Files.write(folder.resolve(volume), new byte[mebibytes * MIB]);
  }

  /** Writes the same random bytes to a volume and to the file of its expected bytes. */
  private void write(String volume, int offset, int length) throws Exception {
    byte[] data = new byte[length];
    random.nextBytes(data);
    Path expected = folder.resolve(volume);
    try (RandomAccessFile file = new RandomAccessFile(expected.toFile(), "rw")) {
      file.seek(offset);
      file.write(data);
    }
    Shell.run(
            "dd",
            "if=" + expected,
            "of=/dev/kurve/" + volume,
            "bs=1M",
            "skip=" + offset,
            "seek=" + offset,
            "count=" + length,
            "iflag=skip_bytes,count_bytes",
            "oflag=seek_bytes,direct",
            "conv=notrunc,fsync")
        .ok();
  }

  private void assertAllData(TestPlayground playground) throws Exception {
    playground.awaitWhole();
    JsonNode policy = playground.json("cluster", "policy");
    assertThat(policy.get("overcommit").asDouble()).isEqualTo(2);
    assertThat(policy.get("retention_s").asLong()).isEqualTo(TimeUnit.DAYS.toSeconds(7));
    assertThat(playground.json("volume", "list").findValuesAsText("name"))
        .containsExactlyInAnyOrder("demo", "large-blocks", "shared");
    assertThat(playground.json("volume", "info", "shared").get("shared").asBoolean()).isTrue();
    assertThat(
            Shell.run("blockdev", "--getss", "/dev/kurve/demo", "/dev/kurve/large-blocks")
                .ok()
                .out()
                .lines())
        .containsExactly("512", "4096");
    assertSameBytes("demo");
    assertSameBytes("large-blocks");
    playground.json("volume", "undelete", "deleted");
    for (String volume : List.of("shared", "deleted")) {
      playground.json("volume", "attach", volume);
      assertSameBytes(volume);
      playground.json("volume", "detach", volume);
    }
  }

  /** cmp also fails when the sizes differ. */
  private void assertSameBytes(String volume) throws Exception {
    Shell.run("cmp", folder.resolve(volume).toString(), "/dev/kurve/" + volume).ok();
  }

  private static void copyDisks(Path from, Path to) throws Exception {
    for (String chunkserver : CHUNKSERVERS) {
      Path target = Files.createDirectories(to.resolve(chunkserver));
      Shell.run("cp", from.resolve(chunkserver).resolve("disk").toString(), target.toString()).ok();
    }
  }

  /** The name and type of every metric, after the role of the process that serves it. */
  private static Set<String> metrics(JsonNode status) throws Exception {
    Set<String> metrics = new TreeSet<>();
    for (JsonNode process : status.get("processes")) {
      String role = process.get("role").asText();
      if (!role.equals("keeper") && !role.equals("etcd")) {
        List<String> types =
            TestPlayground.metricsAt(process.get("metrics").asText())
                .lines()
                .filter(line -> line.startsWith("# TYPE "))
                // With labels, these appear only after the first event.
                .filter(line -> !line.endsWith("_created gauge"))
                .toList();
        assertThat(types).as(role).anyMatch(type -> type.contains(" kurve_"));
        types.forEach(type -> metrics.add(role + ": " + type));
      }
    }
    return metrics;
  }
}
