package io.kurve.blockdev.fuse;

import static io.kurve.fsclient.FileOperations.NEEDS_PAGES;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class OpenFlagsTest {
  private static final int O_WRONLY = 01;
  private static final int O_RDWR = 02;

  private static final int O_APPEND = 02000;

  @ParameterizedTest
  @ValueSource(strings = {"5.14.0-503.el9.x86_64", "6.1.0-28-amd64", "6.5-rc1"})
  void beforeLinux66EveryHandleUsesPages(String release) {
    OpenFlags flags = OpenFlags.ofKernel(release);

    assertThat(flags.effective(0)).isEqualTo(NEEDS_PAGES);
    assertThat(flags.effective(O_WRONLY | O_APPEND)).isEqualTo(O_WRONLY | O_APPEND | NEEDS_PAGES);
  }

  @ParameterizedTest
  @ValueSource(strings = {"6.6.0", "6.12.9+deb13-amd64", "7.0"})
  void laterKernelsKeepTheFlags(String release) {
    assertThat(OpenFlags.ofKernel(release).effective(O_RDWR | O_APPEND))
        .isEqualTo(O_RDWR | O_APPEND);
  }
}
