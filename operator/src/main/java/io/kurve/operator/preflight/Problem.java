package io.kurve.operator.preflight;

import io.kurve.core.failure.ExitCode;

/** Something that the user should know or fix. */
record Problem(Code code, String text, String remedy) {

  /** From the least to the most serious. */
  enum Severity {
    WARNING(ExitCode.OK),
    UNCHECKED(ExitCode.UNAVAILABLE),
    ERROR(ExitCode.UNSUPPORTED);

    final ExitCode exit;

    Severity(ExitCode exit) {
      this.exit = exit;
    }
  }

  /** Scripts rely on these names. */
  enum Code {
    KERNEL_TOO_OLD(Severity.ERROR),
    MODULE_MISSING(Severity.ERROR),
    WRONG_KUBELET_DIR(Severity.ERROR),
    MOUNT_NOT_SHARED(Severity.ERROR),
    STATE_FOLDER_UNUSABLE(Severity.ERROR),
    NO_STORAGE(Severity.ERROR),
    NO_DISK_CLASS(Severity.ERROR),
    POD_REFUSED(Severity.ERROR),
    IMAGE_UNAVAILABLE(Severity.ERROR),
    NODE_DOWN(Severity.UNCHECKED),
    PROBE_FAILED(Severity.UNCHECKED),
    KUBELET_DIR_UNKNOWN(Severity.WARNING),
    NO_WRITE_BACK_LIMIT(Severity.WARNING),
    FILE_SYSTEM_MISSING(Severity.WARNING),
    LOW_CPU(Severity.WARNING),
    LOW_MEMORY(Severity.WARNING),
    NODE_UNSUPPORTED(Severity.WARNING),
    NODE_TAINTED(Severity.WARNING),
    NODE_CORDONED(Severity.WARNING),
    SPOT_NODE(Severity.WARNING),
    NO_STABLE_NAME(Severity.WARNING),
    FOLDER_UNSUITABLE(Severity.WARNING),
    NO_REDUNDANCY(Severity.WARNING),
    CLUSTER_EXISTS(Severity.WARNING);

    final Severity severity;

    Code(Severity severity) {
      this.severity = severity;
    }

    Problem problem(String text, String remedy) {
      return new Problem(this, text, remedy);
    }
  }
}
