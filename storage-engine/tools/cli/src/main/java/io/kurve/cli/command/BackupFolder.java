package io.kurve.cli.command;

import io.kurve.backup.Repository;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.linux.posix.MountTable;
import io.kurve.objectstore.FolderStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** The backup folder of one command. */
record BackupFolder(Path path, FolderStore store, List<String> warnings) implements BackupStore {
  /**
   * @param changes whether the command creates or deletes backups
   */
  static BackupFolder open(Path path, boolean changes) throws IOException {
    FolderStore store = new FolderStore(path, Repository.FOLDER);
    Optional<MountTable.Mount> mount =
        MountTable.own().holding(path.resolve(Repository.FOLDER).toRealPath());
    if (changes) {
      mount.ifPresent(BackupFolder::requireFreshListings);
      Stages.await(store.deleteOldUploads(Instant.now()));
    }
    return new BackupFolder(
        path,
        store,
        mount
            .filter(found ->
                found.type().startsWith("fuse.") && !found.type().equals(MountTable.SHARED_TYPE))
            .map(found ->
                "%s is mounted as %s, which may cache listings — use this folder from one machine only"
                    .formatted(found.point(), found.type()))
            .stream()
            .toList());
  }

  /**
   * A sweep deletes whatever its listings do not protect, so they must not come from a cache (rule
   * R12).
   */
  static void requireFreshListings(MountTable.Mount mount) {
    List<String> options = mount.fileSystemOptions();
    boolean isUncached = options.contains("acdirmax=0") || options.contains("actimeo=0");
    if (mount.type().startsWith("nfs") && !(isUncached && options.contains("lookupcache=none"))) {
      throw unsafe(mount, "actimeo=0,lookupcache=none");
    }
    if (List.of("cifs", "smb3").contains(mount.type())
        && (!isUncached
            || !options.contains("nohandlecache")
            || options.contains("nostrictsync")
            || options.contains("cache=loose"))) {
      throw unsafe(mount, "actimeo=0,nohandlecache, and without nostrictsync and cache=loose");
    }
  }

  private static KurveException unsafe(MountTable.Mount mount, String wanted) {
    return new KurveException(
        ErrorCode.UNSUPPORTED,
        "the share at "
            + mount.point()
            + " is mounted with caches that can hide other machines' backups, so nothing was changed",
        "mount it with the options " + wanted);
  }

  @Override
  public Repository repository(Duration firstPause) {
    return BackupStore.repositoryIn(store, "", firstPause);
  }

  @Override
  public String locationOf(String key) {
    return path.resolve(key).toString();
  }

  @Override
  public void close() {
    store.close();
  }
}
