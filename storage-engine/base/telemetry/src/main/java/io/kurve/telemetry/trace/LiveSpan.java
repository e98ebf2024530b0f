package io.kurve.telemetry.trace;

import io.kurve.core.telemetry.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;
import java.util.Optional;

/** A span of a control call, which is sent when it ends. */
final class LiveSpan extends Span {
  private final Tracer spans;
  private final io.opentelemetry.api.trace.Span span;

  LiveSpan(Tracer spans, Context parent, String name, SpanKind kind) {
    this.spans = spans;
    this.span = spans.spanBuilder(name).setParent(parent).setSpanKind(kind).startSpan();
  }

  @Override
  public Span child(String name) {
    return new LiveSpan(spans, Context.root().with(span), name, SpanKind.INTERNAL);
  }

  @Override
  public Span remoteCall(String name) {
    return new LiveSpan(spans, Context.root().with(span), name, SpanKind.CLIENT);
  }

  @Override
  public void tag(String key, String value) {
    span.setAttribute(key, value);
  }

  @Override
  public Optional<Ids> ids() {
    SpanContext ids = span.getSpanContext();
    return Optional.of(new Ids(ids.getTraceId(), ids.getSpanId(), ids.getTraceFlags().asHex()));
  }

  @Override
  public void end(Optional<String> failure) {
    failure.ifPresent(text -> span.setStatus(StatusCode.ERROR, text));
    span.end();
  }
}
