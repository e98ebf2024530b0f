package io.kurve.client.volume;

import io.kurve.core.data.DataReply;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.RequestId;
import io.kurve.core.telemetry.IoSpan;
import io.kurve.core.telemetry.SlowLines;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the slow requests of one volume, and traces those that are sampled or slow. */
final class RequestReports {
  private static final Logger LOG = LoggerFactory.getLogger(RequestReports.class);

  private final VolumePorts ports;
  private final Session session;
  private final long slowNanos;
  private final SlowLines slowLines = new SlowLines();

  RequestReports(VolumePorts ports, Session session, Duration slow) {
    this.ports = ports;
    this.session = session;
    this.slowNanos = slow.toNanos();
  }

  /** The time since the request came. Is 0 while traces are off, which saves reading the clock. */
  long elapsedNanos(Request request) {
    return ports.tracer().isOn() ? ports.loop().nanoTime() - request.asked().sinceNanos() : 0;
  }

  void ended(Request request, long tookNanos) {
    if (tookNanos > slowNanos) {
      log(request, tookNanos);
    }
    if (ports.tracer().wants(session.attachment(), request.numbers().getFirst(), tookNanos)) {
      trace(request, tookNanos);
    }
  }

  void ended(Call call, DataReply reply) {
    traceCall(
        call.subject(),
        call.startedNanos(),
        reply,
        tags -> {
          tags.put("kurve.tries", Integer.toString(call.tries()));
          if (call.tries() > 1) {
            tags.put("kurve.last_error", call.lastTrouble());
          }
        });
  }

  void servedLocally(Call.Subject read, long startedNanos, DataReply reply) {
    traceCall(read, startedNanos, reply, tags -> tags.put("kurve.replica", "local"));
  }

  private void log(Request request, long tookNanos) {
    Request.Asked asked = request.asked();
    slowLines
        .admit(asked.sinceNanos() + tookNanos)
        .ifPresent(leftOut ->
            LOG.atInfo()
                .addKeyValue("volume", session.volume().id())
                .log(
                    "slow: volume '{}', {} of {} bytes at {} took {} ms, request {}{}",
                    session.volume().name(),
                    asked.operation(),
                    asked.length(),
                    asked.offset(),
                    Duration.ofNanos(tookNanos).toMillis(),
                    firstId(request),
                    leftOut));
  }

  private RequestId firstId(Request request) {
    return new RequestId(session.attachment(), request.numbers().getFirst(), 0);
  }

  private void trace(Request request, long tookNanos) {
    Request.Asked asked = request.asked();
    long mapped = request.mappedNanos();
    long began = Math.max(mapped, request.beganNanos());
    ports
        .tracer()
        .record(
            new IoSpan(
                session.cluster(),
                firstId(request),
                IoSpan.Layer.REQUEST,
                "volume " + asked.operation().name().toLowerCase(Locale.ROOT),
                tookNanos,
                List.of(
                    new IoSpan.Stage("map", mapped),
                    new IoSpan.Stage("queue", began - mapped),
                    new IoSpan.Stage("transfer", tookNanos - began)),
                Map.of(
                    "kurve.volume", session.volume().name(),
                    "kurve.offset", Long.toString(asked.offset()),
                    "kurve.bytes", Long.toString(asked.length())),
                request.failure().map(KurveException::text)));
  }

  private void traceCall(
      Call.Subject subject,
      long startedNanos,
      DataReply reply,
      Consumer<Map<String, String>> addTags) {
    if (!ports.tracer().isOn()) {
      return;
    }
    RequestId id = subject.id();
    long tookNanos = ports.loop().nanoTime() - startedNanos;
    if (!ports.tracer().wants(id.attachment(), id.number(), tookNanos)) {
      return;
    }
    Map<String, String> tags = new HashMap<>();
    tags.put("kurve.copyset", subject.place().route().copyset().toString());
    addTags.accept(tags);
    ports
        .tracer()
        .record(
            new IoSpan(
                session.cluster(),
                id,
                IoSpan.Layer.CALL,
                "call chunkserver",
                tookNanos,
                List.of(),
                tags,
                reply.failure()));
  }
}
