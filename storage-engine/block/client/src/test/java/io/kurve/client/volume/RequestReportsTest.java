package io.kurve.client.volume;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.kurve.client.volume.FakeChunkservers.Fate;
import io.kurve.core.data.DataReply;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.telemetry.IoSpan;
import io.kurve.core.unit.Geometry;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class RequestReportsTest {
  private static final Duration SLOW = Duration.ofMillis(200);

  private final TestVolume test = new TestVolume();
  private final byte[] block = test.bytes(Geometry.BLOCK_BYTES);

  @BeforeEach
  void mapTheFirstSegmentAndLearnItsLeader() {
    test.write(0, block);
    test.chunkservers.script = (_, _) -> new Fate.Deliver(SLOW);
  }

  private CompletionStage<Void> write(long offset) {
    return test.volume.write(offset, ByteBuffer.wrap(block));
  }

  private List<IoSpan> spans(IoSpan.Layer layer) {
    return test.tracer.spans.stream().filter(span -> span.layer() == layer).toList();
  }

  @Test
  void aSlowDiskCausesTenLinesAndThenOneInTenSeconds() {
    Logger logger = (Logger) LoggerFactory.getLogger(RequestReports.class);
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    logger.addAppender(lines);
    logger.setLevel(Level.INFO);
    try {
      IntStream.range(0, 100)
          .mapToObj(i -> write((long) i * block.length))
          .toList()
          .forEach(test::end);
      assertThat(lines.list).hasSize(10);
      test.loop.advance(Duration.ofSeconds(10));
      test.end(write(0));
      test.end(write(0));
    } finally {
      logger.detachAppender(lines);
      logger.setLevel(null);
    }

    assertThat(lines.list).hasSize(11);
    assertThat(lines.list.getLast().getFormattedMessage()).contains("; 90 more");
    assertThat(test.tracer.spans).isEmpty();
  }

  @Test
  void aWriteBehindAnotherShowsItsTimeInTheQueue() {
    test.tracer.on = true;

    List.of(write(0), write(0)).forEach(test::end);

    long each = spans(IoSpan.Layer.CALL).getFirst().tookNanos();
    assertThat(each).isGreaterThanOrEqualTo(SLOW.toNanos());
    assertThat(spans(IoSpan.Layer.REQUEST).getLast().stages())
        .containsExactly(
            new IoSpan.Stage("map", 0),
            new IoSpan.Stage("queue", each),
            new IoSpan.Stage("transfer", each));
  }

  @Test
  void theFirstWriteToASegmentShowsItsTimeAtTheMds() {
    test.tracer.on = true;

    test.end(write(Geometry.SEGMENT_BYTES));

    IoSpan request = spans(IoSpan.Layer.REQUEST).getFirst();
    assertThat(request.stages().getFirst().nanos()).isPositive();
    assertThat(request.stages().stream().mapToLong(IoSpan.Stage::nanos).sum())
        .isEqualTo(request.tookNanos());
  }

  @Test
  void aCallShowsItsTriesAndItsFailure() {
    test.tracer.on = true;
    test.chunkservers.sent.clear();
    test.chunkservers.script =
        (_, _) ->
            new Fate.Answer(
                test.chunkservers.sent.size() < 3
                    ? new DataReply.Failed(ErrorCode.OVERLOAD, Optional.empty(), "busy")
                    : new DataReply.Failed(ErrorCode.DATA_LOST, Optional.empty(), "damaged"));

    assertThat(test.awaitFailure(write(0))).isEqualTo(ErrorCode.DATA_LOST);

    IoSpan call = spans(IoSpan.Layer.CALL).getFirst();
    assertThat(call.tags())
        .containsEntry("kurve.tries", Integer.toString(test.chunkservers.sent.size()));
    assertThat(call.failure()).contains("DATA_LOST: damaged");
    assertThat(spans(IoSpan.Layer.REQUEST).getFirst().failure().orElseThrow()).contains("damaged");
  }
}
