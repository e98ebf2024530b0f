package io.kurve.cli.command;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;

/** A snapshot as people type it: {@code VOLUME@NAME}. The MDS validates the two names. */
record SnapshotName(String volume, String name) {
  static final String LABEL = "VOLUME@NAME";

  /**
   * @throws KurveException INVALID_ARGUMENT unless the text is two names joined by one {@code @}
   */
  static SnapshotName parse(String text) {
    return parse(text, LABEL);
  }

  static SnapshotName parse(String text, String label) {
    String[] parts = text.split("@", -1);
    if (parts.length != 2 || parts[0].isEmpty() || parts[1].isEmpty()) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "'" + text + "' is not the name of a snapshot",
          "write " + label + ", such as demo@monday");
    }
    return new SnapshotName(parts[0], parts[1]);
  }

  @Override
  public String toString() {
    return volume + "@" + name;
  }
}
