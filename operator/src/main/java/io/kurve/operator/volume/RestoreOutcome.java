package io.kurve.operator.volume;

/** The result of restoring one saved claim. */
sealed interface RestoreOutcome {
  /** Kubernetes has the objects, or the data is gone. */
  record Settled() implements RestoreOutcome {}

  /** The PersistentVolume has just been created. */
  record Reserved() implements RestoreOutcome {}

  record Pending(String cause) implements RestoreOutcome {}
}
