package io.kurve.client.volume;

import io.kurve.core.id.AttachmentId;
import io.kurve.core.telemetry.IoSpan;
import io.kurve.core.telemetry.Tracer;
import java.util.ArrayList;
import java.util.List;

/** Wants every request while it is on. */
final class RecordingTracer implements Tracer {
  final List<IoSpan> spans = new ArrayList<>();
  boolean on;

  @Override
  public boolean isOn() {
    return on;
  }

  @Override
  public boolean wants(AttachmentId attachment, long number, long tookNanos) {
    return on;
  }

  @Override
  public void record(IoSpan span) {
    spans.add(span);
  }
}
