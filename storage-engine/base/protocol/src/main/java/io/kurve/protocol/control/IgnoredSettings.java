package io.kurve.protocol.control;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.FileSystems.NewFileSystem;
import io.kurve.core.metadata.SharedFileSystem;

/** Reports the settings of a new file system that an older MDS has skipped as unknown fields. */
final class IgnoredSettings {
  private IgnoredSettings() {}

  static SharedFileSystem check(NewFileSystem wanted, SharedFileSystem made) {
    if (wanted.masterKey().isPresent() && made.masterKey().isEmpty()) {
      throw ignored("encryption", made);
    }
    return checkEarlyReplies(wanted.earlyReplies(), made);
  }

  static SharedFileSystem checkEarlyReplies(boolean wanted, SharedFileSystem made) {
    if (wanted && !made.earlyReplies()) {
      throw ignored("early replies", made);
    }
    return made;
  }

  private static KurveException ignored(String setting, SharedFileSystem made) {
    return new KurveException(
        ErrorCode.UNSUPPORTED,
        "file system %s was created without %s, which this MDS does not support"
            .formatted(made.name(), setting),
        "delete the file system, upgrade the cluster, and create the file system again");
  }
}
