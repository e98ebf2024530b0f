package io.kurve.cli.command;

import io.kurve.backup.Backup;
import io.kurve.backup.Backups;
import io.kurve.backup.Chronology;
import io.kurve.backup.ClaimBackups;
import io.kurve.backup.FileSystemBackups;
import io.kurve.backup.Repository;
import io.kurve.backup.RestoreLeases;
import io.kurve.backup.StoredBackups;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.NamespacePatterns;
import io.kurve.core.text.Table;
import io.kurve.core.unit.Moment;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code kurve backup claims}. */
@Command(
    name = "claims",
    description = {
      "Lists the claims that KurveSchedules have backed up, each with the backup that a restore of its namespace would use.",
      "Of claims that were snapshotted together, only a group with all its backups counts."
    },
    mixinStandardHelpOptions = true)
final class BackupClaimsCommand implements Callable<Integer> {
  private final Session session;

  @Option(
      names = "--namespace",
      paramLabel = "PATTERN",
      description = "a name, or a pattern such as 'team-*'; can be repeated (default: all)")
  @Nullable List<String> namespaces;

  @Option(names = "--as-of", paramLabel = "TIME", description = BackupTimeOptions.AS_OF_HELP)
  @Nullable Instant asOf;

  @Option(
      names = "--source-cluster",
      paramLabel = "ID",
      description = "only the backups that this cluster has made")
  @Nullable UUID source;

  @Mixin BackupCommand.LabelOptions labels = new BackupCommand.LabelOptions();
  @Mixin BackupOptions options = new BackupOptions();

  BackupClaimsCommand(Session session) {
    this.session = session;
  }

  record ClaimView(
      String namespace,
      String name,
      String state,
      boolean sharedFileSystem,
      Optional<BackupView> backup) {
    static ClaimView of(ClaimBackups.Choice choice) {
      return new ClaimView(
          choice.namespace(),
          choice.claim(),
          choice.state().name().toLowerCase(Locale.ROOT),
          choice.backup().filter(ClaimBackups.Candidate::isFileSystem).isPresent(),
          choice.backup().map(chosen -> BackupView.of(chosen.backup())));
    }
  }

  /**
   * @param missing the ids in {@code KURVE_NEEDED_BACKUPS} that no complete backup has
   */
  record ClaimsView(List<ClaimView> claims, List<String> warnings, List<String> missing) {}

  @Override
  public Integer call() throws IOException {
    NamespacePatterns patterns = new NamespacePatterns(namespaces);
    Optional<KurveException> invalid = patterns.problem("--namespace");
    if (invalid.isPresent()) {
      throw invalid.get();
    }
    Map<String, String> wanted = labels.labels();
    try (BackupStore store = options.openToRead()) {
      ClaimsView view = search(store.repository(), patterns, wanted);
      if (!options.output.json()) {
        view.warnings().forEach(warning -> session.console().progress("warning: " + warning));
      }
      session.print(options.output, view, () -> table(view.claims()));
    }
    return 0;
  }

  private ClaimsView search(
      Repository repository, NamespacePatterns patterns, Map<String, String> wanted) {
    Optional<RestoreLeases> leases =
        Optional.ofNullable(System.getenv("KURVE_LEASE_HOLDER"))
            .map(holder ->
                new RestoreLeases(
                    repository, holder, new TransferProgress(session.console(), "leasing")));
    Set<String> missing =
        new TreeSet<>(List.of(System.getenv().getOrDefault("KURVE_NEEDED_BACKUPS", "").split(",")));
    missing.remove("");
    List<ClaimBackups.Candidate> all = new ArrayList<>();
    List<ClaimBackups.Candidate> needed = new ArrayList<>();
    List<String> problems = new ArrayList<>();
    for (StoredBackups kind : List.of(new Backups(repository), new FileSystemBackups(repository))) {
      for (Backup backup : kind.list(Optional.empty(), Map.of())) {
        ClaimBackups.Candidate candidate =
            new ClaimBackups.Candidate(backup, kind instanceof FileSystemBackups);
        if (backup.state() == Backup.State.COMPLETE && missing.remove(backup.id().value())) {
          needed.add(candidate);
        }
        // A backup without a description could be of any claim.
        if (backup.description().isEmpty()) {
          problemOf(backup).ifPresent(problems::add);
        } else if (backup.hasLabels(wanted) && isOfSource(candidate)) {
          all.add(candidate);
        }
      }
    }
    // Before the choice, which can fail.
    leases.ifPresent(own -> own.hold(needed));
    List<ClaimBackups.Candidate> selected =
        all.stream().filter(one -> patterns.matches(one.namespace())).toList();
    List<ClaimBackups.Candidate> inTime = selected.stream().filter(this::isInTime).toList();
    inTime.forEach(one -> problemOf(one.backup()).ifPresent(problems::add));
    Chronology chronology =
        new Chronology(
            selected.stream().map(ClaimBackups.Candidate::backup).toList(), Instant.now());
    // A restore's status shows the first warning, and only the number of the others.
    List<String> warnings =
        Stream.of(
                chronology.warnings(),
                problems,
                ClaimBackups.sharingWarnings(
                    all.stream().filter(this::isInTime).toList(), patterns))
            .flatMap(List::stream)
            .toList();
    List<ClaimBackups.Choice> choices =
        ClaimBackups.choose(inTime, chronology, Optional.ofNullable(asOf));
    leases.ifPresent(own -> {
      own.hold(choices.stream().flatMap(choice -> choice.backup().stream()).toList());
      own.endOthers();
    });
    return new ClaimsView(
        choices.stream().map(ClaimView::of).toList(), warnings, List.copyOf(missing));
  }

  private static Optional<String> problemOf(Backup backup) {
    return backup
        .problem()
        .map(problem -> BackupView.of(backup).title() + " is passed over: " + problem.text());
  }

  private boolean isOfSource(ClaimBackups.Candidate candidate) {
    return source == null || source.equals(candidate.source().cluster().value());
  }

  private boolean isInTime(ClaimBackups.Candidate candidate) {
    return asOf == null
        || !candidate.source().taken().truncatedTo(ChronoUnit.SECONDS).isAfter(asOf);
  }

  private static String table(List<ClaimView> claims) {
    Table table = new Table("NAMESPACE", "CLAIM", "STATE", "TAKEN", "BACKUP");
    for (ClaimView claim : claims) {
      table.row(
          claim.namespace(),
          claim.name(),
          claim.state(),
          claim.backup().flatMap(BackupView::taken).map(Moment::toHuman).orElse("-"),
          claim.backup().map(BackupView::name).orElse("-"));
    }
    return claims.isEmpty() ? "no backups of claims found" : table.toString();
  }
}
