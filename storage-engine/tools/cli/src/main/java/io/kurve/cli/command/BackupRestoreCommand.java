package io.kurve.cli.command;

import io.kurve.backup.BackupRestorer;
import io.kurve.backup.EncryptedVolumes;
import io.kurve.backup.Selection;
import io.kurve.backup.StandbyRestorer;
import io.kurve.backup.spi.Progress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.mds.volume.VolumeRules;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kurve backup restore}. */
@Command(
    name = "restore",
    description = {
      "Restores a backup into a new volume, on any cluster.",
      "The volume gets its name only when it is complete. Repeat the command to resume an interrupted restore."
    },
    mixinStandardHelpOptions = true)
final class BackupRestoreCommand implements Callable<Integer> {
  private final Session session;

  @Mixin BackupCommand.SelectionOptions backup = new BackupCommand.SelectionOptions();

  @Parameters(index = "1", paramLabel = "NEW", description = "the name of the new volume")
  String name = "";

  @Option(
      names = "--standby",
      description =
          "keep the volume as a standby: later runs apply only what a newer backup has changed, until `kurve backup promote`")
  boolean standby;

  @Option(
      names = "--keep",
      paramLabel = "N",
      description =
          "the number of applied backups that the standby keeps as snapshots; the members of a group need at least 2 (default: all, and at 255 the command fails)")
  @Nullable Integer keep;

  @Mixin SmallOption small = new SmallOption();
  @Mixin PoolOption pool = new PoolOption();
  @Mixin RestoreEncryptionOptions encryption = new RestoreEncryptionOptions();
  @Mixin EncryptionOption key = new EncryptionOption();
  @Mixin BackupOptions options = new BackupOptions();

  BackupRestoreCommand(Session session) {
    this.session = session;
  }

  record RestoreView(BackupView backup, String volume, long volumeId) {}

  @Override
  public Integer call() throws IOException {
    Selection selection = backup.selection();
    VolumeRules.name("volume", name);
    if (keep != null && (!standby || keep < 1)) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "--keep needs --standby, and must be at least 1",
          "correct or omit --keep");
    }
    EncryptedVolumes.Choice choice = encryption.choice();
    String target = pool.existing(() -> session.servers(options.cluster));
    Progress progress = new TransferProgress(session.console(), "restoring " + selection.name());
    try (BackupStore store = options.openToRead();
        FileSystemConnection connection = new FileSystemConnection(session, options.cluster)) {
      StandbyRestorer.Request request =
          new StandbyRestorer.Request(
              selection, name, target, key.read(), choice, Optional.ofNullable(keep));
      BackupRestorer.Restored restored =
          standby
              ? small.run(
                  new StandbyRestorer(
                      small.limit(store.repository()),
                      connection.cluster(),
                      Stages.await(session.servers(options.cluster).pools().listPools()),
                      request,
                      small.limit(progress)))
              : new BackupRestorer(store.repository(), connection.cluster())
                  .restore(selection, name, target, request.key(), choice, progress);
      RestoreView view =
          new RestoreView(
              BackupView.of(restored.backup()),
              restored.volume().name(),
              restored.volume().id().value());
      session.print(
          options.output,
          view,
          () ->
              standby
                  ? "the standby of " + name + " has the data of " + view.backup().title()
                  : "volume " + name + " is restored from " + view.backup().title());
      return 0;
    }
  }
}
