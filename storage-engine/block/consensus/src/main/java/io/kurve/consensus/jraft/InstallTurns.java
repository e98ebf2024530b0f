package io.kurve.consensus.jraft;

import com.alipay.sofa.jraft.error.RaftError;
import io.kurve.consensus.RaftTransport.Responder;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Lets one request for an install at a time come to jraft. A leader asks again when its connection
 * was lost or it has waited for long; jraft throws if that comes while the first one is being
 * loaded, and the process would halt. Of those that come meanwhile the last one waits.
 */
final class InstallTurns {
  private record Turn(Responder responder, Consumer<Responder> install) {}

  private boolean running;
  private @Nullable Turn waiting;

  /**
   * @param install does not wait, and has what it is given answered once
   */
  void offer(Responder responder, Consumer<Responder> install) {
    Turn turn = new Turn(responder, install);
    boolean free;
    Turn replaced;
    synchronized (this) {
      free = !running;
      running = true;
      replaced = waiting;
      waiting = free ? null : turn;
    }
    if (free) {
      begin(turn);
    } else if (replaced != null) {
      ReplicaInbox.refuse(
          replaced.responder,
          RaftError.EBUSY,
          "a newer request for the install has replaced this one");
    }
  }

  private void begin(Turn turn) {
    turn.install.accept(reply -> {
      turn.responder.reply(reply);
      ended();
    });
  }

  private void ended() {
    Turn next;
    synchronized (this) {
      next = waiting;
      waiting = null;
      running = next != null;
    }
    if (next != null) {
      begin(next);
    }
  }
}
