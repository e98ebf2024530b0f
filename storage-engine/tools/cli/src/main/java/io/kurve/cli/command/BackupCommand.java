package io.kurve.cli.command;

import io.kurve.admin.Connections;
import io.kurve.backup.Backup;
import io.kurve.backup.BackupCreator;
import io.kurve.backup.BackupId;
import io.kurve.backup.BackupName;
import io.kurve.backup.BackupRestorer;
import io.kurve.backup.Backups;
import io.kurve.backup.Selection;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.mds.volume.VolumeRules;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kurve backup …}. */
@Command(
    name = "backup",
    description = {
      "Backs up snapshots to S3, and restores them into new volumes.",
      "Only create and restore need a cluster."
    },
    synopsisSubcommandLabel = "COMMAND",
    mixinStandardHelpOptions = true)
public final class BackupCommand {
  private final Session session;

  public BackupCommand(Session session) {
    this.session = session;
  }

  record ListView(List<BackupView> backups) {}

  record RestoreView(BackupView backup, String volume, long volumeId) {}

  record DeletionView(List<BackupView> deleted, List<String> warnings) {}

  /** What every backup command takes. */
  static final class CommonOptions {
    @Option(
        names = "--s3",
        required = true,
        paramLabel = "URL",
        description = BackupBucket.URL_HELP)
    String url = "";

    @Mixin ClusterOptions cluster = new ClusterOptions();
    @Mixin OutputOption output = new OutputOption();

    BackupBucket bucket() throws IOException {
      return new BackupBucket(
          url, Optional.ofNullable(cluster.file().toAbsolutePath().getParent()));
    }
  }

  /** Which backup. */
  static final class SelectionOptions {
    @Parameters(index = "0", paramLabel = SnapshotName.LABEL, description = "the backup's name")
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

  /** Labels to set, or to look for. */
  static final class LabelOptions {
    private static final int MAX_LABELS = 32;
    private static final Pattern LABEL =
        Pattern.compile("(?<key>[\\w./-]{1,317})=(?<value>[\\w./:-]{0,317})");

    @Option(
        names = "--label",
        paramLabel = "KEY=VALUE",
        description = "a label of the backup; can be repeated")
    List<String> given = new ArrayList<>();

    Map<String, String> labels() {
      Map<String, String> labels = new TreeMap<>();
      for (String text : given) {
        Matcher label = LABEL.matcher(text);
        if (!label.matches()
            || labels.put(label.group("key"), label.group("value")) != null
            || labels.size() > MAX_LABELS) {
          throw new KurveException(
              ErrorCode.INVALID_ARGUMENT,
              "label '" + text + "' is malformed, repeated or one too many",
              "give up to "
                  + MAX_LABELS
                  + " labels as KEY=VALUE, with different keys, in letters, digits and ._/-");
        }
      }
      return labels;
    }
  }

  /** When an incomplete backup counts as garbage. */
  static final class AbandonOption {
    @Option(
        names = "--abandon-after",
        paramLabel = "DURATION",
        defaultValue = "7d",
        converter = TimeSpanConverter.class,
        description =
            "also delete the bucket's incomplete backups that started this long ago (default: 7d)")
    Duration age = Duration.ZERO;
  }

  @Command(
      name = "create",
      description = {
        "Backs up a snapshot.",
        "Only the changes are uploaded if the snapshot of an earlier backup still exists. Repeat the command to resume an interrupted backup."
      },
      mixinStandardHelpOptions = true)
  int create(
      @Parameters(paramLabel = SnapshotName.LABEL, description = "an existing snapshot")
          String snapshot,
      @Option(names = "--full", description = "share no objects with earlier backups") boolean full,
      @Mixin LabelOptions labels,
      @Mixin EncryptionOption key,
      @Mixin CommonOptions options)
      throws IOException {
    BackupCreator.Request request =
        new BackupCreator.Request(backupName(snapshot), labels.labels(), key.read(), full);
    try (BackupBucket bucket = options.bucket();
        Connections.BackupClient cluster = connect(options)) {
      TransferProgress progress = progress("backing up " + snapshot);
      BackupView backup =
          BackupView.of(new BackupCreator(bucket.repository(), cluster).create(request, progress));
      bucket.warnings().forEach(progress::warn);
      // Only after success: Kubernetes reports a failed command's log only if this file is empty.
      Optional.ofNullable(System.getenv("KURVE_WARNINGS_FILE"))
          .map(Path::of)
          .ifPresent(progress::saveWarnings);
      return show(options, backup, backup.title() + " is complete: " + backup.summary());
    }
  }

  @Command(
      name = "restore",
      description = {
        "Restores a backup into a new volume, on any cluster.",
        "The volume gets its name only when it is complete. Repeat the command to resume an interrupted restore."
      },
      mixinStandardHelpOptions = true)
  int restore(
      @Mixin SelectionOptions backup,
      @Parameters(index = "1", paramLabel = "NEW", description = "the name of the new volume")
          String name,
      @Mixin PoolOption pool,
      @Mixin EncryptionOption key,
      @Mixin CommonOptions options)
      throws IOException {
    Selection selection = backup.selection();
    VolumeRules.name("volume", name);
    String target = pool.existing(() -> session.connections().cluster(options.cluster.cluster()));
    try (BackupBucket bucket = options.bucket();
        Connections.BackupClient cluster = connect(options)) {
      BackupRestorer.Restored restored =
          new BackupRestorer(bucket.repository(), cluster)
              .restore(
                  selection, name, target, key.read(), progress("restoring " + selection.name()));
      RestoreView view =
          new RestoreView(BackupView.of(restored.backup()), name, restored.volume().id().value());
      return show(options, view, "volume " + name + " is restored from " + view.backup().title());
    }
  }

