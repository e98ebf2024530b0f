package io.kurve.cli.command;

import io.kurve.backup.Backup;
import io.kurve.backup.BackupId;
import io.kurve.backup.Backups;
import io.kurve.backup.Chronology;
import io.kurve.cli.output.Console;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What the backup commands of volumes and of file systems print. Methods return the exit code. */
record BackupOutput(Console console) {
  record ListView(List<BackupView> backups) {}

  record DeletionView(List<BackupView> deleted, List<String> warnings) {}

  TransferProgress progress(String activity) {
    return new TransferProgress(console, activity);
  }

  int created(OutputOption output, BackupStore store, Backup backup, TransferProgress progress) {
    store.warnings().forEach(progress::warn);
    // Only after success: Kubernetes reports a failed command's log only if this file is empty.
    Optional.ofNullable(System.getenv("KURVE_WARNINGS_FILE"))
        .map(Path::of)
        .ifPresent(progress::saveWarnings);
    BackupView view = BackupView.of(backup);
    return show(output, view, view.title() + " is complete: " + view.summary());
  }

  /**
   * @param requireNewest gets the name and the id of the backup that {@code --newest} has chosen
   */
  int listed(
      OutputOption output,
      List<Backup> all,
      BackupTimeOptions time,
      BiConsumer<String, BackupId> requireNewest,
      String otherKindHint) {
    Chronology chronology = new Chronology(all, Instant.now());
    List<BackupView> backups = time.select(all, chronology);
    if (!output.json()) {
      chronology.warnings().forEach(warning -> console.progress("warning: " + warning));
    }
    if (time.newest) {
      backups.forEach(chosen -> requireNewest.accept(chosen.volume(), new BackupId(chosen.id())));
    }
    if (all.isEmpty() && !output.json()) {
      console.progress(otherKindHint);
    }
    return show(
        output,
        new ListView(backups),
        backups.isEmpty() ? "no backups found" : BackupView.table(backups));
  }

  int verified(OutputOption output, Backup backup) {
    BackupView view = BackupView.of(backup);
    return show(output, view, view.title() + " is intact");
  }

  int deleted(OutputOption output, BackupStore store, Backups.Deletion deletion, String ifNone) {
    List<String> warnings =
        Stream.concat(deletion.warnings().stream(), store.warnings().stream()).toList();
    warnings.forEach(warning -> console.progress("warning: " + warning));
    List<BackupView> deleted = views(deletion.deleted());
    return show(
        output,
        new DeletionView(deleted, warnings),
        deleted.isEmpty()
            ? ifNone
            : deleted.stream()
                .map(backup -> backup.title() + " is deleted\n")
                .collect(Collectors.joining()));
  }

  static List<BackupView> views(List<Backup> backups) {
    return backups.stream().map(BackupView::of).toList();
  }

  int show(OutputOption output, Object view, String text) {
    console.result(output.json(), view, () -> text);
    return 0;
  }
}
