package io.kurve.telemetry.trace;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.RequestId;
import io.kurve.core.telemetry.IoSpan;
import io.kurve.core.telemetry.Span;
import io.kurve.telemetry.trace.OtlpReceiver.Received;
import io.opentelemetry.proto.trace.v1.Status;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class SwitchedTracerTest {
  private static final ClusterId CLUSTER = new ClusterId(new UUID(1, 2));
  private static final AttachmentId ATTACHMENT = new AttachmentId(7);
  private static final Duration SLOW = Duration.ofMillis(100);

  private final OtlpReceiver receiver = new OtlpReceiver();
  private final SwitchedTracer host = new SwitchedTracer("kurve-host", "a");
  private final SwitchedTracer disk = new SwitchedTracer("kurve-disk", "b");

  SwitchedTracerTest() throws IOException {}

  @AfterEach
  void close() {
    host.configure(Optional.empty());
    disk.configure(Optional.empty());
    receiver.close();
  }

  private void switchOn(int oneIn, Duration slow) {
    Optional<TraceSettings> settings =
        Optional.of(new TraceSettings(receiver.endpoint(), oneIn, slow));
    host.configure(settings);
    disk.configure(settings);
  }

  private static IoSpan io(
      ClusterId cluster, IoSpan.Layer layer, int part, IoSpan.Stage... stages) {
    return new IoSpan(
        cluster,
        new RequestId(ATTACHMENT, 1042, part),
        layer,
        layer.name(),
        9000,
        List.of(stages),
        Map.of("part", Integer.toString(part)),
        Optional.empty());
  }

  @Test
  void switchedOffItAllocatesNothing() {
    switchOn(1, SLOW);
    host.configure(Optional.empty());
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    assertThat(askAsTheDataPathDoes(1)).isZero();

    long before = threads.getCurrentThreadAllocatedBytes();
    long began = System.nanoTime();
    int wanted = askAsTheDataPathDoes(1_000_000);
    long took = System.nanoTime() - began;
    long bytes = threads.getCurrentThreadAllocatedBytes() - before;

    System.out.printf("off: %d bytes and %d ms for a million requests%n", bytes, took / 1_000_000);
    assertThat(wanted).isZero();
    // The compiler may make this thread resolve a constant once.
    assertThat(bytes).isLessThan(10_000);
  }

  private int askAsTheDataPathDoes(int requests) {
    int wanted = 0;
    for (int number = 1; number <= requests; number++) {
      wanted += host.isOn() || host.wants(ATTACHMENT, number, Long.MAX_VALUE) ? 1 : 0;
      Span.current().child("step").end();
    }
    return wanted;
  }

  @Test
  void twoProcessesBuildOneTraceOfARequestFromItsIdAlone() throws Exception {
    switchOn(1, SLOW);

    disk.record(
        io(
            CLUSTER,
            IoSpan.Layer.SERVER,
            2,
            new IoSpan.Stage("queue", 1000),
            new IoSpan.Stage("replicate", 8000)));
    host.record(io(CLUSTER, IoSpan.Layer.CALL, 0));
    host.record(io(CLUSTER, IoSpan.Layer.CALL, 2));
    host.record(io(CLUSTER, IoSpan.Layer.REQUEST, 0));
    host.record(io(new ClusterId(new UUID(3, 4)), IoSpan.Layer.REQUEST, 0));

    Received queue = receiver.await("host REQUEST", "host CALL", "disk SERVER", "disk queue");
    Received replicate =
        receiver.await("host REQUEST", "host CALL", "disk SERVER", "disk replicate");
    assertThat(replicate.span().getStartTimeUnixNano())
        .isEqualTo(queue.span().getEndTimeUnixNano());
    assertThat(replicate.nanos()).isEqualTo(8000);
    assertThat(receiver.await("host REQUEST", "host CALL", "disk SERVER").span().getParentSpanId())
        .isEqualTo(
            receiver
                .await(call -> call.tag("part").equals("2"), "host REQUEST", "host CALL")
                .span()
                .getSpanId());
    // Servers of different releases must agree on this.
    assertThat(queue.trace()).isEqualTo("84f03bcc536731379741ac9f0a22f6f5");
    Received other = receiver.await(root -> !root.trace().equals(queue.trace()), "host REQUEST");
    assertThat(other.tag("kurve.request_id")).isEqualTo("7.1042");
  }

  @Test
  void allProcessesSampleTheSameShareOfRequests() {
    switchOn(100, Duration.ZERO);

    assertThat(sampledBy(host)).hasSizeBetween(950, 1050).isEqualTo(sampledBy(disk));
    assertThat(sampledBy(host).stream().map(number -> number % 100).distinct())
        .hasSizeGreaterThan(50);
  }

  private static List<Long> sampledBy(SwitchedTracer tracer) {
    return LongStream.rangeClosed(1, 100_000)
        .filter(number -> tracer.wants(ATTACHMENT, number, Duration.ofHours(1).toNanos()))
        .boxed()
        .toList();
  }

  @Test
  void slowRequestsAreTracedUpToALimit() {
    switchOn(0, SLOW);
    assertThat(host.wants(ATTACHMENT, 1, SLOW.toNanos() - 1)).isFalse();

    long began = System.nanoTime();
    int traced = sampledBy(host).size();

    long refilled = (System.nanoTime() - began) / Duration.ofMillis(5).toNanos();
    assertThat((long) traced).isBetween(500L, 501 + refilled);
  }

  @Test
  void anOperationIsSentWithItsStepsOnlyIfItWasSlow() throws Exception {
    switchOn(0, Duration.ofHours(1));
    host.operation("quick").end();
    switchOn(0, Duration.ofNanos(1));

    Span slow = host.operation("slow");
    LongStream.range(0, 100).forEach(_ -> slow.child("fetch").end());
    slow.end();

    assertThat(receiver.await("host slow", "host fetch").nanos()).isNotNegative();
    assertThat(receiver.all()).hasSize(1 + 64);
  }

  @Test
  void aCallContinuesItsCallersTraceAndShowsItsFailure() throws Exception {
    switchOn(0, SLOW);
    Span root = host.serve("root", Optional.of("not a trace parent"));
    Span call = root.remoteCall("call");
    Span served = disk.serve("served", call.ids().map(Span.Ids::traceParent));

    served.within(() -> Span.current().child("step")).end(Optional.of("no space"));
    served.end();
    call.end();
    root.end();

    Status status =
        receiver.await("host root", "host call", "disk served", "disk step").span().getStatus();
    assertThat(status.getCode()).isEqualTo(Status.StatusCode.STATUS_CODE_ERROR);
    assertThat(status.getMessage()).contains("no space");
  }

  @Test
  void anExporterThatCannotStartLeavesTracesOffUntilTheNextChange() throws Exception {
    switchOn(1, SLOW);

    host.configure(Optional.of(new TraceSettings(URI.create("unknown:scheme"), 1, SLOW)));
    assertThat(host.isOn()).isFalse();

    switchOn(1, SLOW);
    host.serve("kept", Optional.empty()).end();
    assertThat(List.of(receiver.await("host kept"))).isEqualTo(receiver.all());
  }

  @Test
  void aReceiverThatNeverAnswersBlocksNoRequestAndCanBeReplaced() throws Exception {
    try (ServerSocket deaf = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
      URI endpoint = URI.create("http://127.0.0.1:" + deaf.getLocalPort() + "/v1/traces/");
      host.configure(Optional.of(new TraceSettings(endpoint, 1, SLOW)));
      LongStream.range(0, 10_000).forEach(_ -> host.serve("lost", Optional.empty()).end());
      host.flush();

      switchOn(1, SLOW);
      host.serve("kept", Optional.empty()).end();

      assertThat(List.of(receiver.await("host kept"))).isEqualTo(receiver.all());
    }
  }
}
