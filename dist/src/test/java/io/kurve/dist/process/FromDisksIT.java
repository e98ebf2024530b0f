package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.ExitCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.VolumeAdmin;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real servers recover their metadata from the disks. */
@Tag("long")
final class FromDisksIT {
  private static final int MIB = 1 << 20;

  @TempDir Path folder = Path.of("/");

  @Test
  void twoOfThreeDisksAndTheMasterKeyBringEverythingBack() throws Exception {
    try (TestPlayground playground =
        TestPlayground.up(
            folder,
            "--tls",
            "required",
            "--size",
            "16MiB",
            "--disk-size",
            "2GiB",
            "--zones",
            "3")) {
      Path mount = playground.directory().resolve("shared");
      playground.json("volume", "create", "db", "--size", "16MiB", "--master-key", "default");
      playground.json("volume", "attach", "db");
      DeviceImage before = written("db");
      playground.json("snapshot", "create", "db@before");
      playground.json("fs", "create", "shared", "--size", "32MiB", "--master-key", "default");
      playground.json("fs", "mount", "shared", mount.toString());
      awaitCurrentCopies(playground);
      DeviceImage after = written("db");
      DeviceImage demo = written("demo");
      Files.writeString(mount.resolve("file"), "content");
      playground.kurve("playground", "down").ok();

      Path aside = Files.move(playground.directory(), folder.resolve("aside"));
      bringBack(aside, playground, "master-keys");
      bringBack(aside, playground, "chunkserver-1/disk");
      playground.assertRefused(
          ExitCode.of(ErrorCode.ALREADY_EXISTS).number(), "--from-disks", "playground", "up");
      playground.assertRefused(
          ExitCode.of(ErrorCode.REFUSED).number(),
          "no majority",
          "playground",
          "up",
          "--from-disks");
      bringBack(aside, playground, "chunkserver-2/disk");
      playground.upAgain("--from-disks");

      demo.assertIsOn(Path.of("/dev/kurve/demo"));
      playground.json("volume", "attach", "db");
      after.assertIsOn(Path.of("/dev/kurve/db"));
      playground.json("volume", "create", "earlier", "--from", "db@before");
      playground.json("volume", "attach", "earlier");
      before.assertIsOn(Path.of("/dev/kurve/earlier"));
      assertThat(mount.resolve("file")).hasContent("content");
      playground.json("fs", "check", "shared");
      playground.awaitHealth("ok");
      awaitCurrentCopies(playground);
    }
  }

  @Test
  void aPlaygroundAcceptsTheLossOfAMajorityAndOfAWholePool() throws Exception {
    try (TestPlayground playground =
        TestPlayground.up(folder, "--size", "16MiB", "--disk-size", "1GiB", "--pools", "scratch")) {
      playground.json("volume", "create", "lost", "--size", "16MiB", "--pool", "scratch");
      DeviceImage demo = written("demo");
      awaitCurrentCopies(playground);
      playground.kurve("playground", "down").ok();
      Path aside = Files.move(playground.directory(), folder.resolve("aside"));
      bringBack(aside, playground, "chunkserver-1/disk");

      playground.upAgain("--from-disks", "--accept-loss");

      demo.assertIsOn(Path.of("/dev/kurve/demo"));
      assertThat(playground.kurve("cluster", "status").out()).contains("VOLUMES_DAMAGED", "lost");
    }
  }

  @Test
  void aNewEtcdIsFilledWhileTheChunkserversRun() throws Exception {
    try (TestPlayground playground =
        TestPlayground.up(
            folder, "--etcd", "--mds", "2", "--size", "16MiB", "--disk-size", "1GiB")) {
      Path mount = folder.resolve("files");
      playground.json("fs", "create", "files", "--size", "32MiB");
      playground.json("fs", "mount", "files", mount.toString());
      awaitCurrentCopies(playground);
      Files.writeString(mount.resolve("file"), "content");
      playground.json("fs", "unmount", mount.toString());
      DeviceImage demo = written("demo");
      playground.json("volume", "detach", "demo");
      String store = playground.process("etcd-1").get("store").asText();
      TestPlayground.kill9(
          List.of(
              playground.handle("mds-1"), playground.handle("mds-2"), playground.handle("etcd-1")));
      Shell.run("rm", "-r", store).ok();

      playground.upAgain("--from-disks");

      playground.json("volume", "attach", "demo");
      demo.assertIsOn(Path.of("/dev/kurve/demo"));
      playground.json("fs", "mount", "files", mount.toString());
      assertThat(mount.resolve("file")).hasContent("content");
      playground.awaitHealth("ok");
    }
  }

  @Test
  void rule67TheIntactPoolIsServedAfterTheLossOfTheMetadataAndOfAnotherPoolsOnlyDisk()
      throws Exception {
    try (StandaloneCluster cluster = new StandaloneCluster(folder)) {
      cluster.startMds("--bootstrap", "--copysets", "4", "--retention", "0");
      Stages.await(cluster.mds().pools().createPool("scratch", 1, FailureDomain.SERVER));
      for (String disk : List.of("a", "b", "c")) {
        cluster.addDisk(disk, Pool.DEFAULT);
      }
      cluster.addDisk("small", "scratch");
      Deadline.await("two pools", () -> cluster.hasDisks(4) && cluster.reasons().isEmpty());
      cluster.createAndWrite("intact", Pool.DEFAULT, "kept");
      cluster.createAndWrite("damaged", "scratch", "gone");
      Deadline.await("current copies", cluster::hasCurrentCopies);
      cluster.kill("small");
      cluster.loseMetadata();

      cluster.startMds("--from-disks");
      Deadline.await("a remedy", () -> cluster.reasons().toString().contains("--lost cs-"));
      String remedy = cluster.reasons().getFirst().cure();
      String lost = remedy.substring(remedy.lastIndexOf(' ') + 1);
      cluster.startMds("--from-disks", "--lost", lost, "--accept-loss");

      Deadline.await(
          "the end of the recovery",
          () -> cluster.reasons().stream().anyMatch(one -> one.code().equals("VOLUMES_DAMAGED")));
      assertThat(cluster.read("intact", 4)).isEqualTo("kept");
      assertThatThrownBy(() -> cluster.read("damaged", 4))
          .isInstanceOfSatisfying(
              KurveException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.DATA_LOST));
      VolumeAdmin volumes = cluster.mds().volumes();
      Stages.await(
          volumes.delete(Stages.await(volumes.info("damaged")).volume().id(), Optional.empty()));
      Deadline.await("the purge", () -> Stages.await(volumes.list()).size() == 1);
      Stages.await(cluster.mds().pools().removePool("scratch"));
      Deadline.await("a healthy cluster", () -> cluster.reasons().isEmpty());
    }
  }

  private static DeviceImage written(String volume) throws Exception {
    DeviceImage image = new DeviceImage(16 * MIB);
    image.write(Path.of("/dev/kurve", volume), 0, MIB);
    return image;
  }

  private static void bringBack(Path aside, TestPlayground playground, String name)
      throws IOException {
    Path target = playground.directory().resolve(name);
    Files.createDirectories(target.getParent());
    Files.move(aside.resolve(name), target);
  }

  static void awaitCurrentCopies(TestPlayground playground) throws Exception {
    Deadline.await(
        "current copies of the metadata",
        () -> playground.json("cluster", "status").at("/metadata_copies/current").asBoolean());
  }
}
