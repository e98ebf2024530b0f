package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kurve.dist.MetricsReference;
import io.kurve.dist.MetricsReference.Metric;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** What the servers of a playground export while a volume and a file system come and go. */
@ExtendWith(SharedPlayground.class)
@Order(SharedPlayground.ORDER)
final class MetricsIT {
  private final TestPlayground playground;

  MetricsIT(TestPlayground playground) {
    this.playground = playground;
  }

  @Test
  void volumesHaveTheDocumentedSeriesUntilTheyAreDeleted(@TempDir Path mount) throws Exception {
    playground.upAgain();
    playground.awaitWhole();
    playground.json("volume", "create", "metered", "--size", "32MiB");
    String device = playground.json("volume", "attach", "metered").get("device").asText();
    playground.json("fs", "create", "metered-files", "--size", "16MiB");
    playground.json("fs", "mount", "metered-files", mount.toString());
    try {
      Shell.run("dd", "if=/dev/urandom", "of=" + device, "bs=64k", "count=3", "oflag=direct").ok();
      Files.write(mount.resolve("file"), new byte[5000]);
      playground.json("snapshot", "create", "metered@first");

      assertThat(written("kurve_blockdev_bytes_total", "metered")).isEqualTo(3 << 16);
      assertThat(written("kurve_fsclient_io_bytes_total", "metered-files")).isEqualTo(5000);
      assertThat(playground.metric("mds-1", "kurve_cluster_health", "")).isZero();
      assertThat(playground.metric("mds-1", "kurve_pool_capacity_bytes", ""))
          .isEqualTo(playground.json("cluster", "status").get("capacity_bytes").asDouble());
      assertAsDocumented(allMetrics());
      playground.json("snapshot", "delete", "metered@first");
    } finally {
      playground.json("fs", "unmount", mount.toString());
      playground.json("fs", "delete", "metered-files", "--retention", "0");
      playground.json("volume", "detach", "metered");
      playground.json("volume", "delete", "metered", "--retention", "0");
    }

    assertThat(allMetrics().lines()).noneMatch(line -> line.contains("metered"));
  }

  private double written(String metric, String volume) throws Exception {
    return playground.metric("host-1", metric, "volume=\"" + volume + "\",operation=\"write\"");
  }

  private String allMetrics() throws Exception {
    StringBuilder all = new StringBuilder();
    for (JsonNode process : playground.status().get("processes")) {
      if (process.hasNonNull("metrics")) {
        all.append(TestPlayground.metricsAt(process.get("metrics").asText()));
      }
    }
    return all.toString();
  }

  private static void assertAsDocumented(String exported) throws Exception {
    Map<String, Metric> documented = MetricsReference.withoutTheOperators();
    assertThat(
            matches("(?m)^# TYPE (kurve_\\w+)(?<!_created) (\\w+)", exported)
                .map(type -> type.group(1) + " " + type.group(2))
                .distinct())
        .containsExactlyInAnyOrderElementsOf(
            documented.entrySet().stream()
                .map(row -> row.getKey() + " " + row.getValue().type())
                .toList());
    documented.forEach((name, metric) ->
        assertThat(labelSets(name + (metric.type().equals("histogram") ? "_count" : ""), exported))
            .as("the labels of " + name)
            .isSubsetOf(metric.labels()));
  }

  /** Empty for a counter of errors that have not happened. */
  private static List<String> labelSets(String series, String exported) {
    return matches("(?m)^" + series + "(\\{.*})? ", exported)
        .map(sample ->
            matches("(\\w+)=\"[^\"]*\"", Objects.requireNonNullElse(sample.group(1), ""))
                .map(label -> label.group(1))
                .collect(Collectors.joining(",")))
        .distinct()
        .toList();
  }

  private static Stream<MatchResult> matches(String pattern, String text) {
    return Pattern.compile(pattern).matcher(text).results();
  }
}
