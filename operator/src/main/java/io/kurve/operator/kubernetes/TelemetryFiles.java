package io.kurve.operator.kubernetes;

import io.kurve.core.telemetry.Setting;
import io.kurve.core.telemetry.SettingsFile;
import io.kurve.operator.api.ClusterSpec;
import io.kurve.operator.api.LoggingSpec;
import io.kurve.operator.api.LoggingSpec.RoleLevels;
import io.kurve.operator.api.TracingSpec;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The settings files of a cluster's servers, from {@code spec.logging} and {@code spec.tracing}.
 */
final class TelemetryFiles {
  private static final Map<PodRole, Function<RoleLevels, @Nullable String>> LEVELS =
      Map.of(
          PodRole.MDS, RoleLevels::mds,
          PodRole.CHUNKSERVER, RoleLevels::chunkserver,
          PodRole.METASERVER, RoleLevels::metaserver,
          PodRole.DISK_AGENT, RoleLevels::diskAgent,
          PodRole.CLAIM_AGENT, RoleLevels::diskAgent,
          PodRole.VOLUME_HOST, RoleLevels::volumeHost,
          PodRole.KEEPER, RoleLevels::keeper);

  private TelemetryFiles() {}

  static boolean areReadBy(PodRole role) {
    return LEVELS.containsKey(role);
  }

  /** By role. A file has only what the spec sets, so that the chart's values apply otherwise. */
  static Map<String, String> of(ClusterSpec spec) {
    Optional<LoggingSpec> logging = Optional.ofNullable(spec.logging());
    Optional<TracingSpec> tracing = Optional.ofNullable(spec.tracing());
    Map<Setting, String> common = new EnumMap<>(Setting.class);
    put(common, Setting.LOG_LEVEL, logging.map(LoggingSpec::level));
    put(common, Setting.RAFT_LOG_LEVEL, logging.map(LoggingSpec::raftLevel));
    put(common, Setting.LOG_FORMAT, logging.map(LoggingSpec::format));
    put(common, Setting.TRACE_ENDPOINT, tracing.map(TracingSpec::endpoint));
    put(common, Setting.TRACE_ONE_IN, tracing.map(TracingSpec::sampleOneIn));
    put(common, Setting.TRACE_SLOW_MS, tracing.map(TracingSpec::slowMilliseconds));

    Map<String, String> files = new TreeMap<>();
    LEVELS.forEach((role, level) -> {
      Map<Setting, String> own = new EnumMap<>(common);
      put(own, Setting.LOG_LEVEL, logging.map(LoggingSpec::roles).map(level));
      files.put(role.label(), SettingsFile.format(own));
    });
    return files;
  }

  private static void put(Map<Setting, String> settings, Setting setting, Optional<?> value) {
    value.ifPresent(set -> settings.put(setting, set.toString()));
  }
}
