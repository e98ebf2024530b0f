package io.kurve.telemetry.log;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.RequestId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.telemetry.LogMarkers;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.Marker;
import org.slf4j.MarkerFactory;

final class ServerLogTest {
  private final AtomicLong nanos = new AtomicLong(-Duration.ofSeconds(30).toNanos());
  private final TestLog log;
  private final ServerLog server;
  private final Logger logger;

  ServerLogTest(@TempDir Path folder) throws Exception {
    log = TestLog.in(folder);
    server = new ServerLog(log.loggers(), "mds", nanos::get);
    logger = log.loggers().getLogger("io.kurve.test.Sample");
  }

  @AfterEach
  void close() {
    log.close();
  }

  private void passASecond() {
    nanos.addAndGet(Duration.ofSeconds(1).toNanos());
    server.summarizeFloods();
  }

  private JsonNode last() throws IOException {
    return new ObjectMapper().readTree(log.lines().getLast());
  }

  @Test
  void aFloodShrinksToTwoLinesInTenSecondsAndEveryLineIsCounted() throws IOException {
    server.setFormat("json");
    int total = 60 * 1000;
    for (int block = 1; block <= total; block++) {
      logger.warn("block {} is damaged", block);
      if (block % 1000 == 0) {
        passASecond();
      }
    }
    IntStream.range(0, 10).forEach(_ -> passASecond());

    long counted = 0;
    for (String line : log.lines()) {
      counted += new ObjectMapper().readTree(line).path("left_out").asLong(1);
    }
    assertThat(counted).isEqualTo(total);
    assertThat(log.lines()).hasSize(100 + 5 + 6);
    assertThat(last().get("message").asText()).endsWith("the last one: block 60000 is damaged");
    assertThat(last().get("level").asText()).isEqualTo("WARN");
  }

  @Test
  void aFloodHidesNoOtherKindOfLineAndItsOwnKindRecovers() throws IOException {
    IntStream.range(0, 500).forEach(i -> logger.info("connection {} is closed", i));
    logger.info("volume {} attached", "data");
    logger.error("connection {} is closed", "badly");
    assertThat(log.lines()).hasSize(102);

    IntStream.range(0, 100).forEach(_ -> passASecond());
    IntStream.range(0, 100).forEach(i -> logger.info("connection {} is closed", i));
    assertThat(log.lines()).hasSize(102 + 1 + 100);
  }

  @Test
  void aMarkedListIsLoggedCompletely() throws IOException {
    Marker always = MarkerFactory.getMarker(LogMarkers.ALWAYS);

    IntStream.range(0, 300).forEach(i -> logger.warn(always, "copy volume {}", i));

    assertThat(log.lines()).hasSize(300);
  }

  @Test
  void aSummaryHasTheLastLinesException() throws IOException {
    server.setFormat("json");
    IntStream.range(0, 100).forEach(_ -> logger.error("a call has failed", new IOException("old")));
    logger.error("a call has failed", new IllegalStateException("new"));

    IntStream.range(0, 10).forEach(_ -> passASecond());

    assertThat(last().get("message").asText())
        .endsWith("the last one: a call has failed: java.lang.IllegalStateException: new");
  }

  @Test
  void aFileSystemsNameAndIdHaveDifferentKeys() throws IOException {
    server.setFormat("json");

    logger.info("file system {} is served", "uploads");
    assertThat(log.lines().getLast()).endsWith("served\",\"file_system\":\"uploads\"}");

    logger.info("file system {} answers again", 12L);
    assertThat(log.lines().getLast()).endsWith("again\",\"file_system_id\":12}");
  }

  @Test
  void concatenatedMessagesAreLimitedToo() throws IOException {
    IntStream.range(0, 5000).forEach(i -> logger.warn("plain " + i));
    assertThat(log.lines()).hasSize(100);

    IntStream.range(0, 5000).forEach(i -> logger.warn("mixed " + i + ": {}", i));
    assertThat(log.lines()).hasSize(100 + 1023);
  }

  @Test
  void debugShowsEveryLineOfKurveAndNoneOfALibrary() throws IOException {
    server.setLevel("debug");

    IntStream.range(0, 300).forEach(i -> logger.warn("block {} is damaged", i));
    logger.debug("detail");
    log.loggers().getLogger("org.apache.hc.client5.http.wire").debug("Authorization: secret");

    assertThat(log.lines()).hasSize(301).last().asString().endsWith("detail");
  }

  @Test
  void aJsonLineNamesItsVolumeAndItsRequest() throws IOException {
    server.setFormat("json");

    logger
        .atInfo()
        .addKeyValue("volume", new VolumeId(3))
        .log(
            "volume '{}', {} bytes, request {}",
            "data",
            4096L,
            new RequestId(new AttachmentId(7), 1042, 2));

    assertThat(Instant.parse(last().get("time").asText())).isBeforeOrEqualTo(Instant.now());
    assertThat(log.lines().getLast())
        .contains("\"level\":\"INFO\",\"role\":\"mds\",\"logger\":\"Sample\"")
        .endsWith(
            """
            "message":"volume 'data', 4096 bytes, request 7.1042.2","volume_id":3,"volume":"data",\
            "request_id":"7.1042","request_part":2,"attachment_id":7}\
            """);
  }

  @Test
  void aCallsHandleNamesTheVolume() throws IOException {
    server.setFormat("json");
    String handle = UUID.randomUUID() + ":12";

    log.loggers().getMDCAdapter().put("volume", handle);
    logger.info("volume host {} does not answer", "node1");

    assertThat(last().get("volume_handle").asText()).isEqualTo(handle);
    assertThat(last().get("volume_id").asLong()).isEqualTo(12);
    assertThat(last().has("volume")).isFalse();
  }

  @Test
  void anyTextAndAnExceptionStayInOneJsonLine() throws IOException {
    server.setFormat("json");
    String name =
        IntStream.range(0, 300).mapToObj(Character::toString).collect(Collectors.joining()) + "🙂";

    logger.error("volume {} has failed: {}", name, null, new IOException("no \"space\""));

    assertThat(log.lines()).hasSize(1);
    assertThat(last().get("volume").asText()).isEqualTo(name);
    assertThat(last().get("exception").asText()).contains("no \"space\"", "\tat io.kurve");
  }
}
