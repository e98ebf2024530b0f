package io.kurve.cli.command;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.kurve.backup.ClaimBackups;
import io.kurve.backup.ClaimFinder;
import io.kurve.backup.ClaimQuery;
import io.kurve.backup.Repository;
import io.kurve.backup.RestoreLeases;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.NamespacePatterns;
import io.kurve.core.text.Table;
import io.kurve.core.unit.Moment;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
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
    static ClaimView of(ClaimBackups.Choice<ClaimBackups.Candidate> choice) {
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
   * @param cursor the next value of {@code KURVE_SEARCH_CURSOR}, if that variable is set
   */
  record ClaimsView(
      List<ClaimView> claims,
      List<String> warnings,
      List<String> missing,
      @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> cursor) {}

  @Override
  public Integer call() throws IOException {
    Optional<KurveException> invalid = new NamespacePatterns(namespaces).problem("--namespace");
    if (invalid.isPresent()) {
      throw invalid.get();
    }
    Map<String, String> wanted = labels.labels();
    try (BackupStore store = options.openToRead()) {
      ClaimsView view = search(store, wanted);
      if (!options.output.json()) {
        view.warnings().forEach(warning -> session.console().progress("warning: " + warning));
      }
      session.print(options.output, view, () -> table(view.claims()));
    }
    return 0;
  }

  /** The operator sets the variables, which an older image ignores. */
  private ClaimsView search(BackupStore store, Map<String, String> wanted) {
    Repository repository = store.repository();
    Optional<RestoreLeases> leases =
        variable("KURVE_LEASE_HOLDER")
            .map(holder ->
                new RestoreLeases(
                    repository, holder, new TransferProgress(session.console(), "leasing")));
    ClaimQuery query =
        new ClaimQuery(
            store.locationOf(""),
            Objects.requireNonNullElse(namespaces, List.of("*")),
            wanted,
            Optional.ofNullable(source),
            Optional.ofNullable(asOf),
            items(variable("KURVE_NEEDED_BACKUPS").orElse("")));
    ClaimFinder.Extent extent =
        variable("KURVE_NEEDED_VOLUMES")
            .<ClaimFinder.Extent>map(volumes -> new ClaimFinder.Extent.Needed(items(volumes)))
            .or(() -> variable("KURVE_SEARCH_CURSOR").map(ClaimFinder.Extent.Changes::new))
            .orElseGet(ClaimFinder.Extent.Everything::new);
    ClaimFinder.Result result =
        new ClaimFinder(repository, query, new SearchProgress(session.console()))
            .search(
                extent,
                leases,
                variable("KURVE_MAX_CLAIMS").map(Integer::parseInt).orElse(Integer.MAX_VALUE));
    return new ClaimsView(
        result.choices().stream().map(ClaimView::of).toList(),
        result.warnings(),
        result.missing(),
        result.cursor());
  }

  private static Optional<String> variable(String name) {
    return Optional.ofNullable(System.getenv(name));
  }

  private static Set<String> items(String list) {
    return Stream.of(list.split(",")).filter(item -> !item.isEmpty()).collect(Collectors.toSet());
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
