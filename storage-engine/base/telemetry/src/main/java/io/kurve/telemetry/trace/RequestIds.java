package io.kurve.telemetry.trace;

import io.kurve.core.telemetry.IoSpan;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanId;
import io.opentelemetry.api.trace.TraceId;
import io.opentelemetry.sdk.trace.IdGenerator;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/**
 * Derives the ids of a block request's trace from the request's id. All other ids are random.
 * Servers of different releases must derive the same ids.
 */
final class RequestIds implements IdGenerator {
  private record Forced(String trace, String span) {}

  /** The SDK has no other way to choose a span's ids. */
  private final ScopedValue<Forced> forced = ScopedValue.newInstance();

  static String trace(IoSpan span) {
    UUID hash = hash(span, "trace");
    return TraceId.fromLongs(hash.getMostSignificantBits(), hash.getLeastSignificantBits());
  }

  static String request(IoSpan span) {
    return SpanId.fromLong(hash(span, "request").getMostSignificantBits());
  }

  static String call(IoSpan span) {
    return SpanId.fromLong(hash(span, "part " + span.id().part()).getMostSignificantBits());
  }

  private static UUID hash(IoSpan span, String purpose) {
    String name = span.cluster() + " " + span.id().withoutPart() + " " + purpose;
    return UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8));
  }

  Span start(SpanBuilder builder, String traceId, String spanId) {
    return ScopedValue.where(forced, new Forced(traceId, spanId)).call(builder::startSpan);
  }

  @Override
  public String generateTraceId() {
    return forced.isBound() ? forced.get().trace() : IdGenerator.random().generateTraceId();
  }

  @Override
  public String generateSpanId() {
    return forced.isBound() ? forced.get().span() : IdGenerator.random().generateSpanId();
  }
}
