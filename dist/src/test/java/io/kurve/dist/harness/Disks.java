package io.kurve.dist.harness;

import io.kurve.blockdev.fuse.FuseLimits;
import io.kurve.blockdev.fuse.FuseMetrics;
import io.kurve.blockdev.fuse.FuseMount;
import io.kurve.blockdev.fuse.FuseMounts;
import io.kurve.core.disk.Disk;
import io.kurve.linux.posix.DescriptorOwner;
import io.kurve.linux.posix.Posix;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Disks of this process as files that servers open; gone with it, whatever it dies of. */
final class Disks implements AutoCloseable {
  /** Unmounts when this process is gone and could not do it itself. */
  private static final String WATCH =
      """
      while [ -d "/proc/$0" ]; do sleep 1; done
      for mount in "$1"/*; do umount -l "$mount"; done
      """;

  private final Path folder;
  private final FuseMounts mounts;
  private final List<FuseMount> mounted = new ArrayList<>();
  private int made;
  private @Nullable Process watch;

  Disks(Path folder) {
    this.folder = folder;
    Posix posix = new Posix();
    this.mounts =
        new FuseMounts(
            posix,
            new DescriptorOwner(posix),
            folder,
            FuseLimits.standard(),
            new FuseMetrics(new CollectorRegistry()),
            (what, cause) -> new AssertionError(what, cause));
  }

  synchronized FuseMount mount(Disk disk) throws IOException, InterruptedException {
    if (watch == null) {
      watch =
          new ProcessBuilder(
                  "sh",
                  "-c",
                  WATCH,
                  Long.toString(ProcessHandle.current().pid()),
                  folder.toString())
              .start();
    }
    DiskFile file = new DiskFile(disk, ++made);
    mounts.remember(file.attachment());
    FuseMount mount = mounts.mount(file, _ -> {});
    mounted.add(mount);
    return mount;
  }

  /** No process has it open any more. */
  synchronized void unmount(FuseMount mount) throws IOException, InterruptedException {
    mounted.remove(mount);
    mount.close();
  }

  @Override
  public synchronized void close() throws IOException, InterruptedException {
    while (!mounted.isEmpty()) {
      unmount(mounted.getLast());
    }
    if (watch != null) {
      watch.destroyForcibly().waitFor();
    }
  }
}
