package io.kurve.cli.command;

import static io.kurve.cli.command.VolumeCommand.call;

import io.kurve.cli.output.Console;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.Snapshots.CloneOrigin;
import io.kurve.core.metadata.Volume;
import io.kurve.core.unit.TimeSpan;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Starts to flatten a clone and reports the progress until the clone has no origin. */
record Flattening(Snapshots snapshots, Console console) {
  private static final long POLL_MILLIS = 200;
  private static final Duration SHORTEST_STALL = Duration.ofMinutes(5);

  /** A copy that is slower than this counts as stalled. */
  private static final long SLOWEST_BYTES_PER_SECOND = 1 << 20;

  /**
   * @return false if the volume had no origin to begin with
   */
  boolean run(Volume volume) throws InterruptedException {
    Optional<CloneOrigin> origin = call(snapshots.originOf(volume.id()));
    if (origin.isEmpty()) {
      return false;
    }
    call(snapshots.flatten(volume.id()));
    Duration stall =
        SHORTEST_STALL.plusSeconds(volume.sizeBytes() / 100 / SLOWEST_BYTES_PER_SECOND);
    int reported = -1;
    Instant progressed = Instant.now();
    while (origin.isPresent()) {
      int percent = origin.get().flattenedPercent().orElse(0);
      if (percent > reported) {
        reported = percent;
        progressed = Instant.now();
        console.progress("flattening " + volume.name() + ": " + percent + " %");
      } else if (Instant.now().isAfter(progressed.plus(stall))) {
        throw new KurveException(
            ErrorCode.UNAVAILABLE,
            "flattening %s has made no progress for %s"
                .formatted(volume.name(), TimeSpan.toHuman(stall)),
            "see `kurve cluster status`; the copy continues in the background");
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      origin = call(snapshots.originOf(volume.id()));
    }
    return true;
  }

  /**
   * @param kind "volume" or "file system"
   */
  static void printResult(
      Session session, OutputOption output, String kind, String name, boolean hadOrigin) {
    String outcome = hadOrigin ? " is flattened" : " has no origin: nothing to copy";
    session.print(
        output, Map.of("name", name, "flattened", true), () -> kind + " " + name + outcome);
  }
}
