package io.kurve.telemetry.trace;

import io.kurve.core.telemetry.Span;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** Keeps an operation's steps in memory until it is known whether the operation was slow. */
final class BufferedSpan extends Span {
  /** An operation may retry without end. */
  private static final int MOST_CHILDREN = 64;

  private final String name;
  private final Consumer<BufferedSpan> onEnd;
  private final long startNanos = System.nanoTime();
  private final Map<String, String> tags = new HashMap<>();
  private final List<BufferedSpan> endedChildren = new ArrayList<>();
  private Optional<String> failure = Optional.empty();
  private long endNanos;

  BufferedSpan(String name, Consumer<BufferedSpan> onEnd) {
    this.name = name;
    this.onEnd = onEnd;
  }

  @Override
  public Span child(String childName) {
    return new BufferedSpan(childName, this::keep);
  }

  private synchronized void keep(BufferedSpan child) {
    if (endedChildren.size() < MOST_CHILDREN) {
      endedChildren.add(child);
    }
  }

  @Override
  public synchronized void tag(String key, String value) {
    tags.put(key, value);
  }

  @Override
  public void end(Optional<String> outcome) {
    synchronized (this) {
      failure = outcome;
      endNanos = System.nanoTime();
    }
    onEnd.accept(this);
  }

  synchronized long tookNanos() {
    return endNanos - startNanos;
  }

  /** Sends this span and its children as a trace of their own. */
  void send(Tracer spans) {
    send(spans, Context.root(), Instant.now().minusNanos(System.nanoTime()));
  }

  /**
   * @param origin the time at which {@link System#nanoTime} was 0
   */
  private synchronized void send(Tracer spans, Context parent, Instant origin) {
    var span =
        spans
            .spanBuilder(name)
            .setParent(parent)
            .setStartTimestamp(origin.plusNanos(startNanos))
            .startSpan();
    tags.forEach(span::setAttribute);
    failure.ifPresent(text -> span.setStatus(StatusCode.ERROR, text));
    endedChildren.forEach(child -> child.send(spans, Context.root().with(span), origin));
    span.end(origin.plusNanos(endNanos));
  }
}
