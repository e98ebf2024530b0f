package io.kurve.protocol.control;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.function.Function;

/**
 * Bounds the calls that need no proof and still wait for their request, because each may hold a
 * message's memory. A new call displaces the oldest, so stalled calls keep nobody out (rule S10).
 */
final class UnprovenCalls {
  private final int limit;

  /** Oldest first; guarded by this. */
  private final SequencedSet<Waiting<?, ?>> waiting = new LinkedHashSet<>();

  UnprovenCalls(int limit) {
    this.limit = limit;
  }

  <A, B> ServerCall.Listener<A> start(
      ServerCall<A, B> call, Function<ServerCall<A, B>, ServerCall.Listener<A>> handler) {
    ClosedOnce<A, B> shared = new ClosedOnce<>(call);
    Waiting<A, B> entry = new Waiting<>(shared, handler.apply(shared));
    Waiting<?, ?> oldest;
    synchronized (this) {
      waiting.add(entry);
      oldest = waiting.size() > limit ? waiting.removeFirst() : null;
    }
    if (oldest != null) {
      oldest.displace();
    }
    return entry;
  }

  /** Returns false if the call was displaced. */
  private synchronized boolean leave(Waiting<?, ?> entry) {
    return waiting.remove(entry);
  }

  private final class Waiting<A, B> extends SimpleForwardingServerCallListener<A> {
    private final ServerCall<A, B> call;

    Waiting(ServerCall<A, B> call, ServerCall.Listener<A> handler) {
      super(handler);
      this.call = call;
    }

    void displace() {
      StatusRuntimeException overload =
          Failures.toStatus(
              new KurveException(
                  ErrorCode.OVERLOAD,
                  "the request did not arrive before "
                      + limit
                      + " newer handshakes or health checks",
                  "try again later; check which clients stall their calls to this server"));
      call.close(
          overload.getStatus(),
          Objects.requireNonNullElseGet(overload.getTrailers(), Metadata::new));
    }

    /** The handler of a unary call runs here. */
    @Override
    public void onHalfClose() {
      if (leave(this)) {
        super.onHalfClose();
      }
    }

    @Override
    public void onCancel() {
      boolean _ = leave(this);
      super.onCancel();
    }

    @Override
    public void onComplete() {
      boolean _ = leave(this);
      super.onComplete();
    }
  }

  /** A call's handler may close the call while another thread displaces it. */
  private static final class ClosedOnce<A, B> extends SimpleForwardingServerCall<A, B> {
    private boolean closed;

    ClosedOnce(ServerCall<A, B> call) {
      super(call);
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
      if (!closed) {
        closed = true;
        super.close(status, trailers);
      }
    }
  }
}
