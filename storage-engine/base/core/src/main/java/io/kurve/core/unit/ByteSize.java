package io.kurve.core.unit;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A number of bytes as people write it: {@code 64MiB}, {@code 64Mi}, {@code 1.5g}, {@code 4096}.
 */
public record ByteSize(long bytes) {
  private static final Pattern TEXT =
      Pattern.compile(
          "(?<number>\\+?([0-9]{1,18}(\\.[0-9]{0,18})?|\\.[0-9]{1,18})(e[+-]?[0-9]{1,2})?)"
              + "[\\s\\h]*((?<prefix>[kmgtpe])i?b?|b|bytes?)?",
          Pattern.CASE_INSENSITIVE);

  private static final String[] UNITS = {"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"};

  public ByteSize {
    if (bytes < 0) {
      throw new IllegalArgumentException("a size can't be negative: " + bytes);
    }
  }

  /**
   * Every unit is a power of 1024, however it is spelled: G has always meant GiB here, and who
   * means 1000 gets enough. A fraction of a unit is rounded up to a whole byte.
   *
   * @throws IllegalArgumentException with the text and the accepted forms when it is none of them
   */
  public static ByteSize parse(String text) {
    Matcher matcher = TEXT.matcher(text.strip());
    if (!matcher.matches()) {
      throw notASize(text);
    }
    BigDecimal number = new BigDecimal(matcher.group("number"));
    String prefix = matcher.group("prefix");
    // More likely a forgotten unit than a part of a byte.
    if (prefix == null && number.stripTrailingZeros().scale() > 0) {
      throw notASize(text);
    }
    int shift = prefix == null ? 0 : "BKMGTPE".indexOf(prefix.toUpperCase(Locale.ROOT)) * 10;
    BigDecimal bytes =
        number.multiply(BigDecimal.valueOf(1L << shift)).setScale(0, RoundingMode.CEILING);
    if (bytes.compareTo(BigDecimal.valueOf(Long.MAX_VALUE)) > 0) {
      throw new IllegalArgumentException("'" + text + "' is more than 8 EiB");
    }
    return new ByteSize(bytes.longValueExact());
  }

  private static IllegalArgumentException notASize(String text) {
    return new IllegalArgumentException(
        "'" + text + "' is not a size: write a number and a unit, such as 64MiB, 64Mi or 1.5G");
  }

  public boolean isMultipleOf(long granuleBytes) {
    return bytes % granuleBytes == 0;
  }

  /** The next multiple of the granule, itself included. */
  public ByteSize roundUpTo(long granuleBytes) {
    long granules = Math.ceilDiv(bytes, granuleBytes);
    if (granules > Long.MAX_VALUE / granuleBytes) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "a size of " + bytes + " bytes, rounded up, is 8 EiB or more",
          "give a smaller size");
    }
    return new ByteSize(granules * granuleBytes);
  }

  /** {@code 1.5 GiB}: for people; programs get the bytes. */
  public String toHuman() {
    double value = bytes;
    int unit = 0;
    while (value >= 1024 && unit < UNITS.length - 1) {
      value /= 1024;
      unit++;
    }
    return value == Math.rint(value)
        ? String.format(Locale.ROOT, "%.0f %s", value, UNITS[unit])
        : String.format(Locale.ROOT, "%.1f %s", value, UNITS[unit]);
  }

  /** {@code 1536 MiB}: in the largest unit of which it is a whole number. */
  public String toExact() {
    return exact(" ");
  }

  /** {@code 1536MiB}: as one writes it on a command line. */
  public String toArgument() {
    return exact("");
  }

  private String exact(String space) {
    int unit = bytes == 0 ? 0 : Math.min(Long.numberOfTrailingZeros(bytes) / 10, 4);
    return (bytes >> (10 * unit)) + space + UNITS[unit];
  }

  @Override
  public String toString() {
    return toHuman();
  }
}
