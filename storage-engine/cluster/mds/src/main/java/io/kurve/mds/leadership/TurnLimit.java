package io.kurve.mds.leadership;

import io.kurve.core.time.EventLoop;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Spreads calls to chunkservers over turns of the loop. A fence or a purge can have thousands of
 * copysets to call, and the leader's lease must be renewed meanwhile. Each caller has at most one
 * call for each copyset waiting.
 */
public final class TurnLimit {
  public static final int CALLS_PER_TURN = 256;

  private final EventLoop loop;
  private final Deque<Runnable> waiting = new ArrayDeque<>();
  private int calls;

  public TurnLimit(EventLoop loop) {
    this.loop = loop;
  }

  /** Runs the call now, or in a later turn after those that wait already. */
  public void run(Runnable call) {
    if (calls == CALLS_PER_TURN) {
      waiting.add(call);
      return;
    }
    if (++calls == CALLS_PER_TURN) {
      EventLoop.Timer _ = loop.schedule(Duration.ZERO, this::nextTurn);
    }
    call.run();
  }

  private void nextTurn() {
    calls = 0;
    while (calls < CALLS_PER_TURN && !waiting.isEmpty()) {
      run(waiting.remove());
    }
  }
}
