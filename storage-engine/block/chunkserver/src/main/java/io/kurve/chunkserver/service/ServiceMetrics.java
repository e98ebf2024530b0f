package io.kurve.chunkserver.service;

import io.kurve.chunkserver.copyset.CatchUp;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.Counter;
import io.prometheus.client.Gauge;
import io.prometheus.client.Histogram;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongConsumer;

/** What a chunkserver counts about its requests and blocks. */
public final class ServiceMetrics implements CatchUp {
  /** Where a request spends its time here; the WAL's own time is told by consensus. */
  enum Stage {
    /** From arrival until it is proposed or read. */
    QUEUE,
    /** From the proposal until it is committed and applied. */
    REPLICATE,
    /** Taking effect here, on the leader and on followers. */
    APPLY,
    /** Reading blocks. */
    DISK
  }

  /** Which end of a rebuild this disk is. */
  public enum Direction {
    SEND,
    RECEIVE
  }

  private static final double NANOS = 1e9;

  private final Map<Stage, Histogram.Child> stages = new EnumMap<>(Stage.class);
  private final Counter replies;
  private final Counter slow;
  private final Counter damaged;
  private final Counter repaired;
  private final Counter lost;
  private final Counter scrubbed;
  private final Counter caughtUp;
  private final Counter rebuildWaits;
  private final Gauge inFlight;
  private final RequestTraces traces;
  private volatile LongConsumer requestListener = _ -> {};

  public ServiceMetrics(CollectorRegistry registry) {
    this(registry, RequestTraces.OFF);
  }

  public ServiceMetrics(CollectorRegistry registry, RequestTraces traces) {
    this.traces = traces;
    Histogram times =
        Histogram.build("kurve_chunkserver_stage_seconds", "Request duration by stage.")
            .labelNames("stage")
            .exponentialBuckets(0.00001, 2, 22)
            .register(registry);
    replies =
        Counter.build("kurve_chunkserver_replies_total", "Replies by operation and outcome.")
            .labelNames("operation", "outcome")
            .register(registry);
    slow =
        Counter.build(
                "kurve_chunkserver_slow_requests_total",
                "Requests slower than the slow-request threshold.")
            .register(registry);
    damaged =
        Counter.build("kurve_chunkserver_damaged_blocks_total", "Blocks found damaged.")
            .labelNames("disk")
            .register(registry);
    repaired =
        Counter.build("kurve_chunkserver_repaired_blocks_total", "Blocks repaired from a peer.")
            .labelNames("disk")
            .register(registry);
    lost =
        Counter.build(
                "kurve_chunkserver_lost_blocks_total",
                "Reads of blocks that are damaged on all replicas.")
            .labelNames("disk")
            .register(registry);
    scrubbed =
        Counter.build("kurve_chunkserver_scrubbed_bytes_total", "Bytes that the scrub has read.")
            .labelNames("disk")
            .register(registry);
    caughtUp =
        Counter.build(
                "kurve_catch_up_bytes_total", "Bytes transferred to catch up replicas, by kind.")
            .labelNames("kind")
            .register(registry);
    rebuildWaits =
        Counter.build(
                "kurve_chunkserver_rebuild_wait_seconds_total",
                "Time that transfers for new replicas waited for clients or the rebuild limit.")
            .labelNames("direction")
            .register(registry);
    for (Direction direction : Direction.values()) {
      rebuildWaits.labels(name(direction));
    }
    inFlight =
        Gauge.build(
                "kurve_chunkserver_requests_in_flight", "Requests accepted and not yet answered.")
            .register(registry);
    for (Kind kind : Kind.values()) {
      caughtUp.labels(name(kind));
    }
    for (Stage stage : Stage.values()) {
      stages.put(stage, times.labels(name(stage)));
    }
    for (String operation : DataService.OPERATIONS) {
      replies.labels(operation, Replies.DONE);
    }
  }

  /** A disk's series are there before anything happens to it: an alarm sees the first event. */
  void watch(String disk) {
    damaged.labels(disk);
    repaired.labels(disk);
    lost.labels(disk);
    scrubbed.labels(disk);
  }

  RequestTraces traces() {
    return traces;
  }

  void took(Stage stage, long nanos) {
    Objects.requireNonNull(stages.get(stage)).observe(nanos / NANOS);
  }

  void replied(String operation, String outcome) {
    replies.labels(operation, outcome).inc();
  }

  /** The listener gets the nanoseconds from the arrival of each served request to its reply. */
  public void onRequestAnswered(LongConsumer listener) {
    requestListener = listener;
  }

  void answered(long nanos) {
    requestListener.accept(nanos);
  }

  public void rebuildWaits(Direction direction, Duration wait) {
    rebuildWaits.labels(name(direction)).inc(wait.toNanos() / NANOS);
  }

  void slowRequest() {
    slow.inc();
  }

  void damagedBlock(String disk) {
    damaged.labels(disk).inc();
  }

  void repairedBlock(String disk) {
    repaired.labels(disk).inc();
  }

  void lostBlock(String disk) {
    lost.labels(disk).inc();
  }

  void scrubbed(String disk, long bytes) {
    scrubbed.labels(disk).inc((double) bytes);
  }

  void inFlight(int requests) {
    inFlight.set(requests);
  }

  @Override
  public void received(Kind kind, long bytes) {
    caughtUp.labels(name(kind)).inc((double) bytes);
  }

  private static String name(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }
}
