package io.kurve.cli.command;

import java.io.IOException;
import picocli.CommandLine.Mixin;

/** What every backup command takes. */
final class BackupOptions {
  @Mixin BackupStoreOptions store = new BackupStoreOptions();
  @Mixin ClusterOptions cluster = new ClusterOptions();
  @Mixin OutputOption output = new OutputOption();

  BackupStore openToRead() throws IOException {
    return store.open(BackupBucket.playgroundOf(cluster), /* changes= */ false);
  }

  BackupStore openToChange() throws IOException {
    return store.open(BackupBucket.playgroundOf(cluster), /* changes= */ true);
  }
}
