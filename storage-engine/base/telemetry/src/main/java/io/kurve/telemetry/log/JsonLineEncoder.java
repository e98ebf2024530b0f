package io.kurve.telemetry.log;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.encoder.EncoderBase;
import ch.qos.logback.core.encoder.JsonEscapeUtil;
import io.kurve.core.telemetry.Span;
import java.nio.charset.StandardCharsets;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.StringJoiner;

/** Writes each event as one JSON object on one line. Runs on the thread that logs. */
final class JsonLineEncoder extends EncoderBase<ILoggingEvent> {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSX").withZone(ZoneOffset.UTC);

  private final String role;

  JsonLineEncoder(String role) {
    this.role = role;
  }

  @Override
  public byte[] encode(ILoggingEvent event) {
    Map<String, Object> fields = new LinkedHashMap<>();
    String logger = event.getLoggerName();
    fields.put("time", TIME.format(event.getInstant()));
    fields.put("level", event.getLevel().toString());
    fields.put("role", role);
    fields.put("logger", logger.substring(logger.lastIndexOf('.') + 1));
    fields.put("thread", event.getThreadName());
    fields.put("message", String.valueOf(event.getFormattedMessage()));
    LineFields.of(event).forEach(fields::putIfAbsent);
    Span.current()
        .ids()
        .ifPresent(ids -> {
          fields.put("trace_id", ids.trace());
          fields.put("span_id", ids.span());
        });
    if (event.getThrowableProxy() != null) {
      fields.put("exception", ThrowableProxyUtil.asString(event.getThrowableProxy()).strip());
    }
    StringJoiner line = new StringJoiner(",", "{", "}\n");
    fields.forEach((key, value) ->
        line.add(quoted(key) + ":" + (value instanceof Number ? value : quoted(value.toString()))));
    return line.toString().getBytes(StandardCharsets.UTF_8);
  }

  private static String quoted(String text) {
    return '"' + JsonEscapeUtil.jsonEscapeString(text) + '"';
  }

  @Override
  public byte[] headerBytes() {
    return new byte[0];
  }

  @Override
  public byte[] footerBytes() {
    return new byte[0];
  }
}
