package io.kurve.operator.kubernetes;

import io.fabric8.kubernetes.api.model.Pod;

/** Reads the logs of running containers. */
@FunctionalInterface
public interface PodLogs {
  /** The last few lines, or nothing if they cannot be read soon. */
  String tail(Pod pod, String container);
}
