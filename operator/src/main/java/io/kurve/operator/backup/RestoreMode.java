package io.kurve.operator.backup;

import io.kurve.operator.api.KurveRestore;
import java.util.Optional;

/**
 * What a restore of namespaces is doing, as derived from its spec and its stored status (ADR 221).
 *
 * <pre>
 *   a restore:  Searching ── a search lists the claims ──► Restoring
 *   a standby:  Following ── spec.promote, and data ─────► Promoting
 * </pre>
 *
 * No transition leads back. The phase Completed ends the last mode.
 */
sealed interface RestoreMode {
  record Searching() implements RestoreMode {}

  record Restoring() implements RestoreMode {}

  /**
   * @param request a promotion that cannot begin yet
   */
  record Following(Optional<KurveRestore.Promote> request) implements RestoreMode {}

  record Promoting(String started) implements RestoreMode {}

  static RestoreMode of(KurveRestore restore) {
    Optional<KurveRestore.Status> status = Optional.ofNullable(restore.getStatus());
    if (restore.getSpec().standby() == null) {
      return status.map(KurveRestore.Status::claims).isEmpty() ? new Searching() : new Restoring();
    }
    return status
        .map(KurveRestore.Status::promotionStarted)
        .<RestoreMode>map(Promoting::new)
        .orElse(new Following(Optional.ofNullable(restore.getSpec().promote())));
  }

  default boolean isStandby() {
    return switch (this) {
      case Searching _, Restoring _ -> false;
      case Following _, Promoting _ -> true;
    };
  }
}
