package io.kurve.dist.process;

import static io.kurve.core.failure.Stages.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.ExitCode;
import io.kurve.core.object.Bucket;
import io.kurve.objectstore.S3ObjectStore;
import io.kurve.testkit.object.S3TestServer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** File systems outlive their cluster in a bucket. */
@Tag("long")
final class FileSystemRecoveryIT {
  private final Random random = new Random(1);
  private final Map<String, byte[]> files = new TreeMap<>();

  @Test
  void f28ASecondClusterImportsAndRestoresWhatADestroyedOneHad(@TempDir Path folder)
      throws Exception {
    try (S3TestServer server = S3TestServer.start(folder)) {
      String data = server.createBucket("data");
      String backups = server.createBucket("backups");
      Path key = Files.writeString(folder.resolve("key"), "0123456789abcdef0123456789abcdef");
      String encrypted = "--encryption-key-file=" + key;
      Path mount = folder.resolve("files");
      try (TestPlayground first = up(folder.resolve("first"))) {
        first.json("fs", "create", "web", "--size", "64MiB", "--s3", data);
        first.json("fs", "mount", "web", mount.toString());
        write(mount, "large", 9_000_000);
        write(mount, "replaced", 100_000);
        first.json("fs", "recovery-point", "create", "web");
        for (String name : List.of("replaced", "small", "empty")) {
          write(mount, name, name.equals("empty") ? 0 : 300);
        }
        first.json("fs", "recovery-point", "create", "web");
        first.json("fs", "snapshot", "create", "web@a");
        first.json("fs", "backup", "create", "web@a", "--s3", backups, encrypted);
        Files.delete(mount.resolve("large"));
        first.json("fs", "unmount", mount.toString());

        first.json("fs", "create", "local", "--size", "64MiB");
        first.json("fs", "mount", "local", mount.toString());
        for (Map.Entry<String, byte[]> file : files.entrySet()) {
          Files.write(mount.resolve(file.getKey()), file.getValue());
        }
        first.json("fs", "unmount", mount.toString());
        first.json("fs", "snapshot", "create", "local@a");
        first.json("fs", "backup", "create", "local@a", "--s3", backups);
        // Closing the playground would also end the S3 server.
        first.kurve("playground", "destroy", "--yes").ok();

        try (TestPlayground second = up(folder.resolve("second"));
            S3ObjectStore bucket = new S3ObjectStore(Bucket.parse(data), S3TestServer.KEYS)) {
          assertThat(
                  second.json("fs", "recovery-point", "list", "--s3", data).get("recovery_points"))
              .hasSize(2);
          List<String> slices = keys(bucket, ".*/\\p{XDigit}{16}-\\p{XDigit}{16}");
          String oldPrefix = keys(bucket, ".*/owner").getFirst().replace("owner", "");
          second.json("fs", "import", "web", "--s3", data);
          second.json("fs", "snapshot", "create", "web@imported");
          assertThat(keys(bucket, ".*/keep/.*")).hasSize(1);
          assertThat(keys(bucket, ".*/\\p{XDigit}{16}-\\p{XDigit}{16}"))
              .containsAll(slices)
              .filteredOn(name -> !slices.contains(name))
              .hasSizeLessThanOrEqualTo(2);
          assertHasFiles(second, "web", mount);

          // The backup needs neither the cluster nor the file system's bucket.
          second.json(
              "fs",
              "backup",
              "restore",
              "web@a",
              "copy",
              "--s3",
              backups,
              encrypted,
              "--data-s3",
              backups + "/copy");
          assertHasFiles(second, "copy", mount);
          second.json("fs", "backup", "restore", "local@a", "local", "--s3", backups);
          assertHasFiles(second, "local", mount);
          assertThat(second.json("volume", "list").findValuesAsText("name")).containsOnly("demo");

          second.json("fs", "rollback", "web@imported");
          second.assertRefused(
              ExitCode.of(ErrorCode.IN_USE).number(),
              "web (retained), web (ready)",
              "fs",
              "prefixes",
              data + "/" + oldPrefix);
          second.json("fs", "flatten", "web");
          assertThat(keys(bucket, ".*/keep/.*")).isEmpty();
          assertThat(second.json("fs", "prefixes", oldPrefix).get("prefixes")).isEmpty();
          assertThat(second.json("fs", "prefixes").get("prefixes")).hasSize(3);
          keys(bucket, oldPrefix + ".*").forEach(object -> await(bucket.delete(object)));
          second.json("fs", "check", "web", "--data");
          second.json("fs", "rollback", "web@imported");
          // The mount has the objects in its cache, but the check reads the bucket.
          second.json("fs", "check", "web", "--data");
          assertHasFiles(second, "web", mount);
        }
      }
    }
  }

