package io.kurve.cli.command;

import static io.kurve.core.failure.Stages.await;

import io.kurve.backup.Backup;
import io.kurve.backup.BackupCreator;
import io.kurve.backup.BackupId;
import io.kurve.backup.BackupName;
import io.kurve.backup.FileSystemBackups;
import io.kurve.backup.Selection;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.object.Bucket;
import io.kurve.core.security.MasterKeyName;
import io.kurve.mds.volume.VolumeRules;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kurve fs backup …}. */
@Command(
    name = "backup",
    description = {
      "Backs up snapshots of file systems to S3 or a folder, and restores them into new file systems.",
      "Only create and restore need a cluster."
    },
    synopsisSubcommandLabel = "COMMAND",
    mixinStandardHelpOptions = true)
final class FsBackupCommand {
  private final Session session;
  private final BackupOutput output;
  private final StoredBackupActions stored;

  FsBackupCommand(Session session) {
    this.session = session;
    this.output = new BackupOutput(session.console());
    this.stored = new StoredBackupActions(output, FileSystemBackups::new);
  }

  record RestoreView(BackupView backup, String fileSystem, long fileSystemId) {}

  /** Which backup. */
  static final class SelectionOptions {
    @Parameters(index = "0", paramLabel = "NAME@SNAPSHOT", description = "the backup's name")
    String name = "";

    @Option(
        names = "--id",
        paramLabel = "ID",
        description = "the backup's id, if several backups have the name")
    @Nullable String id;

    Selection selection() {
      return new Selection(backupName(name), Optional.ofNullable(id).map(BackupId::new));
    }
  }

  @Command(
      name = "create",
      description = {
        "Backs up a snapshot of a file system, with its data.",
        "Only the changes are uploaded if the snapshot of an earlier backup still exists. Repeat the command to resume an interrupted backup."
      },
      mixinStandardHelpOptions = true)
  int create(
      @Parameters(paramLabel = "NAME@SNAPSHOT", description = "an existing snapshot")
          String snapshot,
      @Option(names = "--full", description = "share no objects with earlier backups") boolean full,
      @Mixin BackupCommand.LabelOptions labels,
      @Mixin EncryptionOption key,
      @Mixin BackupOptions options)
      throws IOException {
    BackupName name = backupName(snapshot);
    BackupCreator.Request request =
        new BackupCreator.Request(name, labels.labels(), key.read(), full);
    try (BackupStore store = options.openToChange();
        FileSystemConnection connection = new FileSystemConnection(session, options.cluster)) {
      FileSystemSnapshot found =
          await(connection.mds().fileSystemSnapshotByName(name.volume(), name.snapshot()));
      TransferProgress progress = output.progress("backing up " + snapshot);
      Backup backup =
          new FileSystemBackups(store.repository())
              .create(
                  request,
                  connection.cluster(),
                  found,
                  await(connection.mds().listFileSystemSnapshots(Optional.of(found.fileSystem()))),
                  connection,
                  progress);
      return output.created(options.output, store, backup, progress);
    }
  }

  @Command(
      name = "restore",
      description = {
        "Restores a backup into a new file system, on any cluster.",
        "The file system appears only when it is complete. Repeat the command after an interruption."
      },
      mixinStandardHelpOptions = true)
  int restore(
      @Mixin SelectionOptions backup,
      @Parameters(index = "1", paramLabel = "NEW", description = "the name of the new file system")
          String name,
      @Option(
              names = "--data-s3",
              paramLabel = "URL",
              description =
                  "where a file system in S3 keeps its data from now on (default: the original's URL)")
          @Nullable String dataUrl,
      @Option(
              names = "--master-key",
              paramLabel = "NAME",
              description =
                  "the master key of the new file system; required exactly if the original was encrypted")
          @Nullable String masterKey,
      @Option(names = "--early-replies", description = FsCommand.RESTORED_EARLY_REPLIES_HELP)
          boolean earlyReplies,
      @Mixin PoolOption pool,
      @Mixin EncryptionOption key,
      @Mixin BackupOptions options)
      throws IOException {
    Selection selection = backup.selection();
    VolumeRules.name("file system", name);
    FileSystemBackups.Destination destination =
        new FileSystemBackups.Destination(
            name,
            pool.existing(() -> session.servers(options.cluster)),
            Optional.ofNullable(dataUrl).map(Bucket::parse),
            Optional.ofNullable(masterKey).map(MasterKeyName::parse),
            earlyReplies);
    try (BackupStore store = options.openToRead();
        FileSystemConnection connection = new FileSystemConnection(session, options.cluster)) {
      FileSystemBackups.Restored restored =
          new FileSystemBackups(store.repository())
              .restore(
                  selection,
                  connection,
                  destination,
                  key.read(),
                  connection,
                  output.progress("restoring " + selection.name()));
      new RestoreCleanup(connection, session.console()).after(restored.fileSystem());
      RestoreView view =
          new RestoreView(BackupView.of(restored.backup()), name, restored.fileSystem().id());
      return output.show(
          options.output,
          view,
          "file system " + name + " is restored from " + view.backup().title());
    }
  }

  @Command(
      name = "list",
      description = "Lists the backups of file systems in a bucket, oldest first.",
      mixinStandardHelpOptions = true)
  int list(
      @Parameters(paramLabel = "NAME", arity = "0..1", description = "only this file system's")
          @Nullable String name,
      @Mixin BackupCommand.LabelOptions labels,
      @Mixin BackupTimeOptions time,
      @Mixin BackupOptions options)
      throws IOException {
    return stored.list(
        options,
        fileSystemName(name),
        labels.labels(),
        time,
        "for backups of volumes, run `kurve backup list`; for recovery points, `kurve fs recovery-point list`");
  }

  @Command(
      name = "verify",
      description = {
        "Downloads and checks every object of a backup, as a restore would.",
        "A backup with a missing or altered object is listed as damaged until it passes."
      },
      mixinStandardHelpOptions = true)
  int verify(
      @Mixin SelectionOptions backup, @Mixin EncryptionOption key, @Mixin BackupOptions options)
      throws IOException {
    return stored.verify(options, backup.selection(), key);
  }

  @Command(
      name = "delete",
      description =
          "Deletes a backup, and the objects that no other backup needs. The other backups stay restorable.",
      mixinStandardHelpOptions = true)
  int delete(
      @Mixin SelectionOptions backup,
      @Mixin BackupCommand.AbandonOption abandon,
      @Mixin BackupOptions options)
      throws IOException {
    return stored.delete(options, backup.selection(), abandon.age);
  }

  @Command(
      name = "prune",
      description = {
        "Deletes all but the newest backups with the given labels, for each file system name of each cluster.",
        "At least one --label is required."
      },
      mixinStandardHelpOptions = true)
  int prune(
      @Parameters(paramLabel = "NAME", arity = "0..1", description = "only this file system's")
          @Nullable String name,
      @Option(
              names = "--keep",
              required = true,
              paramLabel = "N",
              description = "the number of backups that each file system keeps")
          int keep,
      @Mixin BackupCommand.LabelOptions labels,
      @Mixin BackupCommand.SweepOptions sweep,
      @Mixin BackupOptions options)
      throws IOException {
    return stored.prune(options, fileSystemName(name), labels.labels(), keep, sweep);
  }

  static BackupName backupName(String text) {
    return BackupCommand.backupName("file system", text);
  }

  static Optional<String> fileSystemName(@Nullable String name) {
    return BackupCommand.checkedName("file system", name);
  }
}
