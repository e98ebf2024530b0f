package io.kurve.operator.preflight;

import java.time.Duration;

/** Looks at the nodes. */
interface Surveyor {
  /**
   * @param timeout for each node
   */
  Survey survey(Duration timeout) throws InterruptedException;
}
