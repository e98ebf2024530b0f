package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.dist.process.Shell.Result;
import io.kurve.testkit.object.S3TestServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The life of an encrypted volume, on real servers and devices. */
@Tag("long")
final class EncryptedVolumeIT {
  private static final int MIB = 1 << 20;
  private static final int REFUSED = 8;
  private static final String MASTER_KEY = "master-keys/default.1";

  @TempDir Path folder = Path.of("/");

  @Test
  void anEncryptedVolumeBehavesLikeAPlainOne() throws Exception {
    try (S3TestServer s3 = S3TestServer.start(folder);
        TestPlayground playground =
            TestPlayground.up(
                folder, "--tls", "required", "--size", "16MiB", "--disk-size", "3GiB");
        TestVolumes volumes = new TestVolumes(playground)) {
      Path device = volumes.create("secret", "--size", "32MiB", "--master-key", "default");
      Shell.run(Fio.verify(device.toString(), "2m", "--bsrange=512-64k")).ok();
      Shell.run("blkdiscard", "-f", device.toString()).ok();
      DeviceImage image = new DeviceImage(32 * MIB);
      image.write(device, 15 * MIB, 2 * MIB);
      image.assertIsOn(device);

      playground.json("snapshot", "create", "secret@a");
      DeviceImage atSnapshot = image.copy();
      playground.json("volume", "resize", "secret", "--size", "48MiB");
      image = image.grownTo(48 * MIB);
      image.write(device, 31 * MIB, 2 * MIB);
      DeviceImage cloned = atSnapshot.copy();
      Path clone = volumes.create("clone", "--from", "secret@a");
      cloned.write(clone, 16 * MIB, 8192);
      cloned.assertIsOn(clone);

      killTheHostWithoutTheMasterKey(playground, image, device);
      attachTheCloneWithBadKeys(playground);
      cloned.assertIsOn(clone);

      playground.json("snapshot", "create", "secret@b");
      backUpAndRestore(playground, s3.createBucket("data") + "/backups");
      image.assertIsOn(Path.of("/dev/kurve/restored"));

      playground.json("volume", "detach", "secret");
      playground.json("snapshot", "rollback", "secret@a");
      playground.json("volume", "attach", "secret");
      atSnapshot.assertIsOn(device);
    }
  }

  private void killTheHostWithoutTheMasterKey(
      TestPlayground playground, DeviceImage image, Path device) throws Exception {
    Path masterKey = playground.directory().resolve(MASTER_KEY);
    Path aside = Files.move(masterKey, folder.resolve("aside"));

    playground.kill9("host-1");
    image.write(device, 0, MIB);
    image.assertIsOn(device);

    Files.move(aside, masterKey);
    playground.awaitCommands("host-1");
  }

  private static void attachTheCloneWithBadKeys(TestPlayground playground) throws Exception {
    Path masterKey = playground.directory().resolve(MASTER_KEY);
    String secret = Files.readString(masterKey);
    playground.json("volume", "detach", "clone");

    Files.delete(masterKey);
    playground.assertRefused(REFUSED, "default", "volume", "attach", "clone");
    Files.writeString(masterKey, "1".repeat(64));
    playground.assertRefused(REFUSED, "default", "volume", "attach", "clone");
    assertThat(Path.of("/dev/kurve/clone")).doesNotExist();

    Files.writeString(masterKey, secret);
    playground.json("volume", "attach", "clone");
  }

  private void backUpAndRestore(TestPlayground playground, String url) throws Exception {
    String key =
        "--encryption-key-file=" + Files.writeString(folder.resolve("key"), "0123456789abcdef");

    assertThat(backup(playground, url, "create", "secret@a").exit()).isEqualTo(REFUSED);
    backup(playground, url, "create", "secret@a", key).ok();
    assertThat(backup(playground, url, "create", "secret@b", key).ok().out())
        .contains("incremental");

    assertThat(backup(playground, url, "restore", "secret@b", "restored", key).err())
        .contains("--allow-plaintext");
    backup(playground, url, "restore", "secret@b", "restored", key, "--master-key=default").ok();
    assertThat(playground.json("volume", "info", "restored").get("master_key").asText())
        .isEqualTo("default");
    playground.json("volume", "attach", "restored");
  }

  private static Result backup(TestPlayground playground, String url, String... arguments)
      throws Exception {
    List<String> command = new ArrayList<>(List.of("backup"));
    command.addAll(List.of(arguments));
    command.addAll(List.of("--s3", url));
    return playground.kurveWith(S3TestServer.KEYS, command.toArray(String[]::new));
  }
}
