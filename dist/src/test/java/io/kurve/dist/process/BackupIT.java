package io.kurve.dist.process;

import static io.kurve.core.failure.Stages.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kurve.admin.ClusterFile;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.MetadataService;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.Volume;
import io.kurve.core.object.Bucket;
import io.kurve.dist.process.Shell.Result;
import io.kurve.objectstore.S3ObjectStore;
import io.kurve.protocol.control.MdsClient;
import io.kurve.protocol.control.MdsClientConfig;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import io.kurve.testkit.object.S3TestServer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Backups on a real S3 server, from one playground to the next. */
@Tag("long")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class BackupIT {
  private static final String[] SIZES = {"--size", "64MiB", "--disk-size", "2GiB"};
  static final String[] PRUNE = {"backup", "prune", "--label=schedule=daily", "--keep=1"};
  private static final int MIB = 1 << 20;
  private static final int ALWAYS = Integer.MAX_VALUE;

  /** The packs from the 16th MiB of a segment on. */
  private static final String LATER_RANGES = " \\S+/0[1-3]\\p{XDigit}\\.0\\.";

  private static final String LAST_PACK = " \\S+/03c\\.0\\.";

  private final Random random = new Random(1);
  private final byte[] content = new byte[64 * MIB];
  final Map<String, String> variables = new HashMap<>();
  private Path folder;
  S3TestServer server;
  private S3ObjectStore bucket;
  private FaultyS3 proxy;
  private TestPlayground playground;
  String url;
  private String key;

  S3TestServer startServer(Path home) throws Exception {
    return S3TestServer.start(home);
  }

  @BeforeAll
  void start(@TempDir Path temporary) throws Exception {
    folder = temporary;
    server = startServer(folder);
    bucket = new S3ObjectStore(Bucket.parse(server.createBucket("data")), S3TestServer.KEYS);
    proxy = new FaultyS3(server.address(), folder.resolve("ca.pem"));
    key =
        "--encryption-key-file="
            + Files.writeString(folder.resolve("key"), "0123456789abcdef0123456789abcdef\n");
    playground = TestPlayground.upWithVariables(folder, S3TestServer.KEYS, SIZES);
  }

  @BeforeEach
  void useTheBucket() {
    url = server.endpoint() + "/data/backups";
    variables.putAll(S3TestServer.KEYS);
    variables.put("AWS_CA_BUNDLE", folder.resolve("ca.pem").toString());
  }

  @AfterEach
  void emptyTheClusterAndTheBucket() throws Exception {
    proxy.heal();
    for (JsonNode snapshot : playground.json("snapshot", "list").get("snapshots")) {
      playground.json(
          "snapshot",
          "delete",
          snapshot.get("volume").asText() + "@" + snapshot.get("name").asText());
    }
    for (JsonNode volume : playground.json("volume", "list").get("volumes")) {
      if (!volume.get("attachments").isEmpty()) {
        playground.json("volume", "detach", volume.get("name").asText(), "--force");
      }
      if (volume.get("state").asText().equals("active")) {
        playground.json("volume", "delete", volume.get("name").asText());
      }
    }
    playground.json("volume", "create", "demo", "--size", "64MiB");
    playground.json("volume", "attach", "demo");
    Arrays.fill(content, (byte) 0);
    keys("").forEach(object -> await(bucket.delete(object)));
  }

  @AfterAll
  void stop() throws Exception {
    try (S3TestServer _ = server;
        S3ObjectStore _ = bucket;
        FaultyS3 _ = proxy) {
      playground.close();
    }
  }

  @Test
  void anIncrementalBackupIsRestoredOnAClusterThatHasOnlyTheBucket() throws Exception {
    write(0, 3 * MIB);
    playground.json("snapshot", "create", "demo@monday");
    Result full = run("backup", "create", "demo@monday", key, "--label", "schedule=daily").ok();
    assertThat(full.err()).contains("backing up demo@monday: 3 MiB of 3 MiB (100 %)");
    assertThat(full.out()).contains("is complete: full, encrypted, 3 MiB of data");
    write(MIB + 4096, 4096);
    write(63 * MIB, MIB);
    playground.json("snapshot", "create", "demo@tuesday");
    JsonNode second = json("backup", "create", "demo@tuesday", key, "--label", "schedule=daily");
    assertThat(full.out()).contains(second.get("parent").asText());
    assertThat(second.get("uploaded_bytes").asInt()).isBetween(MIB + 4096, MIB + 8192);

    playground.kurve("playground", "destroy", "--yes").ok();
    assertThat(
            json("backup", "prune", "--label", "schedule=daily", "--keep", "1")
                .findValuesAsText("name"))
        .containsExactly("demo@monday");
    assertThat(json("backup", "list").get("backups")).containsExactly(second);
    assertThat(run("backup", "verify", "demo@tuesday", key).ok().out()).contains("is intact");

    playground = TestPlayground.upWithVariables(folder, S3TestServer.KEYS, SIZES);
    assertThat(json("backup", "restore", "demo@tuesday", "copy", key).get("volume").asText())
        .isEqualTo("copy");
    assertHoldsContent("copy");

    run("backup", "delete", "demo@tuesday").ok();
    assertThat(keys("")).isEmpty();
  }

  @Test
  void rule51KilledCommandsAreFinishedByTheSameCommands() throws Exception {
    write(0, 64 * MIB);
    playground.json("snapshot", "create", "demo@a");
    url = proxy.endpoint() + "/data/backups";

    kill("PUT" + LAST_PACK, "backup", "create", "demo@a", key);
    Deadline.await("a pack is stored", () -> !keys("backups/kurve-backups/data/").isEmpty());
    long stored = keys("backups/kurve-backups/data/").size();
    assertThat(run("backup", "list").ok().out()).contains("demo@a", "incomplete");
    assertFails(3, "has no manifest", "backup", "restore", "demo@a", "copy", key);
    assertThat(json("backup", "create", "demo@a", key).get("uploaded_bytes").asLong())
        .isLessThan((65 - 4 * stored) * MIB);

    kill("GET" + LAST_PACK, "backup", "restore", "demo@a", "copy", key);
    assertThat(volumeNames())
        .doesNotContain("copy")
        .anyMatch(name -> name.startsWith("restoring-copy-"));
    assertThat(run("backup", "restore", "demo@a", "copy", key).ok().err())
        .contains("resuming an interrupted run")
        .doesNotContain("(0 %)");
    assertHoldsContent("copy");
    Deadline.await(
        "the interrupted restore's volume is gone",
        () -> volumeNames().stream().noneMatch(name -> name.startsWith("restoring")));

    kill("DELETE" + LATER_RANGES, "backup", "delete", "demo@a");
    assertThat(json("backup", "list").get("backups")).isEmpty();
    run("backup", "delete", "demo@a").ok();
    assertThat(keys("")).isEmpty();
  }

  @Test
  void rule51BackupsFollowClonesDeletedSnapshotsAndRollbacks() throws Exception {
    write(0, 2 * MIB);
    playground.json("snapshot", "create", "demo@a");
    String first = json("backup", "create", "demo@a").get("id").asText();
    byte[] atFirst = content.clone();
    playground.json("volume", "create", "clone", "--from", "demo@a");
    playground.json("snapshot", "create", "clone@a");
    run("backup", "create", "clone@a").ok();
    assertRestoresContent("clone@a");

    write(4096, 4096);
    playground.json("snapshot", "create", "demo@b");
    run("backup", "create", "demo@b").ok();
    write(20 * MIB, 4096);
    Shell.run("blkdiscard", "--force", "--offset", "1MiB", "--length", "1MiB", playground.device())
        .ok();
    Arrays.fill(content, MIB, 2 * MIB, (byte) 0);
    playground.json("snapshot", "create", "demo@c");
    playground.json("snapshot", "delete", "demo@b");
    assertThat(json("backup", "create", "demo@c").get("parent").asText()).isEqualTo(first);
    assertRestoresContent("demo@c");

    playground.json("volume", "detach", "demo");
    playground.json("snapshot", "rollback", "demo@a");
    playground.json("volume", "attach", "demo");
    System.arraycopy(atFirst, 0, content, 0, content.length);
    write(40 * MIB, 4096);
    playground.json("snapshot", "create", "demo@d");
    assertThat(json("backup", "create", "demo@d").get("parent").asText()).isEqualTo(first);
    assertRestoresContent("demo@d");
  }

  @Test
  void scatteredWritesUploadLittleMoreThanTheirSize() throws Exception {
    write(0, 64 * MIB);
    playground.json("snapshot", "create", "demo@a");
    run("backup", "create", "demo@a").ok();
    for (int page = 0; page < 128; page++) {
      write(random.nextInt(8192) * 8192, 8192);
    }
    playground.json("snapshot", "create", "demo@b");

    assertThat(json("backup", "create", "demo@b").get("uploaded_bytes").asInt())
        .isLessThan(MIB + 8192);
    assertRestoresContent("demo@b");
  }

  @Test
  void d6AnEarlierReleaseDestroysNoNewBackup() throws Exception {
    Path old = Release.afterTheFirst().getFirst().build();
    write(0, 8 * MIB);
    playground.json("snapshot", "create", "demo@old");
    Shell.await(launch(old, "backup", "create", "demo@old")).ok();
    assertRestoresContent("demo@old");
    for (String snapshot : List.of("demo@a", "demo@b")) {
      write(4096, 4096);
      playground.json("snapshot", "create", snapshot);
      run("backup", "create", snapshot).ok();
    }
    run("backup", "delete", "demo@a").ok();

    assertThat(Shell.await(launch(old, "backup", "delete", "demo@b")).exit()).isEqualTo(9);
    assertThat(Shell.await(launch(old, "backup", "delete", "demo@old")).ok().err())
        .contains("backup format 2");

    assertRestoresContent("demo@b");
    run("backup", "delete", "demo@b").ok();
    assertThat(keys("")).isEmpty();
  }

  void assertRestoresContent(String backup) throws Exception {
    run("backup", "restore", backup, "copy").ok();
    assertHoldsContent("copy");
    playground.json("volume", "detach", "copy");
    playground.json("volume", "delete", "copy");
  }

  @Test
  void eachFailureIsOneErrorAndLeavesNoVolume() throws Exception {
    write(0, 2 * MIB);
    assertFails(3, "demo@a", "backup", "create", "demo@a");
    playground.json("snapshot", "create", "demo@a");
    run("backup", "create", "demo@a", key).ok();
    String wrong =
        "--encryption-key-file="
            + Files.writeString(folder.resolve("wrong"), "this is not the right key");

    assertFails(8, "no key is given", "backup", "restore", "demo@a", "copy");
    assertFails(8, "but the given key is", "backup", "restore", "demo@a", "copy", wrong);
    assertFails(4, "volume demo exists already", "backup", "restore", "demo@a", "demo", key);

    String object = keys("backups/kurve-backups/data/demo/00000/000.0").getFirst();
    await(bucket.put(object, ByteBuffer.allocate(100)));
    assertFails(8, object + " does not match", "backup", "restore", "demo@a", "copy", key);
    await(bucket.delete(object));
    assertFails(8, object + " is missing", "backup", "verify", "demo@a", key);
    assertThat(json("backup", "list").findValuesAsText("state")).containsExactly("damaged");
    Path warnings = folder.resolve("warnings");
    variables.put("KURVE_WARNINGS_FILE", warnings.toString());
    run("backup", "create", "demo@a", key).ok();
    assertThat(warnings).content().contains("cannot be restored");

    long half = playground.json("cluster", "status").get("capacity_bytes").asLong() / 2;
    playground.json("volume", "create", "large", "--size", Long.toString(half));
    playground.json("snapshot", "create", "large@a");
    run("backup", "create", "large@a").ok();
    assertFails(6, "restoring-copy", "backup", "restore", "large@a", "copy");
    assertThat(volumeNames()).doesNotContain("copy");

    url = server.endpoint() + "/missing";
    assertFails(8, "NoSuchBucket", "backup", "create", "demo@a");
    url = proxy.endpoint() + "/data";
    proxy.plan("", FaultyS3.Fault.NO_ANSWER, ALWAYS);
    assertFails(7, "check the endpoint", "backup", "list");
  }

  @Test
  void aRestoredVolumeKeepsItsBlockSizeAndItsFileSystemRecord() throws Exception {
    playground.json("volume", "create", "db", "--size", "32MiB", "--block-size", "4096");
    Volume.Formatted xfs = new Volume.Formatted("xfs", UUID.randomUUID().toString());
    ClusterFile file = ClusterFile.read(playground.directory().resolve("kurve.yaml"));
    Identity self = Identity.of(file.cluster(), file.credentials().load(file.cluster()), Role.CLI);
    try (MdsClient mds = new MdsClient(file.mds(), self, MdsClientConfig.defaults())) {
      MetadataService.Opened opened =
          await(mds.metadata().open("db", "test", "open", MetadataService.AccessMode.EXCLUSIVE));
      await(
          mds.provisioning()
              .recordFileSystem(opened.volume().id(), opened.attachment(), xfs, true));
      await(mds.metadata().close("test", opened.attachment()));
      playground.json("snapshot", "create", "db@a");

      // Without keys of its own, the command takes the playground's.
      variables.clear();
      run("backup", "create", "db@a").ok();
      long id = json("backup", "restore", "db@a", "copy").get("volume_id").asLong();

      Provisioning.Provisioned copy = await(mds.provisioning().provisioned(new VolumeId(id)));
      assertThat(copy.fileSystemBegun()).isFalse();
      assertThat(copy.volume().formatted()).contains(xfs);
      assertThat(copy.volume().logicalBlockBytes()).isEqualTo(4096);
      assertThat(copy.volume().sizeBytes()).isEqualTo(32 * MIB);
    }
  }

  @Test
  void lostMetadataIsImportedFromTheBucket() throws Exception {
    write(0, MIB);
    run("metadata", "export", key).ok();
    playground.json("volume", "create", "newer", "--size", "16MiB");
    String store = playground.process("mds-1").get("store").asText();
    playground.kurve("playground", "down").ok();
    String newest = json("metadata", "export", key, "--keep", "1").get("file").asText();
    assertThat(keys("")).singleElement().matches(newest::endsWith);
    Shell.run("rm", "-r", store).ok();

    assertFails(8, "no key is given", "metadata", "import");
    run("metadata", "import", key).ok();

    playground.upAgain();
    assertThat(volumeNames()).contains("newer");
    assertHoldsContent("demo");
  }

  /** The steps of docs/use/shared-file-systems.md. */
  @Test
  void aSharedFileSystemIsBackedUpAndRestoredFileByFile() throws Exception {
    Path files = folder.resolve("files");
    Path restored = folder.resolve("restored");
    Path archive = folder.resolve("files.tar");
    playground.json("fs", "create", "files", "--size", "16MiB", "--s3", url);
    playground.json("fs", "mount", "files", files.toString());
    script(
        """
        cd "$1"; mkdir -p a/empty; head -c 3000000 /dev/urandom >a/data; ln a/data hard; ln -s a/data soft
        chown 1000:2000 a/data; chmod 640 a/data; touch -d 2020-01-01 a/data
        """,
        files);
    Files.setAttribute(files.resolve("a/data"), "user:colour", new byte[] {7});

    script(
        "tar --create --file \"$2\" --xattrs --numeric-owner --directory \"$1\" .", files, archive);
    playground.json("fs", "create", "restored", "--size", "16MiB", "--s3", url);
    playground.json("fs", "mount", "restored", restored.toString());
    script(
        """
        tar --extract --file "$2" --xattrs --numeric-owner --directory "$1"
        tar --compare --file "$2" --numeric-owner --directory "$1"
        """,
        restored,
        archive);

    assertThat(restored.resolve("soft"))
        .isSymbolicLink()
        .hasSameBinaryContentAs(files.resolve("hard"));
    assertThat(restored.resolve("a/empty")).isEmptyDirectory();
    assertThat(Files.getAttribute(restored.resolve("hard"), "unix:nlink")).isEqualTo(2);
    assertThat(Files.getAttribute(restored.resolve("hard"), "unix:uid")).isEqualTo(1000);
    assertThat((byte[]) Files.getAttribute(restored.resolve("hard"), "user:colour"))
        .containsExactly(7);
    for (Path mount : List.of(files, restored)) {
      playground.json("fs", "unmount", mount.toString());
      playground.json("fs", "delete", mount.getFileName().toString());
    }
    Deadline.await(
        "the file systems are purged",
        () -> playground.json("fs", "list").get("file_systems").isEmpty());
  }

  private static void script(String lines, Path... paths) throws Exception {
    Shell.await(Shell.script(lines, paths)).ok();
  }

  private void write(int offset, int length) throws Exception {
    byte[] data = new byte[length];
    random.nextBytes(data);
    System.arraycopy(data, 0, content, offset, length);
    Path file = Files.write(folder.resolve("data"), data);
    Shell.run(
            "dd",
            "if=" + file,
            "of=" + playground.device(),
            "bs=1M",
            "seek=" + offset,
            "oflag=seek_bytes,direct",
            "conv=fsync")
        .ok();
  }

  @Test
  void aBackupInTheBucketIsABlockDeviceUntilSigterm() throws Exception {
    write(5 * MIB, 9 * MIB);
    playground.json("snapshot", "create", "demo@raw");
    run("backup", "create", "demo@raw", key).ok();
    List<String> objects = keys("");

    Shell.Running mount = launch("backup", "mount", "demo@raw", key);
    try {
      Deadline.await(
          "the device exists",
          () -> !mount.process().isAlive() || Files.readString(mount.out()).endsWith("\n"));
      String device = Files.readString(mount.out()).strip().replace("device ", "");
      assertThat(device).as(Files.readString(mount.err())).startsWith("/dev/loop");
      Shell.run("cmp", Files.write(folder.resolve("expected"), content).toString(), device).ok();
    } finally {
      mount.process().destroy();
    }

    Shell.await(mount).ok();
    assertThat(keys("")).isEqualTo(objects);
  }

  @Test
  void aRestoreCompletesWhileItsBackupIsPruned() throws Exception {
    backUpTwice();
    String direct = url;
    url = proxy.endpoint() + "/data/backups";
    proxy.plan("GET" + LATER_RANGES, FaultyS3.Fault.HOLD, ALWAYS);
    Shell.Running restore = launch("backup", "restore", "demo@old", "copy");
    Deadline.await(
        "the restore waits for S3", () -> proxy.spoiled() > 0 || !restore.process().isAlive());
    url = direct;

    assertThat(run(PRUNE).ok().err()).contains("being restored");

    proxy.heal();
    Shell.await(restore).ok();
    assertHoldsContent("copy");
    assertThat(run(PRUNE).ok().out()).contains("demo@old");
  }

  @Test
  void r14AnAbandonedRestoreOfAFileSystemLeavesNoVolumeAndNoObject() throws Exception {
    Path mount = folder.resolve("web");
    playground.json(
        "fs", "create", "web", "--size", "64MiB", "--s3", server.endpoint() + "/data/web");
    playground.json("fs", "mount", "web", mount.toString());
    script("head -c 9M /dev/urandom >$1/file; sync $1/file", mount);
    playground.json("fs", "unmount", mount.toString());
    playground.json("fs", "snapshot", "create", "web@a");
    run("fs", "backup", "create", "web@a").ok();
    kill(
        "PUT \\S+/copy/\\S+-\\p{XDigit}{16}",
        "fs",
        "backup",
        "restore",
        "web@a",
        "web2",
        "--data-s3=" + proxy.endpoint() + "/data/copy");
    url = server.endpoint() + "/data/copy";

    assertThat(json("backup", "abandon", "other").get("prefixes")).isEmpty();
    assertThat(json("backup", "abandon", "web2").get("prefixes")).hasSize(1);

    assertThat(keys("copy/")).isEmpty();
    Deadline.await(
        "the volumes are gone",
        () -> volumeNames().stream().noneMatch(name -> name.startsWith("restoring-")));
    playground.json("fs", "snapshot", "delete", "web@a");
    playground.json("fs", "delete", "web", "--retention", "0");
  }

  /** Makes demo@old and demo@new, which have the same content but share no objects. */
  void backUpTwice() throws Exception {
    write(16 * MIB, 2 * MIB);
    for (String snapshot : List.of("demo@old", "demo@new")) {
      playground.json("snapshot", "create", snapshot);
      run("backup", "create", snapshot, "--full", "--label=schedule=daily").ok();
    }
  }

  private void assertHoldsContent(String volume) throws Exception {
    String device =
        volume.equals("demo")
            ? playground.device()
            : playground.json("volume", "attach", volume).get("device").asText();
    Shell.run("cmp", Files.write(folder.resolve("expected"), content).toString(), device).ok();
  }

  private List<String> volumeNames() throws Exception {
    return playground.json("volume", "list").findValuesAsText("name");
  }

  private List<String> keys(String prefix) {
    return await(bucket.list(prefix, "", 1000));
  }

  /** Kills the command once one of these requests hangs. It reaches the server afterwards. */
  private void kill(String requests, String... arguments) throws Exception {
    proxy.plan(requests, FaultyS3.Fault.HOLD, ALWAYS);
    Shell.Running running = launch(arguments);
    Deadline.await(
        "the command waits for S3", () -> proxy.spoiled() > 0 || !running.process().isAlive());
    assertThat(running.process().isAlive()).as(Files.readString(running.err())).isTrue();
    Shell.end(running);
    proxy.heal();
  }

  void assertFails(int exit, String text, String... arguments) throws Exception {
    Result result = run(arguments);
    assertThat(result.exit()).as(result.err()).isEqualTo(exit);
    assertThat(result.err().lines().filter(line -> !line.endsWith("%)")))
        .singleElement()
        .asString()
        .contains(text, " — ");
  }

  private JsonNode json(String... arguments) throws Exception {
    return new ObjectMapper()
        .readTree(
            run(Stream.concat(Stream.of(arguments), Stream.of("-ojson")).toArray(String[]::new))
                .ok()
                .out());
  }

  Result run(String... arguments) throws Exception {
    return Shell.await(launch(arguments));
  }

  /** With the bucket, the playground, and no AWS_* variables but the test's. */
  private Shell.Running launch(String... arguments) throws IOException {
    return launch(Shell.ROOT, arguments);
  }

  private Shell.Running launch(Path build, String... arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of("env"));
    System.getenv().keySet().stream()
        .filter(name -> name.startsWith("AWS_"))
        .forEach(name -> command.add("--unset=" + name));
    variables.forEach((name, value) -> command.add(name + "=" + value));
    command.add(build.resolve("kurve").toString());
    command.addAll(List.of(arguments));
    command.addAll(List.of("--s3", url, "--dir", playground.directory().toString()));
    return Shell.start(command.toArray(String[]::new));
  }
}
