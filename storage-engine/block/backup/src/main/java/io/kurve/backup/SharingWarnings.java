package io.kurve.backup;

import io.kurve.backup.ClaimBackups.Candidate;
import io.kurve.core.metadata.BackupLabelKeys;
import io.kurve.core.metadata.NamespacePatterns;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;

/**
 * The warnings that claims of some namespaces no longer share a file system after a restore. Only
 * the owner's claim has backups, so the backups of all namespaces must be added.
 */
final class SharingWarnings {
  /** The little that is kept of a claim's newest backup. */
  private record Newest(String owner, Instant taken, BackupPlace place, String sharedWith) {
    List<String> others() {
      return List.of(sharedWith.split(BackupLabelKeys.CLAIM_SEPARATOR));
    }
  }

  private static final BinaryOperator<Newest> NEWER =
      BinaryOperator.maxBy(
          Comparator.comparing(Newest::taken).thenComparing(one -> one.place().id()));

  private final NamespacePatterns namespaces;
  private final SortedMap<String, Newest> byOwner = new TreeMap<>();

  SharingWarnings(NamespacePatterns namespaces) {
    this.namespaces = namespaces;
  }

  void add(Candidate candidate) {
    Newest added =
        new Newest(
            candidate.namespace() + "/" + candidate.claim(),
            candidate.source().taken(),
            BackupPlace.of(candidate.backup()),
            candidate.label(BackupLabelKeys.SHARED_WITH));
    byOwner.merge(added.owner(), added, NEWER);
  }

  List<String> warnings() {
    return affected()
        .map(one ->
            "a restore does not share the file system of claim %s with %s again — restore %1$s, and write the other PersistentVolumes with its new handle"
                .formatted(one.owner(), String.join(", ", one.others())))
        .toList();
  }

  /** The backups that the warnings come from. */
  List<BackupPlace> sources() {
    return affected().map(Newest::place).toList();
  }

  private Stream<Newest> affected() {
    return byOwner.values().stream()
        .filter(one -> !one.sharedWith().isEmpty())
        .filter(one ->
            Stream.concat(Stream.of(one.owner()), one.others().stream())
                .anyMatch(claim -> namespaces.matches(claim.replaceFirst("/.*", ""))));
  }
}