  @Test
  void f29AnImportHoldsUpTheRetirementAndThePurgeOfAnotherCluster(@TempDir Path folder)
      throws Exception {
    try (S3TestServer server = S3TestServer.start(folder);
        TestPlayground owner = up(folder.resolve("owner"))) {
      String data = server.createBucket("data");
      try (S3ObjectStore bucket = new S3ObjectStore(Bucket.parse(data), S3TestServer.KEYS)) {
        Path mount = folder.resolve("files");
        owner.json("fs", "create", "web", "--size", "64MiB", "--s3", data);
        owner.json("fs", "mount", "web", mount.toString());
        write(mount, "file", 200_000);
        String point = owner.json("fs", "recovery-point", "create", "web").get("name").asText();
        Files.delete(mount.resolve("file"));
        owner.json("fs", "unmount", mount.toString());
        List<String> slices = keys(bucket, ".*/\\p{XDigit}{16}-\\p{XDigit}{16}");
        // The mark of an import on a cluster that this one cannot know.
        String mark =
            keys(bucket, ".*/owner").getFirst().replaceFirst("owner$", "keep/")
                + "%s.%s.%s"
                    .formatted(point.replace("web@", ""), UUID.randomUUID(), UUID.randomUUID());
        await(bucket.put(mark, ByteBuffer.allocate(0)));

        owner.json("fs", "recovery-point", "delete", point);
        Deadline.await("the point is retired", () -> !keys(bucket, ".*\\.deleted").isEmpty());
        assertThat(owner.json("fs", "recovery-point", "list", "web").get("recovery_points"))
            .isEmpty();
        owner.json("fs", "delete", "web", "--retention", "0");
        Deadline.await(
            "the status names the mark",
            () -> owner.json("cluster", "status").get("reasons").toString().contains(mark));
        assertThat(keys(bucket, ".*")).containsAll(slices).hasSizeGreaterThan(2);

        await(bucket.delete(mark));
        Deadline.await("the prefix is empty", () -> keys(bucket, ".*").isEmpty());
      }
    }
  }

  @Test
  void aRestoreWaitsOutABucketThatIsBusyAtItsEnd(@TempDir Path folder) throws Exception {
    Path authority = folder.resolve("ca.pem");
    Map<String, String> variables = new HashMap<>(S3TestServer.KEYS);
    variables.put("AWS_CA_BUNDLE", authority.toString());
    try (S3TestServer server = S3TestServer.start(folder);
        FaultyS3 proxy = new FaultyS3(server.address(), authority);
        TestPlayground playground = up(folder.resolve("cluster"), variables)) {
      String data = server.createBucket("data");
      Path mount = folder.resolve("files");
      playground.json("fs", "create", "web", "--size", "64MiB", "--s3", proxy.endpoint() + "/data");
      playground.json("fs", "mount", "web", mount.toString());
      write(mount, "file", 200_000);
      playground.json("fs", "unmount", mount.toString());
      playground.json("fs", "snapshot", "create", "web@a");
      playground.kurveWith(variables, "fs", "backup", "create", "web@a", "--s3", data).ok();
      proxy.plan("PUT \\S+/probe ", FaultyS3.Fault.BUSY, 15);

      playground
          .kurveWith(variables, "fs", "backup", "restore", "web@a", "copy", "--s3", data)
          .ok();

      assertThat(playground.log("metaserver-1")).containsPattern("file system copy: .*503");
      assertHasFiles(playground, "copy", mount);
    }
  }

  private static TestPlayground up(Path folder) throws Exception {
    return up(folder, S3TestServer.KEYS);
  }

  private static TestPlayground up(Path folder, Map<String, String> variables) throws Exception {
    return TestPlayground.upWithVariables(
        Files.createDirectories(folder), variables, "--size", "64MiB", "--disk-size", "2GiB");
  }

  private void write(Path mount, String name, int length) throws IOException {
    byte[] content = new byte[length];
    random.nextBytes(content);
    Files.write(mount.resolve(name), content);
    files.put(name, content);
  }

  private void assertHasFiles(TestPlayground playground, String name, Path mount) throws Exception {
    playground.json("fs", "mount", name, mount.toString());
    try (Stream<Path> listed = Files.list(mount)) {
      assertThat(listed.map(file -> file.getFileName().toString()))
          .containsExactlyInAnyOrderElementsOf(files.keySet());
    }
    files.forEach((file, content) -> assertThat(mount.resolve(file)).hasBinaryContent(content));
    Files.writeString(mount.resolve("new"), "written after the recovery");
    playground.json("fs", "unmount", mount.toString());
    playground.json("fs", "check", name);
  }

  private static List<String> keys(S3ObjectStore bucket, String pattern) {
    return await(bucket.list("", "", 1000)).stream().filter(key -> key.matches(pattern)).toList();
  }
}
