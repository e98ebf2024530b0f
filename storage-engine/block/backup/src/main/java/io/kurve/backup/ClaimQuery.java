package io.kurve.backup;

import io.kurve.backup.ClaimBackups.Candidate;
import io.kurve.core.metadata.NamespacePatterns;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/** What a {@link ClaimFinder} looks for. */
public final class ClaimQuery {
  private final String store;
  private final List<String> namespaces;
  private final NamespacePatterns patterns;
  private final Map<String, String> labels;
  private final Optional<UUID> cluster;
  private final Optional<Instant> asOf;
  private final Set<String> needed;

  /**
   * @param store the location of the bucket or the folder
   * @param namespaces names or patterns
   * @param needed the ids of backups that are checked and leased, whether or not they are chosen
   */
  public ClaimQuery(
      String store,
      List<String> namespaces,
      Map<String, String> labels,
      Optional<UUID> cluster,
      Optional<Instant> asOf,
      Set<String> needed) {
    this.store = store;
    this.namespaces = List.copyOf(namespaces);
    this.patterns = new NamespacePatterns(namespaces);
    this.labels = new TreeMap<>(labels);
    this.cluster = cluster;
    this.asOf = asOf;
    this.needed = Set.copyOf(needed);
  }

  NamespacePatterns patterns() {
    return patterns;
  }

  Optional<Instant> asOf() {
    return asOf;
  }

  Set<String> needed() {
    return needed;
  }

  boolean isOfSource(Candidate candidate) {
    return candidate.backup().hasLabels(labels)
        && cluster.map(candidate.source().cluster().value()::equals).orElse(true);
  }

  boolean isInTime(Instant taken) {
    return asOf.filter(taken.truncatedTo(ChronoUnit.SECONDS)::isAfter).isEmpty();
  }

  /**
   * The same for queries that select the same backups, whatever their times are.
   *
   * @param folder of the backups within the store
   */
  String digest(String folder) {
    return Sha256.hex(
        List.of(store, folder, namespaces, labels, cluster)
            .toString()
            .getBytes(StandardCharsets.UTF_8));
  }
}
