package io.kurve.cli.command;

import io.kurve.backup.BackupRestorer;
import io.kurve.backup.Repository;
import io.kurve.backup.SmallTransfer;
import io.kurve.backup.StandbyRestorer;
import io.kurve.backup.spi.Progress;
import picocli.CommandLine.Option;

/** The option of a transfer that is one of several in {@link BackupBatchCommand}. */
final class SmallOption {
  @Option(
      names = "--small",
      hidden = true,
      description = "use little memory, and give up if there is much to transfer")
  boolean isSmall;

  Repository limit(Repository repository) {
    return isSmall ? SmallTransfer.limit(repository) : repository;
  }

  BackupRestorer.Restored run(StandbyRestorer restorer) {
    return isSmall ? restorer.updateExisting() : restorer.run();
  }

  Progress limit(Progress progress) {
    return isSmall ? SmallTransfer.limit(progress) : progress;
  }
}
