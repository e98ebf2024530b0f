package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A volume host under Debian's Linux 6.1 in QEMU. The cases are in {@code src/test/guest}. */
@Tag("long")
final class OldKernelIT {
  @TempDir Path folder = Path.of("");

  @Test
  @Timeout(value = 35, unit = TimeUnit.MINUTES)
  @SuppressWarnings("SystemOut") // the durations, for whoever reads the run
  void devicesAndMountsSurviveKillsAndAMemoryLimit() throws Exception {
    Shell.Running guest = Shell.start("src/test/guest/run", folder.toString());

    String console = Shell.await(guest, Duration.ofMinutes(30)).ok().out();

    System.out.println(console);
    assertThat(console)
        .contains("find_all_data_intact")
        .doesNotContain("I/O error", "EXT4-fs error");
  }
}
