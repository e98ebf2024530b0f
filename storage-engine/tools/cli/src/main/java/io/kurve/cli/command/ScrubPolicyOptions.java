package io.kurve.cli.command;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ScrubPolicy;
import io.kurve.core.metadata.Scrubbing;
import io.kurve.core.unit.ByteSize;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The scrub's options of {@code kurve cluster policy}. */
final class ScrubPolicyOptions {
  @Option(
      names = "--scrub-interval",
      paramLabel = "TIME",
      description = "how often every block is verified, such as 7d; 0 turns the schedule off",
      converter = TimeSpanConverter.class)
  @Nullable Duration interval;

  @Option(
      names = "--scrub-rate",
      paramLabel = "SIZE",
      description = "how much the scrub may read from each disk per second, such as 32MiB",
      converter = SizeConverter.class)
  @Nullable ByteSize rate;

  /** Returns the policy after the change. An MDS that predates the scrub has no schedule. */
  ScrubPolicy apply(Scrubbing scrubbing) {
    if (interval != null || rate != null) {
      return VolumeCommand.call(scrubbing.changeScrubPolicy(change()));
    }
    try {
      return VolumeCommand.call(scrubbing.scrubPolicy());
    } catch (KurveException e) {
      if (e.code() == ErrorCode.UNSUPPORTED) {
        return new ScrubPolicy(Duration.ZERO, ScrubPolicy.STANDARD.bytesPerSecond());
      }
      throw e;
    }
  }

  private ScrubPolicy.Change change() {
    try {
      return new ScrubPolicy.Change(
          Optional.ofNullable(interval), Optional.ofNullable(rate).map(ByteSize::bytes));
    } catch (IllegalArgumentException e) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          String.valueOf(e.getMessage()),
          "for example, --scrub-interval 7d --scrub-rate 32MiB",
          e);
    }
  }
}
