package io.kurve.backup;

import io.kurve.backup.spi.Progress;
import io.kurve.core.failure.KurveException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The leases on the backups that a KurveRestore has chosen, and that no command reads yet (rule
 * R7). Each of the restore's searches renews them. A failure is only a warning, because a restore
 * must also work with read-only keys.
 */
public final class RestoreLeases {
  private final Repository volumes;
  private final Repository fileSystems;
  private final String holder;
  private final Progress progress;

  /** As they were before the search, which so never ends what a later search has leased. */
  private final Map<Repository, List<Leases.Lease>> earlier = new HashMap<>();

  private final Set<Leases.Lease> kept = new HashSet<>();
  private final Set<BackupId> held = new HashSet<>();
  private boolean hasFailed;

  /** Create this before the backups are listed. */
  public RestoreLeases(Repository repository, String holder, Progress progress) {
    this.volumes = repository;
    // Pruning keeps a file system's data for as long as it keeps the metadata.
    this.fileSystems = repository.at(FileSystemBackups.METADATA_FOLDER);
    this.holder = holder;
    this.progress = progress;
    for (Repository folder : List.of(volumes, fileSystems)) {
      attempt(() -> earlier.put(folder, new Leases(folder).heldBy(holder)));
    }
  }

  /**
   * Leases one backup in the name of the command that is to restore it, which so ends the lease.
   *
   * @param destination the cluster's id, a slash, and the name of the new volume or file system
   */
  public static void holdUntilRestored(
      Repository repository, ClaimBackups.Candidate chosen, String destination, Progress progress) {
    new LeaseHolder(
            chosen.isFileSystem() ? repository.at(FileSystemBackups.METADATA_FOLDER) : repository,
            entryOf(chosen.backup()),
            chosen.isFileSystem() ? FileSystemBackups.RESTORE_HOLDER + destination : destination,
            progress)
        .renewIfDue();
  }

  private static Catalog.Entry entryOf(Backup backup) {
    return new Catalog.Entry(backup.id(), backup.name(), Set.of());
  }

  public void hold(List<ClaimBackups.Candidate> backups) {
    backups.stream()
        .filter(one -> held.add(one.backup().id()))
        .forEach(
            one -> attempt(() -> hold(one.isFileSystem() ? fileSystems : volumes, one.backup())));
  }

  private void hold(Repository folder, Backup backup) {
    List<Leases.Lease> own =
        earlier.getOrDefault(folder, List.of()).stream()
            .filter(lease -> lease.backup().equals(backup.id()))
            .toList();
    if (!own.isEmpty()
        && own.getLast().id().time().plus(LeaseHolder.RENEWAL).isAfter(folder.now())) {
      kept.add(own.getLast());
    } else {
      var _ = new Leases(folder).add(holder, entryOf(backup), own);
    }
  }

  /** Ends the earlier leases that {@link #hold} has replaced, or has not been given. */
  public void endOthers() {
    earlier.forEach((folder, leases) ->
        leases.stream()
            .filter(lease -> !kept.contains(lease))
            .forEach(lease -> attempt(() -> new Leases(folder).end(lease))));
  }

  /** One failure ends all writes, because each may take a minute of retries. */
  private void attempt(Runnable request) {
    if (hasFailed) {
      return;
    }
    try {
      request.run();
    } catch (KurveException failure) {
      hasFailed = true;
      progress.warn(
          "suspend pruning until the restore has ended, since its backups cannot be marked as in use: "
              + failure.text());
    }
  }
}
