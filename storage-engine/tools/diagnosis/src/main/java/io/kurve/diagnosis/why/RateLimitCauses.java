package io.kurve.diagnosis.why;

import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.RateLimits;
import java.util.List;

/**
 * Shows rate limits. A limit is intended, so it is a problem only for a claim that is asked about.
 */
final class RateLimitCauses {
  private RateLimitCauses() {}

  static void add(Findings findings, Resource cluster, MdsAnswers answers, Scope scope) {
    for (Resource volume : answers.lists().getOrDefault("limits", List.of())) {
      String name = volume.text("/name");
      String limits =
          new RateLimits(volume.number("/iops_limit"), volume.number("/bandwidth_limit_bytes"))
              .toHuman();
      boolean throttled = volume.is("/throttled");
      boolean asked = scope instanceof Scope.Claim claim && claim.volume().equals(name);
      if (asked || (throttled && scope instanceof Scope.Everything)) {
        findings.step("limit", name, limits + (throttled ? ", throttled now" : ", not reached"));
      }
      if (asked && throttled) {
        findings.add(
            cluster,
            List.of(
                new Reason(
                    "RATE_LIMITED",
                    "volume " + name,
                    "requests are delayed, because the volume is limited to " + limits,
                    "if that is not intended, give the claim another VolumeAttributesClass, or run `kurve volume limit %s --iops 0 --bandwidth 0`"
                        .formatted(name))));
      }
    }
  }
}
