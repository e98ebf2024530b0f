package io.kurve.operator.cluster;

import io.fabric8.kubernetes.api.model.Quantity;
import java.math.BigDecimal;
import java.util.List;

/** Sizes as Kubernetes writes them. */
final class Quantities {

  private static final List<String> UNITS = List.of("Mi", "Gi", "Ti");

  private Quantities() {}

  /** One beyond all sizes is the largest. */
  static long bytes(String quantity) {
    return Quantity.getAmountInBytes(new Quantity(quantity))
        .min(BigDecimal.valueOf(Long.MAX_VALUE / 2))
        .longValue();
  }

  /** Exact for whole mebibytes, else rounded down to them. */
  static String of(long bytes) {
    long amount = bytes >> 20;
    int unit = 0;
    while (amount > 0 && amount % 1024 == 0 && unit < UNITS.size() - 1) {
      amount /= 1024;
      unit++;
    }
    return amount + UNITS.get(unit);
  }
}
