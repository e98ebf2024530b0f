package io.kurve.dist.process;

import static io.kurve.core.failure.Stages.await;
import static io.kurve.dist.process.FaultyS3.SLICE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.object.Bucket;
import io.kurve.core.security.MasterKeyFolder;
import io.kurve.core.security.MasterKeyName;
import io.kurve.dist.process.FaultyS3.Fault;
import io.kurve.objectstore.S3ObjectStore;
import io.kurve.testkit.object.S3TestServer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The life of encrypted file systems, on a volume and in S3, and beyond their cluster's end. */
@Tag("long")
final class EncryptedFileSystemIT {
  private static final String SECRET = "secret-4f1d9c0b7a";
  private static final String PUBLIC = "public-83be02d6c5";
  private static final String SLICE_KEY = ".*/\\p{XDigit}{16}-\\p{XDigit}{16}";
  private static final MasterKeyName DEFAULT = new MasterKeyName("default");

  /** Inline, and of several blocks. The files' names have the marker too. */
  private static final List<Integer> REPEATS = List.of(10, 300_000);

  @TempDir private Path folder;
  private Path mount;
  private S3TestServer server;
  private FaultyS3 proxy;
  private S3ObjectStore bucket;
  private String url;

  @BeforeEach
  void startS3() throws Exception {
    mount = folder.resolve("files");
    server = S3TestServer.start(folder);
    url = server.createBucket("data");
    proxy = new FaultyS3(server.address(), folder.resolve("ca.pem"));
    bucket = new S3ObjectStore(Bucket.parse(url), S3TestServer.KEYS);
  }

  @Test
  void filesStaySecretAndSurviveTheirCluster() throws Exception {
    try (S3TestServer _ = server;
        FaultyS3 _ = proxy;
        S3ObjectStore _ = bucket;
        TestPlayground first = up("first")) {
      survivesItsHostAndSalvagesLostWrites(first);
      clonesRollsBackAndBacksUp(first, "web", "--s3", url);
      clonesRollsBackAndBacksUp(first, "local");
      leavesNoPlaintext(first);
      byte[] masterKey = rotates(first);
      // Closing the playground would also end the S3 server.
      first.kurve("playground", "destroy", "--yes").ok();

      try (TestPlayground second = up("second")) {
        importsWithOnlyTheNewMasterKey(second, masterKey);
        restores(second, "web");
        restores(second, "local");
        refusesAnAlteredObject(second);
        assertThat(objectsWith(SECRET)).isEmpty();
        assertThat(filesWith(second, SECRET)).isEmpty();
      }
    }
  }

  private TestPlayground up(String name) throws Exception {
    Map<String, String> variables = new HashMap<>(S3TestServer.KEYS);
    variables.put("AWS_CA_BUNDLE", folder.resolve("ca.pem").toString());
    return TestPlayground.upWithVariables(
        Files.createDirectories(folder.resolve(name)),
        variables,
        "--tls",
        "required",
        "--size",
        "64MiB",
        "--disk-size",
        "2GiB");
  }

  private void survivesItsHostAndSalvagesLostWrites(TestPlayground playground) throws Exception {
    playground.json(
        "fs",
        "create",
        "back",
        "--size",
        "64MiB",
        "--s3",
        proxy.endpoint() + "/data/back",
        "--cache-mode",
        "back",
        "--master-key",
        "default");
    playground.json("fs", "mount", "back", mount.toString());
    proxy.plan("PUT" + SLICE, Fault.HOLD, Integer.MAX_VALUE);
    String content = SECRET.repeat(10_000);
    Path file = Files.writeString(mount.resolve(SECRET), content);

    playground.kill9("host-1");

    assertThat(file).hasContent(content);
    assertThat(filesWith(playground, SECRET)).isEmpty();
    playground.awaitCommands("host-1");
    playground.json("fs", "unmount", mount.toString(), "--force");
    proxy.heal();
    playground.json("fs", "delete", "back", "--retention", "0", "--force");
    Path lost = playground.lostFiles("host-1").getFirst().getParent();
    JsonNode salvaged =
        playground.json(
            "fs", "salvage", String.valueOf(lost), "--to", folder.resolve("salvaged").toString());
    try (Stream<Path> files = Files.list(Path.of(salvaged.at("/files/0/folder").asText()))) {
      StringBuilder slices = new StringBuilder();
      for (Path slice : files.filter(one -> !one.endsWith("extents.txt")).sorted().toList()) {
        slices.append(Files.readString(slice));
      }
      assertThat(slices).hasToString(content);
    }
  }

