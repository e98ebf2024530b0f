package io.kurve.metaserver.tree;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.metaserver.volume.LoopVolume;
import java.util.Optional;

/** The error for a metadata volume that does not hold what was written to it. */
final class Damage {
  private Damage() {}

  /** The failure of a page's read, if it leaves the other pages usable. */
  static Optional<KurveException> in(Throwable failure) {
    return LoopVolume.cause(failure) instanceof KurveException known
            && (known.code() == ErrorCode.DATA_LOST || known.code() == ErrorCode.BAD_STORE)
        ? Optional.of(known)
        : Optional.empty();
  }

  static KurveException of(LoopVolume volume, String what) {
    return new KurveException(
        ErrorCode.BAD_STORE,
        "metadata volume '%s' is damaged: %s".formatted(volume.name(), what),
        "do not write to the volume; bring back any missing disks (see `kurve cluster status`),"
            + " or restore the file system's files from a backup");
  }
}
