package io.kurve.operator.kubernetes;

import io.fabric8.kubernetes.api.model.Quantity;
import java.math.BigDecimal;
import java.util.List;

/** Sizes as Kubernetes writes them. */
public final class Quantities {

  private static final List<String> UNITS = List.of("Mi", "Gi", "Ti");

  /** A KurveVolume's size has at most nine digits. */
  private static final long LARGEST_AMOUNT = 999_999_999;

  private static final long MEBIBYTE = 1 << 20;

  private Quantities() {}

  /**
   * The size that a KurveVolume can have for a quota or a claim, which may be any number of bytes.
   * The API server refuses other sizes.
   */
  public static long volumeSize(long bytes) {
    return bytes(of(Math.max(bytes, MEBIBYTE)));
  }

  /** One beyond all sizes is the largest. */
  public static long bytes(String quantity) {
    return Quantity.getAmountInBytes(new Quantity(quantity))
        .min(BigDecimal.valueOf(Long.MAX_VALUE / 2))
        .longValue();
  }

  /** Rounded down to mebibytes, or to gibibytes where that would take too many digits. */
  public static String of(long bytes) {
    long amount = bytes >> 20;
    int unit = 0;
    while (amount > 0
        && (amount % 1024 == 0 || amount > LARGEST_AMOUNT)
        && unit < UNITS.size() - 1) {
      amount /= 1024;
      unit++;
    }
    return amount + UNITS.get(unit);
  }
}
