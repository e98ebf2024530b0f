package io.kurve.cli.command;

import io.kurve.backup.BackupId;
import io.kurve.backup.FileSystemBackups;
import io.kurve.backup.Importer;
import io.kurve.core.object.Bucket;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.unit.Moment;
import io.kurve.mds.volume.VolumeRules;
import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kurve fs import}. */
@Command(
    name = "import",
    description = {
      "Makes a file system of the newest recovery point in a bucket, on any cluster.",
      "Only the metadata is copied. The new file system reads the original's objects, and keeps them until it is flattened or purged."
    },
    mixinStandardHelpOptions = true)
final class FsImportCommand implements Callable<Integer> {
  private final Session session;

  @Parameters(paramLabel = "NAME", description = "the name that the file system had")
  String name = "";

  @Option(
      names = "--uuid",
      paramLabel = "UUID",
      description = "the file system's UUID, if several in the bucket have the name")
  @Nullable UUID uuid;

  @Option(names = "--id", paramLabel = "ID", description = "the id of an older recovery point")
  @Nullable String id;

  @Option(names = "--as", paramLabel = "NEW", description = "import it under another name")
  @Nullable String as;

  @Option(
      names = "--master-key",
      paramLabel = "NAME",
      description =
          "for an encrypted file system: the master key that it gets (default: the original's, which the MDS needs in any case)")
  @Nullable String masterKey;

  @Option(names = "--early-replies", description = FsCommand.RESTORED_EARLY_REPLIES_HELP)
  boolean earlyReplies;

  @Mixin PoolOption pool = new PoolOption();
  @Mixin EncryptionOption key = new EncryptionOption();

  @Option(names = "--s3", required = true, paramLabel = "URL", description = BackupBucket.URL_HELP)
  String url = "";

  @Mixin ClusterOptions cluster = new ClusterOptions();
  @Mixin OutputOption format = new OutputOption();

  FsImportCommand(Session session) {
    this.session = session;
  }

  @Override
  public Integer call() throws IOException {
    String newName = Objects.requireNonNullElse(as, name);
    VolumeRules.name("file system", name);
    VolumeRules.name("file system", newName);
    Importer.Choice choice =
        new Importer.Choice(
            name, Optional.ofNullable(uuid), Optional.ofNullable(id).map(BackupId::new));
    String target = pool.existing(() -> session.servers(cluster));
    BackupOutput output = new BackupOutput(session.console());
    try (BackupBucket bucket = BackupBucket.open(url, cluster);
        FileSystemConnection connection = new FileSystemConnection(session, cluster)) {
      FileSystemBackups.Restored imported =
          new Importer(bucket.repository())
              .importPoint(
                  choice,
                  Bucket.parse(url),
                  connection,
                  newName,
                  target,
                  key.read(),
                  Optional.ofNullable(masterKey).map(MasterKeyName::parse),
                  earlyReplies,
                  output.progress("importing " + name));
      new RestoreCleanup(connection, session.console()).after(imported.fileSystem());
      BackupView point = BackupView.of(imported.backup());
      return output.show(
          format,
          FileSystemView.of(imported.fileSystem()),
          "file system %s is imported from recovery point %s of %s"
              .formatted(newName, point.name(), Moment.toHuman(point.taken().orElseThrow())));
    }
  }
}
