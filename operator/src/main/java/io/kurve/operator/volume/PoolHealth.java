package io.kurve.operator.volume;

import io.kurve.operator.api.Condition;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Finding;
import java.util.Optional;

/**
 * A pool's health as its volumes show it. Chunks are spread over the pool, so no volume is
 * healthier than the pool's copysets.
 *
 * @param stall whether some of the pool's data has no majority or no leader
 * @param degradation whether some of the pool's data lacks a replica; a stall counts too
 */
record PoolHealth(Trouble stall, Trouble degradation) {
  private static final String SEE = " — see status.problems of its KurveCluster";
  private static final Finding USABLE = Finding.good("the volume can be read and written");
  private static final Finding DEGRADED =
      new Finding(true, Reason.Degraded, "some of the pool's data lacks a replica" + SEE);
  private static final Finding STALLED =
      Finding.not(Reason.Stalled, "some of the pool's data has no majority: I/O may stall" + SEE);

  enum Trouble {
    NONE,
    /** Shown only where it is shown already, because a new operator finds all trouble recent. */
    RECENT,
    LASTING;

    boolean shows(boolean shownAlready) {
      return this == LASTING || (this == RECENT && shownAlready);
    }
  }

  /**
   * @param own the trouble of the volume itself
   * @param shown the volume's condition until now
   */
  Finding of(Optional<Finding> own, Optional<Condition> shown) {
    boolean showsStall = shown.filter(one -> says(one, STALLED)).isPresent();
    if (stall.shows(showsStall)) {
      return STALLED;
    }
    boolean showsDegradation = shown.filter(one -> says(one, DEGRADED)).isPresent();
    return own.orElse(degradation.shows(showsDegradation) ? DEGRADED : USABLE);
  }

  /** Whether a condition says only what holds for all volumes of the pool. */
  static boolean isOfPool(Reason reason, String message) {
    return reason == Reason.AsWanted
        || reason == Reason.Stalled
        || message.equals(DEGRADED.message());
  }

  private static boolean says(Condition condition, Finding finding) {
    return condition.message().equals(finding.message());
  }
}
