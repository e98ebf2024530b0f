package io.kurve.blockdev.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.HostReport;
import io.kurve.core.metadata.HostReport.LostWrites;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class HostReporterTest {
  private static final HostReport HEALTHY =
      new HostReport("h", "/c", Optional.empty(), Map.of(), Map.of());
  private static final HostReport TROUBLED =
      new HostReport("h", "/c", Optional.empty(), Map.of(), Map.of("f", new LostWrites(1, 1)));

  @Test
  void everyRoundReportsAlsoAfterAFailure() {
    Iterator<HostReport> found =
        List.of(HEALTHY, HEALTHY, TROUBLED, TROUBLED, HEALTHY, HEALTHY, HEALTHY).iterator();
    List<HostReport> sent = new ArrayList<>();
    HostReporter reporter =
        new HostReporter(
            found::next,
            report -> {
              sent.add(report);
              return sent.size() == 4
                  ? CompletableFuture.failedStage(
                      new KurveException(ErrorCode.UNAVAILABLE, "down", ""))
                  : CompletableFuture.allOf();
            });

    while (found.hasNext()) {
      reporter.run();
    }

    assertThat(sent)
        .containsExactly(HEALTHY, HEALTHY, TROUBLED, TROUBLED, HEALTHY, HEALTHY, HEALTHY);
  }
}
