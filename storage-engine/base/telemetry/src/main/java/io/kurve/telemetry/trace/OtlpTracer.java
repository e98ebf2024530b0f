package io.kurve.telemetry.trace;

import io.kurve.core.Release;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.telemetry.IoSpan;
import io.kurve.core.telemetry.Span;
import io.kurve.core.telemetry.Tracer;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.exporter.otlp.http.trace.OtlpHttpSpanExporter;
import io.opentelemetry.sdk.resources.Resource;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.SpanLimits;
import io.opentelemetry.sdk.trace.export.BatchSpanProcessor;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Sends spans in batches from a thread of its own, and drops those that do not fit its queue. */
final class OtlpTracer implements Tracer {
  private static final int QUEUED_SPANS = 4096;
  private static final int LONGEST_TAG = 1024;
  private static final Duration BATCH_DELAY = Duration.ofSeconds(1);
  private static final Duration FLUSH_LIMIT = Duration.ofSeconds(1);

  private final SdkTracerProvider provider;
  private final io.opentelemetry.api.trace.Tracer spans;
  private final IoSampler sampler;
  private final IoSpans io;

  OtlpTracer(String service, String instance, TraceSettings settings) {
    RequestIds ids = new RequestIds();
    this.provider =
        SdkTracerProvider.builder()
            .setIdGenerator(ids)
            .setSpanLimits(SpanLimits.builder().setMaxAttributeValueLength(LONGEST_TAG).build())
            .addResource(
                Resource.builder()
                    .put("service.name", service)
                    .put("service.version", Release.VERSION)
                    .put("service.instance.id", instance)
                    .build())
            .addSpanProcessor(
                BatchSpanProcessor.builder(
                        OtlpHttpSpanExporter.builder().setEndpoint(settings.url()).build())
                    .setMaxQueueSize(QUEUED_SPANS)
                    .setScheduleDelay(BATCH_DELAY)
                    .build())
            .build();
    this.spans = provider.get("io.kurve");
    this.sampler = new IoSampler(settings);
    this.io = new IoSpans(spans, ids);
  }

  @Override
  public boolean isOn() {
    return true;
  }

  @Override
  public Span serve(String name, Optional<String> traceParent) {
    Context caller =
        W3CTraceContextPropagator.getInstance()
            .extract(
                Context.root(),
                traceParent.orElse(""),
                (header, key) -> key.equals("traceparent") ? header : null);
    return new LiveSpan(spans, caller, name, SpanKind.SERVER);
  }

  @Override
  public Span operation(String name) {
    return new BufferedSpan(
        name,
        ended -> {
          if (sampler.wantsOperation(ended.tookNanos())) {
            ended.send(spans);
          }
        });
  }

  @Override
  public boolean wants(AttachmentId attachment, long number, long tookNanos) {
    return sampler.wantsRequest(attachment, number, tookNanos);
  }

  @Override
  public void record(IoSpan span) {
    io.send(span);
  }

  void flush() {
    var _ = provider.forceFlush().join(FLUSH_LIMIT.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Sends the pending spans in the background. */
  void stop() {
    var _ = provider.shutdown();
  }
}
