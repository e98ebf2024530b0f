package io.kurve.metaserver.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.MetaserverRegistry.AssignmentId;
import io.kurve.core.metadata.SharedFileSystem.Report;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class LateReportsTest {
  private static final AssignmentId ID = new AssignmentId(1, 1);

  private long nowNanos;
  private final LateReports late = new LateReports(() -> nowNanos, (_, _) -> {});

  @Test
  void onlyALastingDelayIsAProblem() {
    CompletableFuture<Report> first = new CompletableFuture<>();
    assertThat(at(0, first)).isEqualTo(Report.notServing(Optional.empty()));
    assertThat(at(9, first).problem()).isEmpty();
    assertThat(at(10, first).problem())
        .hasValueSatisfying(text -> assertThat(text).contains("slowly"));

    Report answer = new Report(true, 0, 1, List.of(), Optional.empty());
    first.complete(answer);
    assertThat(at(11, first)).isEqualTo(answer);
    assertThat(at(12, new CompletableFuture<>()).problem()).isEmpty();
  }

  @Test
  void stalledReportsDelayAHeartbeatByOneSecondInAll() {
    LateReports waiting = new LateReports(() -> nowNanos, (_, wait) -> nowNanos += wait.toNanos());

    Map<AssignmentId, Report> reports =
        waiting.settle(
            Map.of(
                ID, new CompletableFuture<>(), new AssignmentId(2, 1), new CompletableFuture<>()));

    assertThat(reports).hasSize(2);
    assertThat(Duration.ofNanos(nowNanos)).hasSeconds(1);
  }

  @Test
  void heartbeatsLeaveNothingInAStalledReport() {
    LateReports waiting =
        new LateReports(() -> nowNanos, (stage, _) -> Stages.ends(stage, Duration.ofMillis(1)));
    CompletableFuture<Report> stalled = new CompletableFuture<>();
    Map<AssignmentId, CompletableFuture<Report>> asked =
        Map.of(ID, stalled, new AssignmentId(2, 1), new CompletableFuture<>());

    for (int heartbeat = 0; heartbeat < 50; heartbeat++) {
      assertThat(waiting.settle(asked)).hasSize(2);
    }

    // The timer's thread may still be removing the last wait.
    assertThat(stalled.getNumberOfDependents()).isLessThan(10);
  }

  private Report at(int seconds, CompletableFuture<Report> report) {
    nowNanos = Duration.ofSeconds(seconds).toNanos();
    return Objects.requireNonNull(late.settle(Map.of(ID, report)).get(ID));
  }
}
