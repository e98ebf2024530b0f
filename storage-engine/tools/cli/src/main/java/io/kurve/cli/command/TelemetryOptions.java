package io.kurve.cli.command;

import io.kurve.core.telemetry.Setting;
import io.kurve.core.text.Table;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options and the output of {@code kurve playground telemetry}. */
public final class TelemetryOptions {
  @Option(names = "--log-level", paramLabel = "LEVEL", description = "error, warn, info or debug")
  @Nullable String level;

  @Option(
      names = "--raft-log-level",
      paramLabel = "LEVEL",
      description = "the same for the Raft library")
  @Nullable String raftLevel;

  @Option(names = "--log-format", paramLabel = "FORMAT", description = "text or json")
  @Nullable String format;

  @Option(
      names = "--traces",
      paramLabel = "URL",
      description = "an OTLP/HTTP receiver, such as http://localhost:4318, or off")
  @Nullable String endpoint;

  @Option(
      names = "--trace-one-in",
      paramLabel = "N",
      description = "trace one in N I/O requests; 0 for none")
  @Nullable String oneIn;

  @Option(
      names = "--trace-slow-ms",
      paramLabel = "MS",
      description = "trace I/O requests that take this long; 0 for none")
  @Nullable String slow;

  @Option(names = "--reset", description = "remove all earlier settings")
  boolean reset;

  /** A null is a setting that the server takes from its environment, or the default. */
  record Server(
      String name,
      @Nullable String logLevel,
      @Nullable String raftLogLevel,
      @Nullable String logFormat,
      @Nullable String traces,
      @Nullable String traceOneIn,
      @Nullable String traceSlowMs) {}

  Map<Setting, String> changes() {
    Map<Setting, @Nullable String> given = new LinkedHashMap<>();
    given.put(Setting.LOG_LEVEL, level);
    given.put(Setting.RAFT_LOG_LEVEL, raftLevel);
    given.put(Setting.LOG_FORMAT, format);
    given.put(Setting.TRACE_ENDPOINT, endpoint);
    given.put(Setting.TRACE_ONE_IN, oneIn);
    given.put(Setting.TRACE_SLOW_MS, slow);
    Map<Setting, String> changes = new EnumMap<>(Setting.class);
    for (Setting setting : Setting.values()) {
      String value = given.get(setting);
      if (value != null) {
        changes.put(setting, setting.check(value));
      }
    }
    return changes;
  }

  static List<Server> servers(Map<String, Map<Setting, String>> settings) {
    return settings.entrySet().stream()
        .map(entry ->
            new Server(
                entry.getKey(),
                entry.getValue().get(Setting.LOG_LEVEL),
                entry.getValue().get(Setting.RAFT_LOG_LEVEL),
                entry.getValue().get(Setting.LOG_FORMAT),
                entry.getValue().get(Setting.TRACE_ENDPOINT),
                entry.getValue().get(Setting.TRACE_ONE_IN),
                entry.getValue().get(Setting.TRACE_SLOW_MS)))
        .toList();
  }

  static String text(List<Server> servers) {
    Table table =
        new Table("PROCESS", "LEVEL", "RAFT LEVEL", "FORMAT", "TRACES", "ONE IN", "SLOW MS");
    for (Server server : servers) {
      table.row(
          server.name(),
          shown(server.logLevel()),
          shown(server.raftLogLevel()),
          shown(server.logFormat()),
          shown(server.traces()),
          shown(server.traceOneIn()),
          shown(server.traceSlowMs()));
    }
    return table.toString();
  }

  private static String shown(@Nullable String value) {
    return Objects.requireNonNullElse(value, "-");
  }
}
