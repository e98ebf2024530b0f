package io.kurve.operator.cluster;

import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.RebuildLimits;
import io.kurve.core.metadata.ScrubPolicy;
import io.kurve.core.unit.TimeSpan;
import io.kurve.operator.api.Reason;
import io.kurve.operator.api.RebuildSpec;
import io.kurve.operator.api.ScrubSpec;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.engine.Engine;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Quantities;
import io.kurve.operator.reconcile.Reconciliation;
import io.kurve.operator.reconcile.Report;
import io.kurve.operator.rollout.Formats;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Passes {@code spec.rebuild} and {@code spec.scrub} to the MDS. A setting that the spec has never
 * had is left to {@code kurve cluster policy}. One that leaves the spec returns to its default.
 */
final class Policies {

  private final Reconciliation reconciliation;
  private final Report report;
  private final List<String> before;
  private final List<String> wanted = new ArrayList<>();

  Policies(Reconciliation reconciliation, Report report) {
    this.reconciliation = reconciliation;
    this.report = report;
    this.before = Objects.requireNonNullElse(report.managedSettings, List.of());
  }

  Finding apply(int format) {
    Optional<RebuildSpec> rebuild = Optional.ofNullable(reconciliation.spec().rebuild());
    Optional<ScrubSpec> scrub = Optional.ofNullable(reconciliation.spec().scrub());
    RebuildLimits.Change limits =
        new RebuildLimits.Change(
            setting(
                "rebuild.rate",
                rebuild.map(RebuildSpec::rate).map(Quantities::bytes),
                RebuildLimits.NONE.bytesPerSecond()),
            setting("rebuild.moves", rebuild.map(RebuildSpec::moves), RebuildLimits.NONE.moves()));
    ScrubPolicy.Change schedule =
        new ScrubPolicy.Change(
            setting(
                "scrub.interval",
                scrub.map(ScrubSpec::interval).map(TimeSpan::parse),
                ScrubPolicy.STANDARD.interval()),
            setting(
                "scrub.rate",
                scrub.map(ScrubSpec::rate).map(Quantities::bytes),
                ScrubPolicy.STANDARD.bytesPerSecond()));
    if (wanted.isEmpty() && before.isEmpty()) {
      return Finding.good("the spec sets no rebuild limit and no scrub schedule");
    }
    if (format == ClusterFormat.FIRST) {
      return Formats.neededBy("spec.rebuild and spec.scrub");
    }
    // Recorded first, so that the default returns even if this pass dies after the change.
    if (!before.containsAll(wanted)) {
      report.managedSettings = Stream.concat(before.stream(), wanted.stream()).distinct().toList();
      report.write();
    }
    Engine engine = reconciliation.engine();
    Optional<KurveException> failure =
        Answer.of(engine.maintenance().changeRebuildLimits(limits))
            .failure()
            .or(() -> Answer.of(engine.scrubbing().changeScrubPolicy(schedule)).failure());
    if (failure.isPresent()) {
      return Finding.not(
          Reason.ClusterNotReady,
          "spec.rebuild and spec.scrub are not applied yet: " + failure.get().oneLine());
    }
    report.managedSettings = wanted.isEmpty() ? null : List.copyOf(wanted);
    return Finding.good("the MDS has the settings of spec.rebuild and spec.scrub");
  }

  /** Empty if the MDS is to keep its value. */
  private <T> Optional<T> setting(String name, Optional<T> given, T standard) {
    given.ifPresent(_ -> wanted.add(name));
    return given.or(() -> Optional.of(standard).filter(_ -> before.contains(name)));
  }
}
