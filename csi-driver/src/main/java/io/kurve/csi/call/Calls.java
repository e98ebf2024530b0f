package io.kurve.csi.call;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kurve.core.failure.KurveException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** From what a method returns or throws to the answer of a call. */
public final class Calls {

  private static final Logger LOG = LoggerFactory.getLogger(Calls.class);

  private Calls() {}

  /** What may wait for the machine. */
  public interface Work<T> {
    T run() throws IOException, InterruptedException;
  }

  /** This is the top of a call: what is refused is logged here. */
  public static <T> void answer(StreamObserver<T> out, Work<T> work) {
    CsiException refusal;
    try {
      out.onNext(work.run());
      out.onCompleted();
      return;
    } catch (CsiException e) {
      refusal = e;
    } catch (KurveException e) {
      refusal = CsiException.of(e);
    } catch (IOException e) {
      refusal = new CsiException(Status.Code.INTERNAL, e.toString(), "see dmesg on the node");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      refusal =
          new CsiException(Status.Code.UNAVAILABLE, "the driver is stopping", "retry the call");
    }
    LOG.info("{}: {}", refusal.code(), refusal.getMessage());
    out.onError(refusal.code().toStatus().withDescription(refusal.getMessage()).asException());
  }

  /**
   * Between reading and changing: a call whose caller has given up may be older than what it has
   * read.
   */
  public static void requireAwaited(String volume) {
    Deadline deadline = Context.current().getDeadline();
    if (Context.current().isCancelled() || (deadline != null && deadline.isExpired())) {
      throw new CsiException(
          Status.Code.DEADLINE_EXCEEDED,
          "the caller has given up on this call for volume " + volume,
          "retry the call");
    }
  }

  /** Whether the caller will wait at least this much longer. */
  public static boolean isAwaitedFor(Duration time) {
    Deadline deadline = Context.current().getDeadline();
    return deadline == null || deadline.timeRemaining(TimeUnit.MILLISECONDS) >= time.toMillis();
  }
}
