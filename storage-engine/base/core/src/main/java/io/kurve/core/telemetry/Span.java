package io.kurve.core.telemetry;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A step of a traced call. The current span belongs to a thread, so code that hands work to another
 * thread passes the span on with {@link #within} or {@link #wrap}.
 */
public abstract class Span {
  private static final ScopedValue<Span> CURRENT = ScopedValue.newInstance();

  /** Stands for work that is not traced. Its methods do nothing and allocate nothing. */
  public static final Span NONE =
      new Span() {
        @Override
        public Span child(String name) {
          return this;
        }

        @Override
        public void tag(String key, String value) {}

        @Override
        public void end(Optional<String> failure) {}
      };

  public static Span current() {
    return CURRENT.orElse(NONE);
  }

  /** Starts a step in this process. */
  public abstract Span child(String name);

  /** Starts a call to another process. */
  public Span remoteCall(String name) {
    return child(name);
  }

  public abstract void tag(String key, String value);

  /** Empty unless other processes can continue this trace. */
  public Optional<Ids> ids() {
    return Optional.empty();
  }

  public abstract void end(Optional<String> failure);

  public final void end() {
    end(Optional.empty());
  }

  /** Runs the work with this span as the current one. */
  public final <T extends @Nullable Object, X extends Throwable> T within(
      ScopedValue.CallableOp<T, X> work) throws X {
    return equals(NONE) ? work.call() : ScopedValue.where(CURRENT, this).call(work);
  }

  public final Runnable wrap(Runnable task) {
    return equals(NONE) ? task : () -> ScopedValue.where(CURRENT, this).run(task);
  }

  /** In hexadecimal, as W3C Trace Context defines them. */
  public record Ids(String trace, String span, String flags) {
    public String traceParent() {
      return "00-" + trace + "-" + span + "-" + flags;
    }
  }
}
