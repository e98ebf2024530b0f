package io.kurve.linux.loop;

import io.kurve.linux.posix.MountTable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Writes out what the kernel has cached for a block device and for the file systems on it.
 *
 * <p>BLKFLSBUF syncs a device's file system in whichever namespace that is mounted, and does not
 * keep the mount busy. Child processes do the waiting, because a volume host that waited for its
 * own device could not be killed (ADR 030).
 */
final class CacheFlush {
  private static final Path SYSFS = Path.of("/sys/class/block");

  private CacheFlush() {}

  static void run(Path device) throws IOException, InterruptedException {
    flush(device.getFileName().toString());
    // BLKFLSBUF also succeeds on a device that fails every request.
    execute("sync", "-d", device.toString());
  }

  /** Upper devices first, because their writes go to this one. */
  private static void flush(String name) throws IOException, InterruptedException {
    flushAll(SYSFS.resolve(name), name + "p*");
    flushAll(SYSFS.resolve(name).resolve("holders"), "*");
    String path = "/dev/" + name;
    for (MountTable.Mount mount : MountTable.own().mounts()) {
      // On many kernels, btrfs can't be reached through its devices.
      if (mount.type().equals("btrfs") && mount.source().equals(path)) {
        execute("sync", "-f", mount.point());
      }
    }
    execute("sh", "-c", "PATH=$PATH:/usr/sbin:/sbin; exec blockdev --flushbufs \"$0\"", path);
  }

  private static void flushAll(Path folder, String glob) throws IOException, InterruptedException {
    try (DirectoryStream<Path> devices = Files.newDirectoryStream(folder, glob)) {
      for (Path device : devices) {
        flush(device.getFileName().toString());
      }
    }
  }

  private static void execute(String... command) throws IOException, InterruptedException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    int status = process.waitFor();
    try (InputStream output = process.getInputStream()) {
      if (status != 0) {
        throw new IOException(
            "exit status "
                + status
                + ": "
                + new String(output.readAllBytes(), StandardCharsets.UTF_8).strip());
      }
    }
  }
}
