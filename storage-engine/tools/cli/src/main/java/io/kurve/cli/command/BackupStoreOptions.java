package io.kurve.cli.command;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Where backups are: in a bucket or in a folder. */
final class BackupStoreOptions {
  @Option(names = "--s3", paramLabel = "URL", description = BackupBucket.URL_HELP)
  private @Nullable String url;

  @Option(
      names = "--folder",
      paramLabel = "PATH",
      description =
          "instead of --s3: a folder, such as an NFS share, in which kurve-backups/ exists")
  private @Nullable Path folder;

  boolean isGiven() {
    return url != null || folder != null;
  }

  /**
   * @param playground has the keys of the bucket, unless this process has some
   * @param changes whether the command creates or deletes backups
   */
  BackupStore open(Optional<Path> playground, boolean changes) throws IOException {
    if (url != null && folder == null) {
      return new BackupBucket(url, playground);
    }
    if (folder != null && url == null) {
      return BackupFolder.open(folder, changes);
    }
    throw new KurveException(
        ErrorCode.INVALID_ARGUMENT,
        "the command needs either a bucket or a folder",
        "give one of --s3 URL and --folder PATH");
  }
}
