package io.kurve.blockdev.block;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.blockdev.fuse.FuseMounts;
import io.kurve.testkit.disk.LoopDeviceLock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Fifty busy devices on this machine's kernel. */
@Timeout(600)
@Tag("slow")
@ExtendWith(LoopDeviceLock.class)
class ManyVolumesTest {
  private static final int VOLUMES = 50;
  private static final int STALLED = 10;
  private static final int MIB = 1 << 20;

  @TempDir Path directory = Path.of("/");

  @Test
  @Tag("long")
  void stalledVolumesNeitherStopTheOthersNorExceedTheBound() throws Exception {
    try (HostFixture fixture = new HostFixture(directory)) {
      List<MemoryVolume> volumes = new ArrayList<>();
      List<String> devices = new ArrayList<>();
      for (int n = 1; n <= VOLUMES; n++) {
        volumes.add(fixture.offer(new MemoryVolume("v" + n, n, 8 * MIB, 4096)));
        devices.add(fixture.attach("v" + n).device());
      }
      long bufferBytes = MIB + 4096;
      long bound = (2L * VOLUMES + FuseMounts.SURPLUS_BUFFERS) * bufferBytes;

      volumes.subList(0, STALLED).forEach(MemoryVolume::stall);
      Process stalled = fio("stalled", devices.subList(0, STALLED), "--iodepth=8", "--numjobs=8");
      try {
        HostFixture.awaitTrue(
            "the surplus in use",
            () -> fixture.mounts.buffers().bytes() > bound - VOLUMES * bufferBytes);
        long begin = System.nanoTime();
        Process busy =
            fio(
                "busy",
                devices.subList(STALLED, VOLUMES),
                "--iodepth=16",
                "--bssplit=4k/25:16k/25:20k/25:1m/25",
                "--verify=crc32c",
                "--verify_state_save=0");
        assertThat(busy.waitFor()).as(Files.readString(directory.resolve("busy"))).isZero();
        System.out.printf(
            "%d volumes beside %d stalled ones: %d ms, %d MiB of large buffers%n",
            VOLUMES - STALLED,
            STALLED,
            (System.nanoTime() - begin) / 1_000_000,
            fixture.mounts.buffers().bytes() / MIB);
        assertThat(fixture.mounts.buffers().bytes()).isLessThanOrEqualTo(bound);
        assertThat(HostFixture.await(fixture.host.list())).hasSize(VOLUMES);
        assertThat(stalled.isAlive()).isTrue();
      } finally {
        volumes.forEach(MemoryVolume::resume);
      }
      assertThat(stalled.waitFor()).as(Files.readString(directory.resolve("stalled"))).isZero();
      assertThat(fixture.mounts.buffers().bytes()).isLessThanOrEqualTo(bound);
    }
  }

  /** Writes each device once. */
  private Process fio(String name, List<String> devices, String... options) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of("fio", "--thread", "--rw=write", "--bs=1m", "--ioengine=libaio", "--direct=1"));
    command.addAll(List.of(options));
    devices.forEach(device -> command.addAll(List.of("--name=" + name, "--filename=" + device)));
    return new ProcessBuilder(command)
        .redirectErrorStream(true)
        .redirectOutput(directory.resolve(name).toFile())
        .start();
  }
}
