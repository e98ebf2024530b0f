package io.kurve.metaserver.server;

import static org.assertj.core.api.Assertions.assertThat;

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

  private final LateReports late = new LateReports();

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

  private Report at(int seconds, CompletableFuture<Report> report) {
    return Objects.requireNonNull(
        late.settle(Map.of(ID, report), Duration.ofSeconds(seconds).toNanos()).get(ID));
  }
}
