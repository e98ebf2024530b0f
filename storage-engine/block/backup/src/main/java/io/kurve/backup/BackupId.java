package io.kurve.backup;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.time.Instant;
import java.util.HexFormat;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Names one run of a backup, and is never used again: 48 bits of time and 80 random bits. */
public record BackupId(String value) implements Comparable<BackupId> {
  static final String PATTERN = "[0-9a-f]{32}";
  static final int BYTES = 16;
  private static final Pattern VALID = Pattern.compile(PATTERN);
  private static final int TIME_DIGITS = 12;

  public BackupId {
    if (!VALID.matcher(value).matches()) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "'" + value + "' is not a valid id",
          "give all 32 hexadecimal digits of the id");
    }
  }

  /** Sorts after all of the earlier ids, even if this host's clock is behind. */
  static BackupId after(Stream<BackupId> earlier, Instant now, RandomGenerator random) {
    long newest = earlier.mapToLong(id -> id.time().toEpochMilli()).max().orElse(0);
    byte[] unique = new byte[BYTES - TIME_DIGITS / 2];
    random.nextBytes(unique);
    return new BackupId(
        "%012x".formatted(Math.max(now.toEpochMilli(), newest + 1))
            + HexFormat.of().formatHex(unique));
  }

  Instant time() {
    return Instant.ofEpochMilli(Long.parseLong(value, 0, TIME_DIGITS, 16));
  }

  @Override
  public int compareTo(BackupId other) {
    return value.compareTo(other.value);
  }

  @Override
  public String toString() {
    return value;
  }
}
