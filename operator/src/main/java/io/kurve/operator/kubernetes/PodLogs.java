package io.kurve.operator.kubernetes;

import io.fabric8.kubernetes.api.model.Pod;

/** Reads the logs of containers. */
@FunctionalInterface
public interface PodLogs {
  /** The last lines, or nothing if they cannot be read soon. A line counts once for each 16 KiB. */
  String tail(Pod pod, String container, int lines);
}
