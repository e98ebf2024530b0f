package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.testkit.object.S3TestServer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** TLS, encryption and a real S3 server together, once each. The long tests have the details. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ExtendWith(SharedPlayground.class)
@Order(SharedPlayground.SECURED_ORDER)
final class EncryptionIT {
  private static final int MIB = 1 << 20;

  private TestPlayground playground;
  private S3TestServer s3;
  private String bucket;

  @BeforeAll
  void start(TestPlayground shared, @TempDir Path folder) throws Exception {
    playground = shared;
    s3 = S3TestServer.start(folder);
    bucket = s3.createBucket("data");
  }

  @AfterAll
  void stop() {
    s3.close();
  }

  @Test
  void anEncryptedVolumeIsBackedUpAndRestored(@TempDir Path folder) throws Exception {
    String key =
        "--encryption-key-file=" + Files.writeString(folder.resolve("key"), "0123456789abcdef");
    String url = bucket + "/backups";
    try (TestVolumes volumes = new TestVolumes(playground)) {
      DeviceImage image = new DeviceImage(16 * MIB);
      image.write(
          volumes.create("secret", "--size", "16MiB", "--master-key", "default"), MIB, 2 * MIB);
      playground.json("snapshot", "create", "secret@a");

      playground.kurve("backup", "create", "secret@a", "--s3", url, key).ok();
      playground
          .kurve("backup", "restore", "secret@a", "copy", "--s3", url, key, "--master-key=default")
          .ok();

      image.assertIsOn(Path.of(playground.json("volume", "attach", "copy").get("device").asText()));
      playground.json("volume", "detach", "copy");
      playground.json("volume", "delete", "copy");
    }
  }

  @Test
  void anEncryptedFileSystemInS3IsSharedByTwoHosts(@TempDir Path folder) throws Exception {
    Path one = folder.resolve("one");
    Path two = folder.resolve("two");
    playground.json(
        "fs",
        "create",
        "sealed",
        "--size",
        "16MiB",
        "--s3",
        bucket + "/files",
        "--master-key",
        "default");
    playground.json("fs", "mount", "sealed", one.toString());
    try {
      playground.json("fs", "mount", "sealed", two.toString(), "--host", "host-2");
      String content = "a marker ".repeat(200_000);

      Files.writeString(one.resolve("file"), content);

      assertThat(Files.readString(two.resolve("file")).equals(content)).isTrue();
      assertThat(playground.metric("host-2", "kurve_tls_mode", "required")).isOne();
    } finally {
      playground.json("fs", "unmount", one.toString());
      playground.json("fs", "unmount", two.toString());
    }
    playground.json("fs", "delete", "sealed", "--retention", "0", "--force");
    // The S3 server must outlive the purge.
    Deadline.await(
        "the file system is purged",
        () -> !playground.json("fs", "list").findValuesAsText("name").contains("sealed"));
  }
}
