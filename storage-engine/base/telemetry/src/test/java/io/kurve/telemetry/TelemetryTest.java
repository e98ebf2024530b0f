package io.kurve.telemetry;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.telemetry.SettingsFile;
import io.kurve.telemetry.log.TestLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;

final class TelemetryTest {
  private final Path defaults;
  private final Path own;
  private final TestLog log;
  private final Telemetry telemetry;
  private final Logger logger;

  TelemetryTest(@TempDir Path folder) throws Exception {
    defaults = folder.resolve("defaults");
    own = folder.resolve("own");
    log = TestLog.in(folder);
    Map<String, String> variables =
        Map.of("KURVE_LOG", "WARN", SettingsFile.VARIABLE, defaults + ":" + own);
    telemetry =
        new Telemetry(log.loggers(), "mds", name -> Optional.ofNullable(variables.get(name)));
    logger = log.loggers().getLogger("io.kurve.test.Sample");
  }

  @AfterEach
  void close() {
    log.close();
  }

  private void write(Path file, String text) throws IOException {
    Files.writeString(file, text);
    telemetry.refresh();
  }

  @Test
  void aLaterFileOverridesAnEarlierOneAndBothOverrideTheEnvironment() throws IOException {
    assertThat(logger.isInfoEnabled()).isFalse();

    write(defaults, "KURVE_LOG=debug\nKURVE_LOG_FORMAT=json\nKURVE_OF_THE_FUTURE=1\nnoise\n");
    assertThat(logger.isDebugEnabled()).isTrue();

    write(own, " KURVE_LOG = ERROR \r\nKURVE_RAFT_LOG=info");
    assertThat(logger.isWarnEnabled()).isFalse();
    assertThat(log.loggers().getLogger("com.alipay.sofa.Node").isInfoEnabled()).isTrue();
    assertThat(log.lines().getLast()).startsWith("{").contains("KURVE_RAFT_LOG is now info");

    Files.delete(own);
    write(defaults, "");
    assertThat(logger.isWarnEnabled()).isTrue();
    assertThat(logger.isInfoEnabled()).isFalse();
    assertThat(log.lines().getLast()).doesNotStartWith("{");
  }

  @Test
  void aWrongValueIsReportedOnceAndChangesNothingElse() throws IOException {
    write(own, "KURVE_LOG=debug");

    write(own, "KURVE_LOG=loud\nKURVE_TRACE_ONE_IN=5");
    telemetry.refresh();

    assertThat(logger.isDebugEnabled()).isTrue();
    assertThat(log.lines()).filteredOn(line -> line.contains("KURVE_LOG stays debug")).hasSize(1);
    assertThat(log.lines()).anyMatch(line -> line.endsWith("KURVE_TRACE_ONE_IN is now 5"));
  }

  @Test
  void filesThatCannotBeReadAreReportedOnce() throws IOException {
    Files.createDirectory(defaults);

    write(own, "KURVE_LOG=debug\n".repeat(10_000));
    telemetry.refresh();

    assertThat(logger.isInfoEnabled()).isFalse();
    assertThat(log.lines()).filteredOn(line -> line.contains("ignoring the settings")).hasSize(2);
  }
}
