package io.kurve.cli.command;

import io.kurve.admin.Connections;
import io.kurve.backup.StandbyPromotion;
import io.kurve.core.unit.Moment;
import io.kurve.mds.volume.VolumeRules;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kurve backup promote}. */
@Command(
    name = "promote",
    description = {
      "Turns standbys into ordinary volumes, without the bucket.",
      "All named volumes get the data of the newest instant that each of them has completely, and lose their standby snapshots, also newer ones. Repeat the command after an interruption."
    },
    mixinStandardHelpOptions = true)
final class BackupPromoteCommand implements Callable<Integer> {
  private final Session session;

  @Parameters(
      paramLabel = "NEW",
      arity = "1..*",
      description = "as given to `kurve backup restore --standby`")
  List<String> names = new ArrayList<>();

  @Option(
      names = "--as-of",
      paramLabel = "TIME",
      description =
          "use no snapshot that was taken after this second, such as 2030-01-31T12:00:00Z")
  @Nullable Instant asOf;

  @Mixin ClusterOptions cluster = new ClusterOptions();
  @Mixin OutputOption output = new OutputOption();

  BackupPromoteCommand(Session session) {
    this.session = session;
  }

  record PromotedVolume(String volume, long volumeId) {}

  record PromotionView(List<PromotedVolume> volumes, Optional<Instant> taken) {}

  @Override
  public Integer call() {
    names.forEach(name -> VolumeRules.name("volume", name));
    // Lists show times without their fraction.
    Optional<Instant> limit =
        Optional.ofNullable(asOf)
            .map(time ->
                time.equals(time.truncatedTo(ChronoUnit.SECONDS)) ? time.plusMillis(999) : time);
    try (Connections.BackupClient client = session.servers(cluster).backupClient()) {
      StandbyPromotion.Promoted promoted =
          new StandbyPromotion(
                  client,
                  Thread.ofVirtual().name("promotion")::start,
                  new TransferProgress(session.console(), "promoting"))
              .promote(names, limit);
      String outcome =
          promoted
              .taken()
              .map(time -> " is promoted, with the data of " + Moment.toHuman(time))
              .orElse(" is not a standby, or is promoted already");
      List<PromotedVolume> volumes =
          promoted.volumes().stream()
              .map(one -> new PromotedVolume(one.name(), one.id().value()))
              .toList();
      session.print(
          output,
          new PromotionView(volumes, promoted.taken()),
          () ->
              volumes.stream()
                  .map(one -> "volume " + one.volume() + outcome + "\n")
                  .collect(Collectors.joining()));
      return 0;
    }
  }
}