  private void clonesRollsBackAndBacksUp(TestPlayground playground, String name, String... data)
      throws Exception {
    JsonNode created =
        playground.json(
            Stream.concat(
                    Stream.of("fs", "create", name, "--size", "64MiB", "--master-key", "default"),
                    Stream.of(data))
                .toArray(String[]::new));
    assertThat(created.get("master_key").asText()).isEqualTo("default");
    playground.json("fs", "mount", name, mount.toString());
    write(SECRET);
    playground.json("fs", "snapshot", "create", name + "@a");
    Files.writeString(mount.resolve("later"), SECRET);
    playground.json("fs", "unmount", mount.toString());

    assertThatThrownBy(() -> playground.json("fs", "backup", "create", name + "@a", "--s3", url))
        .hasMessageContaining("--encryption-key-file");
    playground.json("fs", "backup", "create", name + "@a", "--s3", url, backupKey());
    playground.json("fs", "create", name + "-clone", "--from", name + "@a");
    playground.json("fs", "flatten", name + "-clone");
    assertHasFiles(playground, name + "-clone");
    playground.json("fs", "delete", name + "-clone", "--retention", "0");
    playground.json("fs", "rollback", name + "@a");
    assertHasFiles(playground, name);
  }

  private void leavesNoPlaintext(TestPlayground playground) throws Exception {
    playground.json("fs", "create", "plain", "--size", "64MiB", "--s3", url + "/plain");
    playground.json("fs", "mount", "plain", mount.toString());
    write(PUBLIC);
    playground.json("fs", "unmount", mount.toString());

    assertThat(filesWith(playground, PUBLIC))
        .anyMatch(file -> file.contains("/cache/"))
        .anyMatch(file -> file.contains("chunkserver"));
    assertThat(objectsWith(PUBLIC)).isNotEmpty();
    assertThat(filesWith(playground, SECRET)).isEmpty();
    assertThat(objectsWith(SECRET)).isEmpty();
  }

  /** Returns the file of the new version. */
  private byte[] rotates(TestPlayground playground) throws Exception {
    MasterKeyFolder keys = masterKeys(playground);
    byte[] rotated = Files.readAllBytes(keys.file(DEFAULT, keys.rotate(DEFAULT)));
    Deadline.await(
        "only the new version is in use",
        () ->
            playground.json("master-key", "list").findValuesAsText("version").equals(List.of("2")));
    playground.json("fs", "recovery-point", "create", "web");
    return rotated;
  }

  private void importsWithOnlyTheNewMasterKey(TestPlayground playground, byte[] masterKey)
      throws Exception {
    assertThatThrownBy(() -> playground.json("fs", "import", "web", "--s3", url))
        .hasMessageContainingAll("KEY_UNAVAILABLE", "old.2, and replace no key");
    assertThat(playground.json("fs", "list").get("file_systems")).isEmpty();
    Path copy = Files.write(masterKeys(playground).file(new MasterKeyName("old"), 2), masterKey);

    assertThat(playground.json("fs", "import", "web", "--s3", url).get("master_key").asText())
        .isEqualTo("default");

    Files.delete(copy);
    assertHasFiles(playground, "web");
  }

