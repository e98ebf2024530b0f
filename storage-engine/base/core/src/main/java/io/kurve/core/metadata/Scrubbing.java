package io.kurve.core.metadata;

import java.util.concurrent.CompletionStage;

/** Controls the scrub, which verifies every stored block. */
public interface Scrubbing {
  CompletionStage<ScrubPolicy> scrubPolicy();

  /**
   * Takes effect at once, and ends with the new policy. A change that changes nothing always
   * succeeds; any other is REFUSED in a cluster of format 1, which cannot store the policy.
   */
  CompletionStage<ScrubPolicy> changeScrubPolicy(ScrubPolicy.Change change);

  /**
   * Has every block verified after this call, whatever the schedule. A disk that is in a pass
   * finishes that pass first.
   */
  CompletionStage<ScrubStatus> startScrub();

  CompletionStage<ScrubStatus> scrubStatus();
}
