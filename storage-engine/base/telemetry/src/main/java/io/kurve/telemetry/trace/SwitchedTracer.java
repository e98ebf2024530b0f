package io.kurve.telemetry.trace;

import io.kurve.core.id.AttachmentId;
import io.kurve.core.telemetry.IoSpan;
import io.kurve.core.telemetry.Span;
import io.kurve.core.telemetry.Tracer;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A tracer that can be switched on and off while the server runs. It loads no class of
 * OpenTelemetry until it is first switched on.
 */
public final class SwitchedTracer implements Tracer {
  private static final Logger LOG = LoggerFactory.getLogger(SwitchedTracer.class);

  private final String service;
  private final String instance;
  private Optional<TraceSettings> settings = Optional.empty();
  private volatile @Nullable OtlpTracer on;

  public SwitchedTracer(String service, String instance) {
    this.service = service;
    this.instance = instance;
  }

  /**
   * @param wanted empty switches traces off
   */
  public synchronized void configure(Optional<TraceSettings> wanted) {
    if (wanted.equals(settings)) {
      return;
    }
    settings = wanted;
    OtlpTracer before = on;
    on = wanted.isEmpty() ? null : tryStart(wanted.get());
    if (before != null) {
      before.stop();
    }
  }

  /** A server must start, and keep following its log settings, even if it cannot trace. */
  private @Nullable OtlpTracer tryStart(TraceSettings wanted) {
    try {
      return new OtlpTracer(service, instance, wanted);
    } catch (RuntimeException e) {
      LOG.error("traces are off until their settings change: the exporter can't start", e);
      return null;
    }
  }

  /** Sends the pending spans, and waits briefly for the receiver. */
  public void flush() {
    OtlpTracer now = on;
    if (now != null) {
      now.flush();
    }
  }

  private Tracer current() {
    OtlpTracer now = on;
    return now == null ? OFF : now;
  }

  @Override
  public boolean isOn() {
    return on != null;
  }

  @Override
  public Span serve(String name, Optional<String> traceParent) {
    return current().serve(name, traceParent);
  }

  @Override
  public Span operation(String name) {
    return current().operation(name);
  }

  @Override
  public boolean wants(AttachmentId attachment, long number, long tookNanos) {
    return current().wants(attachment, number, tookNanos);
  }

  @Override
  public void record(IoSpan span) {
    current().record(span);
  }
}