  private void restores(TestPlayground playground, String name) throws Exception {
    List<String> command =
        List.of("fs", "backup", "restore", name + "@a", name + "-copy", "--s3", url, backupKey());
    assertThatThrownBy(() -> playground.json(command.toArray(String[]::new)))
        .hasMessageContaining("add --master-key");

    playground.json(
        Stream.concat(command.stream(), Stream.of("--master-key", "default"))
            .toArray(String[]::new));

    assertHasFiles(playground, name + "-copy");
  }

  private void refusesAnAlteredObject(TestPlayground playground) throws Exception {
    playground.json(
        "fs",
        "create",
        "altered",
        "--size",
        "64MiB",
        "--s3",
        url + "/altered",
        "--master-key",
        "default");
    playground.json("fs", "mount", "altered", mount.toString());
    Files.writeString(mount.resolve("file"), SECRET.repeat(10_000));
    playground.json("fs", "unmount", mount.toString());
    for (String key : keys("altered/" + SLICE_KEY)) {
      ByteBuffer stored = object(key);
      ByteBuffer altered = ByteBuffer.allocate(stored.remaining()).put(stored).flip();
      await(bucket.put(key, altered.put(100, (byte) ~altered.get(100))));
    }
    Shell.run(
            "find", playground.cache("host-1").resolve("read").toString(), "-type", "f", "-delete")
        .ok();
    playground.json("fs", "mount", "altered", mount.toString());

    assertThatThrownBy(() -> Files.readAllBytes(mount.resolve("file")))
        .hasMessageContaining("Input/output error");
    assertThatThrownBy(() -> playground.json("fs", "check", "altered", "--data"))
        .hasMessageContaining("is damaged");
    playground.json("fs", "unmount", mount.toString());
  }

  private static MasterKeyFolder masterKeys(TestPlayground playground) {
    return new MasterKeyFolder(playground.directory().resolve("master-keys"));
  }

  private String backupKey() throws IOException {
    return "--encryption-key-file="
        + Files.writeString(folder.resolve("key"), "0123456789abcdef0123456789abcdef");
  }

  private void write(String marker) throws IOException {
    for (int repeats : REPEATS) {
      Files.writeString(mount.resolve(marker + repeats), marker.repeat(repeats));
    }
  }

  private void assertHasFiles(TestPlayground playground, String name) throws Exception {
    playground.json("fs", "mount", name, mount.toString());
    playground.json("fs", "warmup", mount.toString());
    try (Stream<Path> files = Files.list(mount)) {
      assertThat(files).hasSameSizeAs(REPEATS);
    }
    for (int repeats : REPEATS) {
      assertThat(Files.readString(mount.resolve(SECRET + repeats)).equals(SECRET.repeat(repeats)))
          .as("the content of %s", name)
          .isTrue();
    }
    playground.json("fs", "unmount", mount.toString());
    playground.json("fs", "check", name, "--data");
  }

  /** Searches disks, metadata, caches and logs, but no mounted device. */
  private static List<String> filesWith(TestPlayground playground, String marker) throws Exception {
    return Shell.run(
            "find",
            playground.directory().toString(),
            "-xdev",
            "-type",
            "f",
            "-exec",
            "grep",
            "-slF",
            marker,
            "{}",
            "+")
        .out()
        .lines()
        .toList();
  }

  private List<String> objectsWith(String marker) {
    return keys(".*").stream()
        .filter(key -> StandardCharsets.ISO_8859_1.decode(object(key)).toString().contains(marker))
        .toList();
  }

  /** Empty if the object has been collected meanwhile. */
  private ByteBuffer object(String key) {
    return await(
        bucket
            .get(key, 0, 8 << 20)
            .exceptionallyCompose(failure ->
                Stages.cause(failure) instanceof KurveException known
                        && known.code() == ErrorCode.NOT_FOUND
                    ? CompletableFuture.completedStage(ByteBuffer.allocate(0))
                    : CompletableFuture.failedStage(failure)));
  }

  private List<String> keys(String pattern) {
    return await(bucket.list("", "", 1000)).stream().filter(key -> key.matches(pattern)).toList();
  }
}
