package io.kurve.operator.backup;

import io.kurve.core.metadata.NamespacePatterns;
import io.kurve.operator.api.KurveSchedule;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Bindings;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.reconcile.OperatorContext;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the schedules that select nothing, without waiting for their runs. A check may read all
 * claims, so its result is kept for a minute, or until the spec changes or a run starts.
 */
final class SelectionChecks {
  private static final Duration MAX_AGE = Duration.ofMinutes(1);

  private record Key(KurveSchedule.Spec spec, Optional<Instant> lastRun) {}

  private record Result(Instant time, Optional<Finding> problem) {}

  private final OperatorContext context;
  private final Map<Key, Result> results = new HashMap<>();

  SelectionChecks(OperatorContext context) {
    this.context = context;
  }

  Optional<Finding> problemOf(KurveSchedule.Spec spec, Optional<Instant> lastRun) {
    if (spec.suspend()) {
      return Optional.empty();
    }
    Instant now = context.clock().instant();
    results.values().removeIf(result -> result.time().plus(MAX_AGE).isBefore(now));
    return results
        .computeIfAbsent(new Key(spec, lastRun), _ -> new Result(now, check(spec)))
        .problem();
  }

  private Optional<Finding> check(KurveSchedule.Spec spec) {
    Optional<Finding> invalid =
        new NamespacePatterns(spec.namespaces())
            .problem("spec.namespaces")
            .map(problem -> Finding.not(Reason.NotSelected, problem.oneLine()));
    if (invalid.isPresent()
        || SelectedClaims.matching(context.client(), spec)
            .anyMatch(claim -> Bindings.volumeOf(context.client(), claim).isPresent())) {
      return invalid;
    }
    return Optional.of(
        Finding.not(
            Reason.NotSelected,
            "the schedule selects no bound claim — label the claims, or correct spec.claimSelector and spec.namespaces"));
  }
}
