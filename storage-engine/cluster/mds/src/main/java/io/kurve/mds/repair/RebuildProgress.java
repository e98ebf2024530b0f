package io.kurve.mds.repair;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.metadata.ChunkserverReport;
import io.kurve.core.metadata.Rebuild;
import io.kurve.core.metadata.RebuildLimits;
import io.kurve.core.time.EventLoop;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Count;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** How far the current rebuild has come since this MDS began to lead, for the cluster's status. */
final class RebuildProgress {
  /** The rate is the average over about ten seconds. */
  private static final int SAMPLES = 11;

  private final EventLoop loop;
  private final Map<ChunkserverId, Long> reportedBytes = new HashMap<>();
  private final Deque<Sample> samples = new ArrayDeque<>();
  private long startNanos;
  private long copiedBytes;
  private int done;

  private record Sample(long nanos, long copiedBytes) {}

  RebuildProgress(EventLoop loop) {
    this.loop = loop;
    this.startNanos = loop.nanoTime();
  }

  /** Nothing has to move: the next rebuild counts from zero. */
  void reset() {
    startNanos = loop.nanoTime();
    copiedBytes = 0;
    done = 0;
    samples.clear();
  }

  /** The time that replicas waited for a first target says nothing about the time they take. */
  void firstMoveBegins() {
    if (done == 0) {
      startNanos = loop.nanoTime();
    }
  }

  void moveIsDone() {
    done++;
  }

  /** Takes the latest report of each disk, once a second. */
  void sample(List<ChunkserverReport> reports) {
    for (ChunkserverReport report : reports) {
      Long before = reportedBytes.put(report.replica().chunkserver(), report.rebuiltBytes());
      // A restarted chunkserver counts from zero again.
      copiedBytes += before == null ? 0 : Math.max(0, report.rebuiltBytes() - before);
    }
    samples.addLast(new Sample(loop.nanoTime(), copiedBytes));
    if (samples.size() > SAMPLES) {
      samples.removeFirst();
    }
  }

  /**
   * @param left the replicas that have to move, including the running ones
   */
  String describe(int left, int running, RebuildLimits limits) {
    String text =
        "%s; %s in progress, %s done"
            .formatted(
                Count.of(
                    Math.max(left, running),
                    "replica needs to be rebuilt on another disk",
                    "replicas need to be rebuilt on other disks"),
                Count.of(running, "is", "are"),
                Count.of(done, "is", "are"));
    if (copiedBytes > 0) {
      text += "; %s copied, now at %s/s".formatted(size(copiedBytes), size(bytesPerSecond()));
    }
    text +=
        timeLeft(left)
            .map(time -> "; the rest will take about " + time.toSeconds() + " s")
            .orElse("");
    return limits.equals(RebuildLimits.NONE)
        ? text
        : text + "; `kurve cluster policy` limits the rebuild";
  }

  /** The same in numbers. */
  Rebuild figures(int left, int stuck, List<Rebuild.Move> running) {
    return new Rebuild(
        done,
        Math.max(left, running.size()),
        stuck,
        copiedBytes,
        copiedBytes > 0 ? bytesPerSecond() : 0,
        timeLeft(left),
        running);
  }

  private Optional<Duration> timeLeft(int left) {
    return done == 0
        ? Optional.empty()
        : Optional.of(Duration.ofNanos((loop.nanoTime() - startNanos) / done * left));
  }

  private long bytesPerSecond() {
    Sample first = samples.getFirst();
    Sample last = samples.getLast();
    long millis = Duration.ofNanos(last.nanos() - first.nanos()).toMillis();
    return (last.copiedBytes() - first.copiedBytes()) * 1000 / Math.max(1, millis);
  }

  private static String size(long bytes) {
    return new ByteSize(bytes).toHuman();
  }
}
