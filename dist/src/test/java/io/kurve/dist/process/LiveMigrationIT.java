package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Migratable disks on the devices of two hosts, with TLS. */
@Tag("long")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class LiveMigrationIT {
  /** As on old images: no block of the guest's file system is aligned to 4 KiB. */
  private static final int FIRST_SECTOR = 63;

  private static final int MIGRATIONS = 3;
  private static final int ROUNDS_ON_EACH_HOST = 20;

  private TestPlayground playground;

  @BeforeAll
  void start(@TempDir Path folder) throws Exception {
    playground =
        TestPlayground.up(
            folder, "--tls", "required", "--hosts", "2", "--size", "16MiB", "--disk-size", "2GiB");
  }

  @AfterAll
  void stop() throws Exception {
    playground.close();
  }

  @AfterEach
  void endGuestsOfAFailedTest() {
    ProcessHandle.current().children().forEach(ProcessHandle::destroyForcibly);
  }

  @Test
  void aGuestKeepsItsFilesThroughLiveMigrations(@TempDir Path folder) throws Exception {
    Path image = folder.resolve("image");
    playground.json("volume", "create", "golden", "--size", "64MiB", "--master-key", "default");
    String golden = attach("golden", 1);
    Shell.run("src/test/migration/make-image", golden, "" + FIRST_SECTOR, image.toString()).ok();
    playground.json("volume", "create", "machine", "--from", "golden", "--migratable");

    int host = 1;
    QemuGuest guest = QemuGuest.boot(image, attach("machine", host));
    guest.awaitRounds(ROUNDS_ON_EACH_HOST);
    for (int i = 0; i < MIGRATIONS; i++) {
      guest = guest.migrateTo(attach("machine", other(host)));
      playground.json("volume", "detach", "machine", "--host", "host-" + host);
      host = other(host);
      guest.awaitRounds(ROUNDS_ON_EACH_HOST);
    }
    guest.shutDown();

    String partition = attach("machine", other(host)) + "?offset=" + FIRST_SECTOR * 512;
    Shell.run("e2fsck", "-fn", partition).ok();
    Path files = Files.createDirectory(folder.resolve("files"));
    Shell.run("debugfs", "-R", "rdump data sums " + files, partition).ok();
    Shell.Result sums = Shell.await(Shell.script("cd \"$1\"; md5sum --check sums", files));
    assertThat(sums.ok().out().lines()).hasSize(8);
  }

  @ParameterizedTest
  @CsvSource({"plain, ''", "encrypted, --master-key=default"})
  void twoHostsThatWriteAlternateSectorsLoseNone(String name, String option) throws Exception {
    playground.json(("volume create " + name + " --size 16MiB --migratable " + option).split(" "));
    String first = attach(name, 1);
    String second = attach(name, 2);
    double conflicts = conflicts();

    alternateSectors(first, second, "--do_verify=0");

    assertThat(conflicts()).as("writes that met the other host's").isGreaterThan(conflicts);
    alternateSectors(second, first, "--verify_only=1");
  }

  /** Runs fio on the even sectors of one device, and at once on the odd sectors of the other. */
  static void alternateSectors(String even, String odd, String mode) throws Exception {
    String fio =
        """
        fio --rw=write:512 --bs=512 --size=1m --io_size=512k --ioengine=libaio --direct=1 --iodepth=4 \
        --verify=crc32c --verify_fatal=1 --verify_state_save=0 %s \
        --name=even --filename=%s --name=odd --filename=%s --offset=512\
        """
            .formatted(mode, even, odd);
    Shell.run(fio.split(" ")).ok();
  }

  private double conflicts() throws Exception {
    return playground.metric("host-1", "kurve_client_retries_total", "mismatch")
        + playground.metric("host-2", "kurve_client_retries_total", "mismatch");
  }

  private String attach(String volume, int host) throws Exception {
    return playground
        .json("volume", "attach", volume, "--host", "host-" + host)
        .get("device")
        .asText();
  }

  private static int other(int host) {
    return 3 - host;
  }
}
