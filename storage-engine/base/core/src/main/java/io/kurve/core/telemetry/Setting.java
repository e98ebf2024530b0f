package io.kurve.core.telemetry;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Locale;

/** The settings of a server's logs and traces, which can change while the server runs. */
public enum Setting {
  LOG_LEVEL("KURVE_LOG", "info"),
  RAFT_LOG_LEVEL("KURVE_RAFT_LOG", "error"),
  LOG_FORMAT("KURVE_LOG_FORMAT", "text"),
  TRACE_ENDPOINT("OTEL_EXPORTER_OTLP_ENDPOINT", Setting.OFF),
  TRACE_ONE_IN("KURVE_TRACE_ONE_IN", "1000"),
  TRACE_SLOW_MS("KURVE_TRACE_SLOW_MS", "100");

  public static final String OFF = "off";

  private final String variable;
  private final String defaultValue;

  Setting(String variable, String defaultValue) {
    this.variable = variable;
    this.defaultValue = defaultValue;
  }

  /** The name in the environment and in a {@link SettingsFile}. */
  public String variable() {
    return variable;
  }

  public String defaultValue() {
    return defaultValue;
  }

  /**
   * Returns the value in its canonical form.
   *
   * @throws KurveException INVALID_ARGUMENT
   */
  public String check(String value) {
    return switch (this) {
      case LOG_LEVEL, RAFT_LOG_LEVEL ->
          oneOf(value, "log level", List.of(OFF, "error", "warn", "info", "debug", "trace", "all"));
      case LOG_FORMAT -> oneOf(value, "log format", List.of("text", "json"));
      case TRACE_ENDPOINT -> endpoint(value);
      case TRACE_ONE_IN, TRACE_SLOW_MS -> number(value);
    };
  }

  private static String oneOf(String value, String what, List<String> allowed) {
    String lower = value.toLowerCase(Locale.ROOT);
    if (!allowed.contains(lower)) {
      throw invalid("'" + value + "' is not a " + what, "use one of " + String.join(", ", allowed));
    }
    return lower;
  }

  private static String number(String value) {
    if (!value.matches("[0-9]{1,9}")) {
      throw invalid("'" + value + "' is not a whole number below 10^9", "use 0 for none");
    }
    return Integer.toString(Integer.parseInt(value));
  }

  /** The error does not repeat the value, which may have a password. */
  private static String endpoint(String value) {
    if (value.equalsIgnoreCase(OFF)) {
      return OFF;
    }
    if (!isPlainHttpUrl(value)) {
      throw invalid(
          "the endpoint for traces is not an HTTP URL without a user and a query",
          "name an OTLP/HTTP receiver, such as http://collector:4318, or use off");
    }
    return value;
  }

  private static boolean isPlainHttpUrl(String value) {
    try {
      URI url = new URI(value);
      return ("http".equals(url.getScheme()) || "https".equals(url.getScheme()))
          && url.getHost() != null
          && url.getPort() <= 0xffff
          && url.getUserInfo() == null
          && url.getQuery() == null
          && url.getFragment() == null;
    } catch (URISyntaxException malformed) {
      return false;
    }
  }

  private static KurveException invalid(String text, String remedy) {
    return new KurveException(ErrorCode.INVALID_ARGUMENT, text, remedy);
  }
}
