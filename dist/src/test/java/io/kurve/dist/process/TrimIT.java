package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A volume of two segments, with ext4 in the first one, gives back what is trimmed. */
@Tag("long")
final class TrimIT {
  private static final int MIB = 1 << 20;
  private static final long GIB = 1 << 30;
  private static final int FILES = 300;
  private static final int KEEP_EVERY = 10;

  @Test
  void trimmedFilesAreReportedAndAnEmptySegmentReturnsToThePool(@TempDir Path folder)
      throws Exception {
    try (TestPlayground playground =
        TestPlayground.up(folder, "--size", "2GiB", "--disk-size", "3GiB")) {
      Shell.run("mkfs.ext4", "-q", "-E", "lazy_itable_init=0", playground.device(), "1G").ok();
      trimDeletedFiles(playground);
      discardSecondSegmentInSmallSteps(playground);
      assertThat(demo(playground, "mapped_bytes")).isEqualTo(2 * GIB);

      playground.kurve("volume", "detach", "demo").ok();
      Deadline.await(
          "the empty segment is unmapped", () -> demo(playground, "mapped_bytes") == GIB);

      playground.kurve("volume", "attach", "demo").ok();
      Shell.run("cmp", "-n", "32M", "-i", "0:1G", "/dev/zero", playground.device()).ok();
      discardSecondSegmentInSmallSteps(playground);
      Path mounted = playground.mount();
      for (int i = 0; i < FILES; i += KEEP_EVERY) {
        assertThat(mounted.resolve("file-" + i)).hasBinaryContent(content(i));
      }
      playground.unmount();
    }
  }

  private static void trimDeletedFiles(TestPlayground playground) throws Exception {
    Path mounted = playground.mount();
    for (int i = 0; i < FILES; i++) {
      Files.write(mounted.resolve("file-" + i), content(i));
    }
    Shell.run("sync", "-f", mounted.toString()).ok();
    long full = demo(playground, "used_bytes");
    assertThat(full).isGreaterThanOrEqualTo((long) FILES * MIB);
    for (int i = 0; i < FILES; i++) {
      if (i % KEEP_EVERY != 0) {
        Files.delete(mounted.resolve("file-" + i));
      }
    }
    Shell.run("sync", "-f", mounted.toString()).ok();

    Shell.run("fstrim", mounted.toString()).ok();

    long trimmed = demo(playground, "used_bytes");
    System.out.printf(
        "used: %d MiB before the trim, %d MiB after; allocated: %d MiB%n",
        full / MIB, trimmed / MIB, demo(playground, "allocated_bytes") / MIB);
    // A file that is kept may share a piece of 256 KiB with a deleted file at each end.
    assertThat(full - trimmed).isBetween(255L * MIB, full - 30L * MIB);
    playground.unmount();
  }

  private static void discardSecondSegmentInSmallSteps(TestPlayground playground) throws Exception {
    String device = playground.device();
    long before = demo(playground, "allocated_bytes");
    Shell.run(
            "dd",
            "if=/dev/urandom",
            "of=" + device,
            "bs=1M",
            "seek=1024",
            "count=16",
            "oflag=direct")
        .ok();
    assertThat(demo(playground, "allocated_bytes")).isEqualTo(before + 16 * MIB);

    Shell.run("blkdiscard", "-f", "--offset=1G", "--length=16M", "--step=64K", device).ok();

    assertThat(demo(playground, "allocated_bytes")).isEqualTo(before);
  }

  private static byte[] content(int file) {
    byte[] content = new byte[MIB];
    new SplittableRandom(file).nextBytes(content);
    return content;
  }

  private static long demo(TestPlayground playground, String key) throws Exception {
    return playground.json("volume", "info", "demo").required(key).asLong(-1);
  }
}
