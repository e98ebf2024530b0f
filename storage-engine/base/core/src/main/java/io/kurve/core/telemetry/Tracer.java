package io.kurve.core.telemetry;

import io.kurve.core.id.AttachmentId;
import java.util.Optional;

/**
 * Where a process sends its traces (ADR 125). Thread-safe, and never blocks. The default methods
 * are those of a process without traces, and allocate nothing.
 */
public interface Tracer {
  Tracer OFF = new Tracer() {};

  /** The answer can change while the process runs. */
  default boolean isOn() {
    return false;
  }

  /**
   * Starts the span of a call that this process serves.
   *
   * @param traceParent the caller's W3C header; without a valid one, a new trace starts
   */
  default Span serve(String name, Optional<String> traceParent) {
    return Span.NONE;
  }

  /** Starts a trace within this process, which is kept only if it is sampled or ends up slow. */
  default Span operation(String name) {
    return Span.NONE;
  }

  /** Whether a block request is sampled or slow. All processes sample the same requests. */
  default boolean wants(AttachmentId attachment, long number, long tookNanos) {
    return false;
  }

  /** Call this only for a request that the tracer {@link #wants}. */
  default void record(IoSpan span) {}
}
