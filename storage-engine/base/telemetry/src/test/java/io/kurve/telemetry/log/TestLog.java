package io.kurve.telemetry.log;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.joran.spi.JoranException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;

/** A log that is configured as that of a playground's server. */
public record TestLog(LoggerContext loggers, Path file) implements AutoCloseable {
  public static TestLog in(Path folder) throws JoranException {
    Path file = folder.resolve("log");
    LoggerContext loggers = new LoggerContext();
    loggers.setMDCAdapter(new LogbackMDCAdapter());
    loggers.putProperty("kurve.log.file", file.toString());
    JoranConfigurator configurator = new JoranConfigurator();
    configurator.setContext(loggers);
    configurator.doConfigure(
        Objects.requireNonNull(TestLog.class.getResource("/logback-playground.xml")));
    return new TestLog(loggers, file);
  }

  public List<String> lines() throws IOException {
    return Files.readAllLines(file);
  }

  @Override
  public void close() {
    loggers.stop();
  }
}
