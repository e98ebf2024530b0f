package io.kurve.core.metadata;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.unit.ByteSize;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** What each attachment of a volume may do in a second, reads and writes together. 0: no limit. */
public record RateLimits(long iops, long bytesPerSecond) {
  public static final RateLimits NONE = new RateLimits(0, 0);

  /** A lower value is most likely a forgotten unit, and would stall the volume. */
  private static final long MIN_BYTES_PER_SECOND = 4096;

  public RateLimits {
    if (iops < 0 || bytesPerSecond < 0) {
      throw new IllegalArgumentException("a rate limit can't be negative");
    }
  }

  public boolean isLimited() {
    return iops > 0 || bytesPerSecond > 0;
  }

  /** Such as {@code 500 IOPS and 20 MiB/s}. */
  public String toHuman() {
    String bandwidth = new ByteSize(bytesPerSecond).toHuman() + "/s";
    if (iops == 0) {
      return bytesPerSecond == 0 ? "none" : bandwidth;
    }
    return iops + " IOPS" + (bytesPerSecond == 0 ? "" : " and " + bandwidth);
  }

  /** An empty value leaves its limit unchanged. An unusable one is INVALID_ARGUMENT. */
  public record Update(Optional<Long> iops, Optional<Long> bytesPerSecond) {
    public Update {
      if (iops.orElse(0L) < 0) {
        throw new KurveException(
            ErrorCode.INVALID_ARGUMENT,
            "a limit of " + iops.orElseThrow() + " IOPS is negative",
            "use a positive number, or 0 for no limit");
      }
      long bytes = bytesPerSecond.orElse(0L);
      if (bytes != 0 && bytes < MIN_BYTES_PER_SECOND) {
        throw new KurveException(
            ErrorCode.INVALID_ARGUMENT,
            "a bandwidth of " + bytes + " bytes a second is below the minimum of 4KiB",
            "add a unit, as in 100MiB, or use 0 for no limit");
      }
    }

    /** Reads the limits among the parameters of a StorageClass or a VolumeAttributesClass. */
    public static Update parse(Map<String, String> parameters) {
      return new Update(
          value(
              parameters,
              StorageClassParameters.IOPS,
              Long::valueOf,
              "a whole number such as \"500\""),
          value(
              parameters,
              StorageClassParameters.BANDWIDTH,
              text -> ByteSize.parse(text).bytes(),
              "a size such as 100Mi"));
    }

    private static Optional<Long> value(
        Map<String, String> given, String name, Function<String, Long> parser, String form) {
      try {
        return Optional.ofNullable(given.get(name)).map(String::strip).map(parser);
      } catch (IllegalArgumentException _) {
        throw new KurveException(
            ErrorCode.INVALID_ARGUMENT,
            "the parameter " + name + " is '" + given.get(name) + "'",
            "use " + form + ", or \"0\" for no limit");
      }
    }

    public boolean isEmpty() {
      return iops.isEmpty() && bytesPerSecond.isEmpty();
    }

    public RateLimits applyTo(RateLimits before) {
      return new RateLimits(
          iops.orElse(before.iops()), bytesPerSecond.orElse(before.bytesPerSecond()));
    }
  }
}
