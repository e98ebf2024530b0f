package io.kurve.backup;

import io.kurve.core.failure.KurveException;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * A backup as the bucket shows it.
 *
 * @param description empty if the backup's records are unreadable
 * @param totals present if the manifest is readable
 * @param problem why the backup is {@link State#UNREADABLE} or {@link State#DAMAGED}
 */
public record Backup(
    BackupId id,
    BackupName name,
    State state,
    Optional<Description> description,
    Optional<Totals> totals,
    Optional<KurveException> problem) {

  public enum State {
    COMPLETE,
    /** Running or interrupted. */
    INCOMPLETE,
    /** A record is damaged, missing or of a newer format. */
    UNREADABLE,
    /** Finished, but a verification could not read all of its objects. */
    DAMAGED
  }

  /**
   * @param dataBytes in the ranges of 1 MiB that have a stored block, before compression
   * @param uploadedBytes by the run that completed the backup, after compression
   */
  public record Totals(Instant finished, long dataBytes, long uploadedBytes) {}

  public boolean hasLabels(Map<String, String> wanted) {
    return description
        .map(Description::labels)
        .orElse(Map.of())
        .entrySet()
        .containsAll(wanted.entrySet());
  }
}
