package io.kurve.cli.command;

import io.kurve.admin.Connections;
import io.kurve.backup.Backup;
import io.kurve.backup.BackupCreator;
import io.kurve.backup.BackupId;
import io.kurve.backup.BackupName;
import io.kurve.backup.Backups;
import io.kurve.backup.Selection;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.mds.volume.VolumeRules;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kurve backup …}. */
@Command(
    name = "backup",
    description = {
      "Backs up snapshots to S3 or a folder, and restores them into new volumes.",
      "Only create, restore, promote and abandon need a cluster."
    },
    synopsisSubcommandLabel = "COMMAND",
    mixinStandardHelpOptions = true)
public final class BackupCommand {
  private final Session session;
  private final BackupOutput output;
  private final StoredBackupActions stored;

  public BackupCommand(Session session) {
    this.session = session;
    this.output = new BackupOutput(session.console());
    this.stored = new StoredBackupActions(output, Backups::new);
  }

  /** The commands that have classes of their own. */
  public List<Object> subcommands() {
    return List.of(
        new BackupRestoreCommand(session),
        new BackupPromoteCommand(session),
        new BackupAbandonCommand(session),
        new BackupCollectCommand(session),
        new BackupMountCommand(session),
        new BackupClaimsCommand(session));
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
      return new Selection(backupName("volume", name), Optional.ofNullable(id).map(BackupId::new));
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

  /** Which garbage a prune collects. */
  static final class SweepOptions {
    @Mixin AbandonOption abandon = new AbandonOption();

    @Option(
        names = "--own-garbage",
        hidden = true,
        description = "collect only the garbage of the named volume or file system")
    boolean isOwnOnly;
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
      @Mixin SmallOption small,
      @Mixin LabelOptions labels,
      @Mixin EncryptionOption key,
      @Mixin BackupOptions options)
      throws IOException {
    BackupCreator.Request request =
        new BackupCreator.Request(
            backupName("volume", snapshot), labels.labels(), key.read(), full);
    try (BackupStore store = options.openToChange();
        Connections.BackupClient cluster = connect(options)) {
      TransferProgress progress = output.progress("backing up " + snapshot);
      Backup backup =
          new BackupCreator(small.limit(store.repository()), cluster)
              .create(request, small.limit(progress));
      return output.created(options.output, store, backup, progress);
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
      @Mixin BackupOptions options)
      throws IOException {
    return stored.list(
        options,
        checkedName("volume", volume),
        labels.labels(),
        time,
        "for backups of file systems, run `kurve fs backup list`");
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
      @Mixin SelectionOptions backup, @Mixin AbandonOption abandon, @Mixin BackupOptions options)
      throws IOException {
    return stored.delete(options, backup.selection(), abandon.age);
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
      @Mixin SweepOptions sweep,
      @Mixin BackupOptions options)
      throws IOException {
    return stored.prune(options, checkedName("volume", volume), labels.labels(), keep, sweep);
  }

  /**
   * @param kind of the object that the snapshot is of
   */
  static BackupName backupName(String kind, String text) {
    SnapshotName name = SnapshotName.parse(text);
    VolumeRules.name(kind, name.volume());
    VolumeRules.name("snapshot", name.name());
    return new BackupName(name.volume(), name.name());
  }

  static Optional<String> checkedName(String kind, @Nullable String name) {
    if (name != null) {
      VolumeRules.name(kind, name);
    }
    return Optional.ofNullable(name);
  }

  private Connections.BackupClient connect(BackupOptions options) {
    return session.servers(options.cluster).backupClient();
  }
}
