package io.kurve.playground;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class DiskSpaceTest {
  @ParameterizedTest
  @CsvSource({"900000, 3, 8192", "25600, 3, 8192", "8192, 3, 2304", "8192, 9, 768", "1792, 3, 512"})
  void theDisksShrinkToTheFreeSpace(long freeMib, int disks, long diskMib) {
    DiskSpace space = new DiskSpace(Path.of("/data"), freeMib << 20);

    assertThat(space.fittingDiskBytes(disks, 8L << 30)).isEqualTo(diskMib << 20);
    space.require(disks, diskMib << 20);
  }

  @Test
  void tooLittleSpaceForTheSmallestDisksIsRefused() {
    DiskSpace space = new DiskSpace(Path.of("/data"), 100L << 20);

    assertThatThrownBy(() -> space.require(3, space.fittingDiskBytes(3, 8L << 30)))
        .isInstanceOfSatisfying(
            KurveException.class,
            refused -> {
              assertThat(refused.code()).isEqualTo(ErrorCode.NO_SPACE);
              assertThat(refused.text()).contains("3 disks of 512 MiB", "/data has 100 MiB free");
              assertThat(refused.cure()).doesNotContain("--disk-size");
            });
  }
}
