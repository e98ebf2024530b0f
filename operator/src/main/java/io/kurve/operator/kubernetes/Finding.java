package io.kurve.operator.kubernetes;

import io.kurve.operator.api.Reason;

/**
 * What a condition is to say now.
 *
 * @param message for a reason that warns: the cause, and after a dash the next step
 */
public record Finding(boolean holds, Reason reason, String message) {

  public static Finding good(String message) {
    return new Finding(true, Reason.AsWanted, message);
  }

  public static Finding not(Reason reason, String message) {
    return new Finding(false, reason, message);
  }
}
