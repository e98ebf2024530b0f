package io.kurve.metaserver.maintenance;

import java.util.concurrent.CompletionStage;

/** Speaks for readers of a file system's objects that its own cluster does not know. */
@FunctionalInterface
public interface ReleaseGuard {
  /**
   * Asked after the pin's release was ordered, and again every few seconds until it agrees. The pin
   * holds its slices meanwhile. Called on the event loop; the stage may end on any thread.
   */
  CompletionStage<Boolean> mayRelease(long pin);
}
