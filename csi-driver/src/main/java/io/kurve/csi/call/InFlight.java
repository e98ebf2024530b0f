package io.kurve.csi.call;

import io.grpc.Status;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;

/** One call at a time for each volume in this process; a second one is ABORTED, not queued. */
public final class InFlight {

  private final Set<String> volumes = new HashSet<>();
  private boolean closed;

  public <T> T alone(String volume, Calls.Work<T> work) throws IOException, InterruptedException {
    enter(volume);
    try {
      return work.run();
    } finally {
      leave(volume);
    }
  }

  /** Work without a result. */
  public interface Step {
    void run() throws IOException, InterruptedException;
  }

  public void runAlone(String volume, Step step) throws IOException, InterruptedException {
    enter(volume);
    try {
      step.run();
    } finally {
      leave(volume);
    }
  }

  /** Takes no more calls, and waits for those that it has. */
  public synchronized void close() throws InterruptedException {
    closed = true;
    while (!volumes.isEmpty()) {
      wait();
    }
  }

  private synchronized void enter(String volume) {
    if (closed) {
      throw new CsiException(
          Status.Code.UNAVAILABLE, "the driver is stopping", "retry when the driver has restarted");
    }
    if (!volumes.add(volume)) {
      throw new CsiException(
          Status.Code.ABORTED,
          "another call for volume " + volume + " is in progress",
          "retry when that call has finished");
    }
  }

  private synchronized void leave(String volume) {
    volumes.remove(volume);
    notifyAll();
  }
}