  @Command(
      name = "list",
      description = "Lists the backups in a bucket, oldest first.",
      mixinStandardHelpOptions = true)
  int list(
      @Parameters(paramLabel = "VOLUME", arity = "0..1", description = "only this volume's")
          @Nullable String volume,
      @Mixin LabelOptions labels,
      @Mixin BackupTimeOptions time,
      @Mixin CommonOptions options)
      throws IOException {
    try (BackupBucket bucket = options.bucket()) {
      Backups stored = new Backups(bucket.repository());
      List<BackupView> backups =
          time.select(views(stored.list(volumeName(volume), labels.labels())));
      if (time.newest) {
        backups.forEach(
            chosen -> stored.requireNoUnknownAfter(chosen.volume(), new BackupId(chosen.id())));
      }
      return show(
          options,
          new ListView(backups),
          backups.isEmpty() ? "no backups found" : BackupView.table(backups));
    }
  }

  @Command(
      name = "verify",
      description = {
        "Downloads and checks every object of a backup, as a restore would.",
        "A backup with a missing or altered object is listed as damaged until it passes."
      },
      mixinStandardHelpOptions = true)
  int verify(
      @Mixin SelectionOptions backup, @Mixin EncryptionOption key, @Mixin CommonOptions options)
      throws IOException {
    Selection selection = backup.selection();
    try (BackupBucket bucket = options.bucket()) {
      BackupView view =
          BackupView.of(
              new Backups(bucket.repository())
                  .verify(selection, key.read(), progress("verifying " + selection.name())));
      return show(options, view, view.title() + " is intact");
    }
  }

  @Command(
      name = "delete",
      description =
          "Deletes a backup, and the objects that no other backup needs. The other backups stay restorable.",
      mixinStandardHelpOptions = true)
  int delete(
      @Mixin SelectionOptions backup, @Mixin AbandonOption abandon, @Mixin CommonOptions options)
      throws IOException {
    try (BackupBucket bucket = options.bucket()) {
      return show(
          options,
          bucket,
          new Backups(bucket.repository()).delete(backup.selection(), abandon.age),
          "backup " + backup.name + " is deleted");
    }
  }

  @Command(
      name = "prune",
      description = {
        "Deletes all but the newest backups with the given labels, for each volume name of each cluster.",
        "At least one --label is required."
      },
      mixinStandardHelpOptions = true)
  int prune(
      @Parameters(paramLabel = "VOLUME", arity = "0..1", description = "only this volume's")
          @Nullable String volume,
      @Option(
              names = "--keep",
              required = true,
              paramLabel = "N",
              description = "the number of backups that each volume keeps")
          int keep,
      @Mixin LabelOptions labels,
      @Mixin AbandonOption abandon,
      @Mixin CommonOptions options)
      throws IOException {
    try (BackupBucket bucket = options.bucket()) {
      return show(
          options,
          bucket,
          new Backups(bucket.repository())
              .prune(volumeName(volume), labels.labels(), keep, abandon.age),
          "no backup needs to be deleted");
    }
  }

  private static BackupName backupName(String text) {
    SnapshotName name = SnapshotName.parse(text);
    VolumeRules.name("volume", name.volume());
    VolumeRules.name("snapshot", name.name());
    return new BackupName(name.volume(), name.name());
  }

  private static Optional<String> volumeName(@Nullable String volume) {
    if (volume != null) {
      VolumeRules.name("volume", volume);
    }
    return Optional.ofNullable(volume);
  }

  private Connections.BackupClient connect(CommonOptions options) {
    return session.connections().cluster(options.cluster.cluster()).backupClient();
  }

  private TransferProgress progress(String activity) {
    return new TransferProgress(session.console(), activity);
  }

  private static List<BackupView> views(List<Backup> backups) {
    return backups.stream().map(BackupView::of).toList();
  }

  private void warn(String warning) {
    session.console().progress("warning: " + warning);
  }

  private int show(
      CommonOptions options, BackupBucket bucket, Backups.Deletion deletion, String ifNone) {
    List<String> warnings =
        Stream.concat(deletion.warnings().stream(), bucket.warnings().stream()).toList();
    warnings.forEach(this::warn);
    List<BackupView> deleted = views(deletion.deleted());
    return show(
        options,
        new DeletionView(deleted, warnings),
        deleted.isEmpty()
            ? ifNone
            : deleted.stream()
                .map(backup -> backup.title() + " is deleted\n")
                .collect(Collectors.joining()));
  }

  private int show(CommonOptions options, Object view, String text) {
    session.console().result(options.output.json(), view, () -> text);
    return 0;
  }
}
