package io.kurve.chunkserver.service;

import io.kurve.core.data.DataReply;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.RequestId;
import io.kurve.core.telemetry.IoSpan;
import io.kurve.core.telemetry.Tracer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** Adds a chunkserver's stages to the traces of sampled and slow requests. */
public record RequestTraces(Tracer tracer, ClusterId cluster, String disk) {
  static final RequestTraces OFF = new RequestTraces(Tracer.OFF, new ClusterId(new UUID(0, 0)), "");

  /** The work of a leader, after a request has left the queue. */
  enum Work {
    READ("chunkserver read", "disk"),
    CHANGE("chunkserver write", "replicate");

    private final String span;
    private final String stage;

    Work(String span, String stage) {
      this.span = span;
      this.stage = stage;
    }
  }

  void answered(
      Work work, RequestId id, Arrival arrival, long beganNanos, long nowNanos, DataReply reply) {
    if (tracer.wants(id.attachment(), id.number(), arrival.tookNanos(nowNanos))) {
      record(
          id,
          work.span,
          nowNanos - arrival.atNanos(),
          List.of(
              new IoSpan.Stage("queue", beganNanos - arrival.atNanos()),
              new IoSpan.Stage(work.stage, nowNanos - beganNanos)),
          reply.failure());
    }
  }

  /** A step of any replica that has just ended, and was slow. */
  void slowStep(String name, RequestId id, long tookNanos) {
    if (tracer.wants(id.attachment(), id.number(), tookNanos)) {
      record(id, name, tookNanos, List.of(), Optional.empty());
    }
  }

  private void record(
      RequestId id,
      String name,
      long tookNanos,
      List<IoSpan.Stage> stages,
      Optional<String> failure) {
    Map<String, String> tags = Map.of("kurve.disk", disk);
    tracer.record(
        new IoSpan(cluster, id, IoSpan.Layer.SERVER, name, tookNanos, stages, tags, failure));
  }
}
