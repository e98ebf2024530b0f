package io.kurve.mds.metrics;

import io.prometheus.client.Collector.MetricFamilySamples;
import io.prometheus.client.GaugeMetricFamily;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/** The gauges of one scrape. */
final class Gauges {
  private final List<MetricFamilySamples> families = new ArrayList<>();

  /** Things that have one series each in several gauges. */
  final class Rows<T> {
    private final Collection<T> rows;
    private final List<String> labels;
    private final Function<T, List<String>> labelValues;

    private Rows(Collection<T> rows, List<String> labels, Function<T, List<String>> labelValues) {
      this.rows = rows;
      this.labels = labels;
      this.labelValues = labelValues;
    }

    void add(String name, String help, ToDoubleFunction<T> value) {
      GaugeMetricFamily family = family(name, help, labels);
      rows.forEach(row -> family.addMetric(labelValues.apply(row), value.applyAsDouble(row)));
    }
  }

  <T> Rows<T> rows(Collection<T> rows, List<String> labels, Function<T, List<String>> labelValues) {
    return new Rows<>(rows, labels, labelValues);
  }

  void add(String name, String help, long value) {
    families.add(new GaugeMetricFamily(name, help, (double) value));
  }

  /** The caller adds the series. */
  GaugeMetricFamily family(String name, String help, List<String> labels) {
    GaugeMetricFamily family = new GaugeMetricFamily(name, help, labels);
    families.add(family);
    return family;
  }

  List<MetricFamilySamples> families() {
    return families;
  }

  static String label(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }
}
