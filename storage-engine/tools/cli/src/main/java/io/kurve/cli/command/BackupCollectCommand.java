package io.kurve.cli.command;

import io.kurve.backup.Backups;
import io.kurve.backup.CollectionSteps;
import io.kurve.backup.FileSystemBackups;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code kurve backup collect}, which only the operator's daily Job calls (ADR 226). */
@Command(
    name = "collect",
    hidden = true,
    description =
        "Deletes the stale uploads, ended leases and unused objects of all volumes and file systems.",
    mixinStandardHelpOptions = true)
final class BackupCollectCommand implements Callable<Integer> {
  private final BackupOutput output;

  @Mixin BackupCommand.AbandonOption abandon = new BackupCommand.AbandonOption();
  @Mixin BackupOptions options = new BackupOptions();

  BackupCollectCommand(Session session) {
    this.output = new BackupOutput(session.console());
  }

  @Override
  public Integer call() throws IOException {
    try (BackupStore store = options.openToChange()) {
      List<String> warnings =
          new CollectionSteps()
              .run(() -> new Backups(store.repository()).collectGarbage(abandon.age))
              .run(() -> new FileSystemBackups(store.repository()).collectGarbage(abandon.age))
              .finish();
      return output.deleted(
          options.output,
          store,
          new Backups.Deletion(List.of(), warnings),
          "the garbage is collected");
    }
  }
}
