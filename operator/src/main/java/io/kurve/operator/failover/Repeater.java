package io.kurve.operator.failover;

import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Repeats a task for as long as the process lives. */
public final class Repeater {

  private static final Logger LOG = LoggerFactory.getLogger(Repeater.class);

  private Repeater() {}

  public static void start(String name, Duration pause, Runnable task) {
    Thread.ofVirtual().name(name).start(() -> repeat(name, pause, task));
  }

  private static void repeat(String name, Duration pause, Runnable task) {
    while (true) {
      try {
        task.run();
      } catch (RuntimeException e) {
        LOG.warn("{} failed and will be retried", name, e);
      }
      try {
        Thread.sleep(pause);
      } catch (InterruptedException _) {
        return;
      }
    }
  }
}
