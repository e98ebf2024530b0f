package io.kurve.cli.command;

import io.kurve.backup.Backup;
import io.kurve.backup.BackupId;
import io.kurve.backup.Description;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.Claim;
import io.kurve.core.metadata.Volume;
import io.kurve.core.text.Table;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Moment;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** A backup on the command line. What an incomplete or unreadable backup lacks is null in JSON. */
record BackupView(
    String id,
    String name,
    String volume,
    String snapshot,
    String state,
    Optional<String> cluster,
    Optional<Instant> taken,
    Optional<Instant> started,
    Optional<Instant> finished,
    Optional<Long> sizeBytes,
    Optional<Integer> logicalBlockBytes,
    Optional<Boolean> shared,
    Optional<String> fileSystem,
    Optional<Long> dataBytes,
    Optional<Long> uploadedBytes,
    Optional<String> parent,
    Optional<String> keyId,
    Map<String, String> labels,
    Optional<String> problem) {

  static BackupView of(Backup backup) {
    Optional<Description> description = backup.description();
    Optional<Description.Source> source = description.map(Description::source);
    Optional<Description.Shape> shape = description.map(Description::shape);
    return new BackupView(
        backup.id().value(),
        backup.name().toString(),
        backup.name().volume(),
        backup.name().snapshot(),
        backup.state().name().toLowerCase(Locale.ROOT),
        source.map(known -> known.cluster().toString()),
        source.map(Description.Source::taken),
        description.map(Description::started),
        backup.totals().map(Backup.Totals::finished),
        shape.map(Description.Shape::sizeBytes),
        shape.map(Description.Shape::logicalBlockBytes),
        shape.map(Description.Shape::shared),
        shape.flatMap(Description.Shape::formatted).map(Volume.Formatted::fileSystem),
        backup.totals().map(Backup.Totals::dataBytes),
        backup.totals().map(Backup.Totals::uploadedBytes),
        description.flatMap(Description::parent).map(BackupId::value),
        description.flatMap(Description::keyId),
        new TreeMap<>(description.map(Description::labels).orElse(Map.of())),
        backup.problem().map(KurveException::text));
  }

  String title() {
    return "backup " + name + " (" + id + ")";
  }

  String summary() {
    return "%s, %s, %s of data, %s uploaded"
        .formatted(
            parent.isPresent() ? "incremental" : "full",
            keyId.isPresent() ? "encrypted" : "not encrypted",
            size(dataBytes),
            size(uploadedBytes));
  }

  static String table(List<BackupView> backups) {
    Table table = new Table("NAME", "ID", "STATE", "TAKEN", "SIZE", "DATA", "KEY", "LABELS");
    for (BackupView backup : backups) {
      table.row(
          backup.name,
          backup.id,
          backup.state,
          backup.taken.map(Moment::toHuman).orElse("-"),
          size(backup.sizeBytes),
          size(backup.dataBytes),
          backup.keyId.orElse("-"),
          backup.labels.entrySet().stream()
              .filter(label -> !label.getKey().startsWith(Claim.MANIFEST_LABEL_PREFIX))
              .map(label -> label.getKey() + "=" + label.getValue())
              .collect(Collectors.joining(",")));
    }
    return table
        + backups.stream()
            .flatMap(backup ->
                backup.problem.map(problem -> backup.title() + ": " + problem + "\n").stream())
            .collect(Collectors.joining());
  }

  private static String size(Optional<Long> bytes) {
    return bytes.map(known -> new ByteSize(known).toHuman()).orElse("-");
  }
}
