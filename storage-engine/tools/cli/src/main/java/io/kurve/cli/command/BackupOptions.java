package io.kurve.cli.command;

import java.io.IOException;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** What every backup command takes. */
final class BackupOptions {
  @Option(names = "--s3", required = true, paramLabel = "URL", description = BackupBucket.URL_HELP)
  String url = "";

  @Mixin ClusterOptions cluster = new ClusterOptions();
  @Mixin OutputOption output = new OutputOption();

  BackupBucket bucket() throws IOException {
    return BackupBucket.open(url, cluster);
  }
}
