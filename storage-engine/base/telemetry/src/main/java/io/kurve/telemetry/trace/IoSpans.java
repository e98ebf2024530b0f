package io.kurve.telemetry.trace;

import io.kurve.core.telemetry.IoSpan;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;
import java.time.Instant;

/** Turns what a process knows of an ended block request into spans of the request's trace. */
final class IoSpans {
  private final Tracer spans;
  private final RequestIds ids;

  IoSpans(Tracer spans, RequestIds ids) {
    this.spans = spans;
    this.ids = ids;
  }

  void send(IoSpan io) {
    Instant end = Instant.now();
    Instant time = end.minusNanos(io.tookNanos());
    Span span = start(io, spans.spanBuilder(io.name()).setStartTimestamp(time));
    span.setAttribute("kurve.request_id", io.id().withoutPart());
    io.tags().forEach(span::setAttribute);
    io.failure().ifPresent(text -> span.setStatus(StatusCode.ERROR, text));
    for (IoSpan.Stage stage : io.stages()) {
      Instant next = time.plusNanos(stage.nanos());
      spans
          .spanBuilder(stage.name())
          .setParent(Context.root().with(span))
          .setStartTimestamp(time)
          .startSpan()
          .end(next);
      time = next;
    }
    span.end(end);
  }

  private Span start(IoSpan io, SpanBuilder builder) {
    String trace = RequestIds.trace(io);
    return switch (io.layer()) {
      case REQUEST -> ids.start(builder.setNoParent(), trace, RequestIds.request(io));
      case CALL ->
          ids.start(
              builder.setParent(parent(trace, RequestIds.request(io))).setSpanKind(SpanKind.CLIENT),
              trace,
              RequestIds.call(io));
      // A random id, because a call can reach several servers, or one server twice.
      case SERVER ->
          builder
              .setParent(parent(trace, RequestIds.call(io)))
              .setSpanKind(SpanKind.SERVER)
              .startSpan();
    };
  }

  private static Context parent(String trace, String span) {
    return Context.root()
        .with(
            Span.wrap(
                SpanContext.create(trace, span, TraceFlags.getSampled(), TraceState.getDefault())));
  }
}
