package io.kurve.operator.failover;

import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Repeats a task for as long as the process lives. */
public final class Repeater {

  private static final Logger LOG = LoggerFactory.getLogger(Repeater.class);

  private static final Duration PERIOD = Duration.ofSeconds(2);

  private Repeater() {}

  public static void start(String name, Runnable task) {
    Thread.ofVirtual().name(name).start(() -> repeat(name, task));
  }

  private static void repeat(String name, Runnable task) {
    while (true) {
      try {
        task.run();
      } catch (RuntimeException e) {
        LOG.warn("{} failed and will be retried", name, e);
      }
      try {
        Thread.sleep(PERIOD);
      } catch (InterruptedException _) {
        return;
      }
    }
  }
}
