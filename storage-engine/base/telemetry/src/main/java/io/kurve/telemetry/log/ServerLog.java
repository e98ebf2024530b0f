package io.kurve.telemetry.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.encoder.Encoder;
import java.util.function.LongSupplier;

/** Adds flood control to a configured log, and changes its levels and its format while it runs. */
public final class ServerLog {
  private final LoggerContext loggers;
  private final Logger root;
  private final OutputStreamAppender<ILoggingEvent> appender;
  private final Encoder<ILoggingEvent> text;
  private final Encoder<ILoggingEvent> json;
  private final FloodFilter floods;

  public ServerLog(LoggerContext loggers, String role, LongSupplier nanoTime) {
    this.loggers = loggers;
    this.root = loggers.getLogger(Logger.ROOT_LOGGER_NAME);
    this.appender = (OutputStreamAppender<ILoggingEvent>) root.iteratorForAppenders().next();
    this.text = appender.getEncoder();
    this.json = new JsonLineEncoder(role);
    this.floods = new FloodFilter(loggers, nanoTime);
    appender.addFilter(floods);
  }

  /** Libraries stay at INFO: below that, the S3 client logs its credentials and the users' data. */
  public void setLevel(String name) {
    Level level = Level.toLevel(name);
    loggers.getLogger("io.kurve").setLevel(level);
    root.setLevel(level.isGreaterOrEqual(Level.INFO) ? level : Level.INFO);
  }

  public void setRaftLevel(String name) {
    loggers.getLogger("com.alipay").setLevel(Level.toLevel(name));
  }

  public void setFormat(String name) {
    appender.setEncoder(name.equals("json") ? json : text);
  }

  /** Call this about once a second. */
  public void summarizeFloods() {
    floods.summarize();
  }
}
