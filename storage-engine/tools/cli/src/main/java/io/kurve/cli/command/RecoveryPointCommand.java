package io.kurve.cli.command;

import static io.kurve.core.failure.Stages.await;

import io.kurve.backup.Backup;
import io.kurve.backup.BackupName;
import io.kurve.backup.Chronology;
import io.kurve.backup.FileSystemPrefix;
import io.kurve.backup.Importer;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.object.Bucket;
import io.kurve.fsprotocol.v1.Empty;
import io.kurve.fsprotocol.v1.FileRequest;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kurve fs recovery-point …}. */
@Command(
    name = "recovery-point",
    description = {
      "Manages the recovery points of file systems in S3: copies of the metadata in the file system's own bucket.",
      "`kurve fs import` needs only the bucket to mount one on any cluster."
    },
    synopsisSubcommandLabel = "COMMAND",
    mixinStandardHelpOptions = true)
final class RecoveryPointCommand {
  private static final Duration CREATE_LIMIT = Duration.ofDays(1);

  private final Session session;
  private final BackupOutput printer;

  RecoveryPointCommand(Session session) {
    this.session = session;
    this.printer = new BackupOutput(session.console());
  }

  @Command(
      name = "create",
      description =
          "Makes a recovery point now. It holds all data that mounts have uploaded and committed.",
      mixinStandardHelpOptions = true)
  int create(
      @Parameters(paramLabel = "NAME") String name,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    var _ = bucketOf(await(mds(cluster).fileSystemByName(name)));
    long number =
        new FsCommand(session)
            .ask(
                cluster,
                name,
                FileRequest.newBuilder().setMakeRecoveryPoint(Empty.getDefaultInstance()),
                CREATE_LIMIT)
            .getRecoveryPoint();
    String point = name + "@" + number;
    return printer.show(output, Map.of("name", point), "recovery point " + point + " is complete");
  }

  @Command(
      name = "list",
      description = {
        "Lists recovery points, oldest first.",
        "With --s3, lists those of all clusters, and needs no cluster."
      },
      mixinStandardHelpOptions = true)
  int list(
      @Parameters(paramLabel = "NAME", arity = "0..1", description = "only this file system's")
          @Nullable String name,
      @Option(names = "--s3", paramLabel = "URL", description = BackupBucket.URL_HELP)
          @Nullable String url,
      @Mixin BackupCommand.LabelOptions labels,
      @Mixin BackupTimeOptions time,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output)
      throws IOException {
    Optional<String> wanted = FsBackupCommand.fileSystemName(name);
    List<Backup> points;
    if (url != null) {
      try (BackupBucket bucket = BackupBucket.open(url, cluster)) {
        Importer importer = new Importer(bucket.repository());
        points = importer.list(wanted, labels.labels());
        if (time.newest && labels.labels().isEmpty()) {
          wanted.ifPresent(importer::requireUnambiguous);
        }
      }
    } else if (name != null) {
      SharedFileSystem found = await(mds(cluster).fileSystemByName(name));
      try (BackupBucket bucket = BackupBucket.open(bucketOf(found).url(), cluster)) {
        FileSystemPrefix prefix = new FileSystemPrefix(cluster.cluster().cluster(), found.uuid());
        points = new Importer(bucket.repository()).list(prefix, Optional.empty(), labels.labels());
      }
    } else {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "neither a file system nor a bucket is given",
          "give NAME, --s3 URL or both");
    }
    List<BackupView> views = time.select(points, new Chronology(points, Instant.now()));
    return printer.show(
        output,
        Map.of("recovery_points", views),
        views.isEmpty() ? "no recovery points found" : BackupView.table(views));
  }

  @Command(
      name = "delete",
      description = {
        "Retires a recovery point in the background, and frees the objects that only it needs.",
        "The objects stay while a file system that was imported from the point reads them."
      },
      mixinStandardHelpOptions = true)
  int delete(
      @Parameters(paramLabel = "NAME@NUMBER", description = "as the list shows it") String point,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    BackupName name = FsBackupCommand.backupName(point);
    FileSystems mds = mds(cluster);
    SharedFileSystem fileSystem = await(mds.fileSystemByName(name.volume()));
    FileSystemSnapshot snapshot =
        await(mds.listFileSystemSnapshots(Optional.of(fileSystem.id()))).stream()
            .filter(one -> one.kind() == FileSystemSnapshot.Kind.RECOVERY_POINT)
            .filter(one -> Long.toString(one.id().value()).equals(name.snapshot()))
            .findFirst()
            .orElseThrow(() ->
                new KurveException(
                    ErrorCode.NOT_FOUND,
                    "the MDS knows no recovery point " + point,
                    "see `kurve fs recovery-point list %s`; a point that a restored MDS has forgotten is an unknown pin in `kurve fs info %s`"
                        .formatted(name.volume(), name.volume())));
    await(mds.deleteFileSystemSnapshot(snapshot.id()));
    return printer.show(
        output,
        Map.of("name", point, "deleted", true),
        "recovery point " + point + " is being retired");
  }

  private static Bucket bucketOf(SharedFileSystem fileSystem) {
    return fileSystem
        .bucket()
        .orElseThrow(() ->
            new KurveException(
                ErrorCode.INVALID_ARGUMENT,
                "file system " + fileSystem.name() + " is not in S3, so it has no recovery points",
                "back it up with `kurve fs backup create`"));
  }

  private FileSystems mds(ClusterOptions cluster) {
    return session.servers(cluster).fileSystems();
  }
}
