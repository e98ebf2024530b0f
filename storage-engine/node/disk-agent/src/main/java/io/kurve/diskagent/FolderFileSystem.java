package io.kurve.diskagent;

import io.kurve.core.unit.ByteSize;
import io.kurve.linux.posix.MountTable;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The file system under a folder, and whether it may get a disk file. */
record FolderFileSystem(
    String type, String source, List<String> options, long totalBytes, long freeBytes) {

  /** The margin above the eviction threshold, for images, logs and etcd. */
  private static final int MARGIN_PERCENT = 5;

  private static final long MAX_MARGIN_BYTES = 5L << 30;

  static FolderFileSystem of(Path folder) throws IOException {
    MountTable.Mount mount =
        MountTable.own()
            .holding(folder.toRealPath())
            .orElseThrow(() -> new IOException("no mount holds " + folder));
    FileStore store = Files.getFileStore(folder);
    return new FolderFileSystem(
        mount.type(),
        mount.source(),
        mount.fileSystemOptions(),
        store.getTotalSpace(),
        store.getUsableSpace());
  }

  /** The cause and the remedy, unless acknowledged writes are safe here. */
  Optional<String> unsuitable() {
    Optional<String> cause =
        switch (type) {
          case "ext4", "xfs" -> unsafeMount();
          case "tmpfs", "devtmpfs", "ramfs", "rootfs", "overlay", "aufs" ->
              Optional.of("is not durable: it is in memory or in a container's layer");
          case "btrfs", "zfs", "bcachefs", "f2fs" ->
              Optional.of("copies on write, so a preallocated file can still run out of space");
          default -> Optional.of("is not known to keep synced writes durably on this node");
        };
    return cause.map(why ->
        "its file system (%s) %s — set storage.folder.path to a folder on a local disk with ext4 or XFS"
            .formatted(type, why));
  }

  private Optional<String> unsafeMount() {
    if (source.startsWith("/dev/ram") || source.startsWith("/dev/zram")) {
      return Optional.of("is not durable: " + source + " is in memory");
    }
    return options.contains("nobarrier") || options.contains("barrier=0")
        ? Optional.of("is not durable: it is mounted without write barriers")
        : Optional.empty();
  }

  /** The cause and the remedy, unless so many more bytes leave that share and a margin free. */
  Optional<String> tooFull(long moreBytes, int freePercent) {
    long keptBytes =
        totalBytes * freePercent / 100
            + Math.min(totalBytes * MARGIN_PERCENT / 100, MAX_MARGIN_BYTES);
    long spareBytes = freeBytes - keptBytes;
    return moreBytes <= spareBytes
        ? Optional.empty()
        : Optional.of(
            "its file system has %s of %s free, and %s must stay free to keep the node clear of eviction, so only %s more fit — lower storage.folder.size, free some space, or lower storage.folder.freePercent"
                .formatted(
                    new ByteSize(freeBytes),
                    new ByteSize(totalBytes),
                    new ByteSize(keptBytes),
                    new ByteSize(Math.max(0, spareBytes))));
  }
}
