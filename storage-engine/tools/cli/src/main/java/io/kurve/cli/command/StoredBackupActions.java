package io.kurve.cli.command;

import io.kurve.backup.Backup;
import io.kurve.backup.ClaimBackups;
import io.kurve.backup.FileSystemBackups;
import io.kurve.backup.Repository;
import io.kurve.backup.RestoreLeases;
import io.kurve.backup.Selection;
import io.kurve.backup.StoredBackups;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * The backup commands that need no cluster, for either kind of backup. Methods return the exit
 * code.
 */
record StoredBackupActions(BackupOutput output, Function<Repository, StoredBackups> kind) {
  int list(
      BackupOptions options,
      Optional<String> name,
      Map<String, String> labels,
      BackupTimeOptions time,
      String otherKindHint)
      throws IOException {
    try (BackupStore store = options.openToRead()) {
      StoredBackups stored = in(store);
      List<Backup> all = stored.list(name, labels, new SearchProgress(output.console()));
      return output.listed(
          options.output,
          all,
          time,
          (volume, newest) -> {
            stored.requireNoUnknownAfter(volume, newest);
            all.stream()
                .filter(backup -> backup.id().equals(newest))
                .map(backup ->
                    new ClaimBackups.Candidate(backup, stored instanceof FileSystemBackups))
                .forEach(chosen -> leaseForRestore(store, chosen));
          },
          otherKindHint);
    }
  }

  private void leaseForRestore(BackupStore store, ClaimBackups.Candidate chosen) {
    Optional.ofNullable(System.getenv("KURVE_LEASE_FOR"))
        .ifPresent(destination ->
            RestoreLeases.holdUntilRestored(
                store.repository(), chosen, destination, output.progress("leasing")));
  }

  int verify(BackupOptions options, Selection selection, EncryptionOption key) throws IOException {
    try (BackupStore store = options.openToRead()) {
      return output.verified(
          options.output,
          in(store)
              .verify(selection, key.read(), output.progress("verifying " + selection.name())));
    }
  }

  int delete(BackupOptions options, Selection selection, Duration abandonAfter) throws IOException {
    try (BackupStore store = options.openToChange()) {
      return output.deleted(
          options.output,
          store,
          in(store).delete(selection, abandonAfter),
          "backup " + selection.name() + " is deleted");
    }
  }

  int prune(
      BackupOptions options,
      Optional<String> name,
      Map<String, String> labels,
      int keep,
      BackupCommand.SweepOptions sweep)
      throws IOException {
    try (BackupStore store = options.openToChange()) {
      return output.deleted(
          options.output,
          store,
          name.isPresent() && sweep.isOwnOnly
              ? in(store).pruneOnly(name.get(), labels, keep)
              : in(store).prune(name, labels, keep, sweep.abandon.age),
          "no backup needs to be deleted");
    }
  }

  private StoredBackups in(BackupStore store) {
    return kind.apply(store.repository());
  }
}
