package io.kurve.telemetry;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import io.kurve.core.failure.KurveException;
import io.kurve.core.telemetry.Setting;
import io.kurve.core.telemetry.SettingsFile;
import io.kurve.core.telemetry.Tracer;
import io.kurve.telemetry.log.ServerLog;
import io.kurve.telemetry.trace.SwitchedTracer;
import io.kurve.telemetry.trace.TraceSettings;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.slf4j.LoggerFactory;

/**
 * Keeps a server's logs and traces in line with their settings (ADR 124). A wrong setting is logged
 * and ignored, because it must not stop a storage server.
 *
 * <pre>
 *   defaults  &lt;  environment  &lt;  settings files, which are read once a second
 * </pre>
 */
public final class Telemetry {
  private static final Duration PAUSE = Duration.ofSeconds(1);

  /** These have no spans to send, and a keeper has no memory to spare for an exporter. */
  private static final Set<String> UNTRACED = Set.of("keeper", "disk-agent", "operator");

  private final String role;
  private final Logger log;
  private final ServerLog serverLog;
  private final SwitchedTracer tracer;
  private final List<Path> files;
  private final Map<Setting, String> environment = new EnumMap<>(Setting.class);
  private final Map<Setting, String> current = new EnumMap<>(Setting.class);
  private List<String> problems = List.of();

  /** The exporter has threads, so it waits for {@link #start}. */
  private boolean tracing;

  Telemetry(LoggerContext loggers, String role, Function<String, Optional<String>> variables) {
    this.role = role;
    this.log = loggers.getLogger(Telemetry.class);
    // A change is confirmed at every level.
    log.setLevel(Level.INFO);
    this.serverLog = new ServerLog(loggers, role, System::nanoTime);
    String host = variables.apply("HOSTNAME").orElse("localhost");
    this.tracer = new SwitchedTracer("kurve-" + role, host + "/" + ProcessHandle.current().pid());
    this.files = variables.apply(SettingsFile.VARIABLE).map(SettingsFile::paths).orElse(List.of());
    for (Setting setting : Setting.values()) {
      current.put(setting, setting.defaultValue());
      environment.put(setting, variables.apply(setting.variable()).orElse(setting.defaultValue()));
    }
    applyToLog();
    refresh();
  }

  /** Starts no thread yet. */
  public static Telemetry ofThisProcess(String role) {
    return ofThisProcess(role, System.getenv());
  }

  /** For a process whose traces nobody wants, whatever its caller has exported. */
  public static Telemetry withoutEnvironment(String role) {
    return ofThisProcess(role, Map.of());
  }

  private static Telemetry ofThisProcess(String role, Map<String, String> environment) {
    return new Telemetry(
        (LoggerContext) LoggerFactory.getILoggerFactory(),
        role,
        name ->
            Optional.ofNullable(System.getProperty(name, environment.get(name)))
                .map(String::strip)
                .filter(value -> !value.isEmpty()));
  }

  /** Follows the settings until the process ends. */
  public Tracer start() {
    tracing = !UNTRACED.contains(role);
    applyToTracer();
    Runtime.getRuntime().addShutdownHook(new Thread(tracer::flush, "flush-traces"));
    Thread.ofPlatform().daemon().name("telemetry").start(this::watch);
    return tracer;
  }

  private void watch() {
    try {
      while (true) {
        Thread.sleep(PAUSE);
        refresh();
        serverLog.summarizeFloods();
      }
    } catch (InterruptedException ended) {
      Thread.currentThread().interrupt();
    }
  }

  void refresh() {
    List<String> found = new ArrayList<>();
    Map<Setting, String> changes = new EnumMap<>(Setting.class);
    for (Map.Entry<Setting, String> wanted : read(found).entrySet()) {
      Setting setting = wanted.getKey();
      try {
        String value = setting.check(wanted.getValue());
        if (!value.equals(current.put(setting, value))) {
          changes.put(setting, value);
        }
      } catch (KurveException invalid) {
        found.add(setting.variable() + " stays " + value(setting) + ": " + invalid.oneLine());
      }
    }
    if (!changes.isEmpty()) {
      applyToLog();
      applyToTracer();
      changes.forEach((setting, value) -> log.info("{} is now {}", setting.variable(), value));
    }
    found.stream().filter(one -> !problems.contains(one)).forEach(one -> log.warn("{}", one));
    problems = found;
  }

  private Map<Setting, String> read(List<String> found) {
    Map<Setting, String> wanted = new EnumMap<>(environment);
    for (Path file : files) {
      try {
        wanted.putAll(SettingsFile.read(file));
      } catch (IOException e) {
        found.add("ignoring the settings in " + file + ", which can't be read: " + e);
      }
    }
    return wanted;
  }

  private void applyToLog() {
    serverLog.setFormat(value(Setting.LOG_FORMAT));
    serverLog.setLevel(value(Setting.LOG_LEVEL));
    serverLog.setRaftLevel(value(Setting.RAFT_LOG_LEVEL));
  }

  private void applyToTracer() {
    tracer.configure(
        Optional.of(value(Setting.TRACE_ENDPOINT))
            .filter(endpoint -> tracing && !endpoint.equals(Setting.OFF))
            .map(endpoint ->
                new TraceSettings(
                    URI.create(endpoint),
                    Integer.parseInt(value(Setting.TRACE_ONE_IN)),
                    Duration.ofMillis(Integer.parseInt(value(Setting.TRACE_SLOW_MS))))));
  }

  private String value(Setting setting) {
    return Objects.requireNonNull(current.get(setting));
  }
}
