package io.kurve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import org.junit.jupiter.api.Test;

final class BatchCommandTest extends CommandLineFixture {
  @Test
  void itPrintsWhatEachCommandPrintsAndGoesOnAfterARefusal() {
    assertThat(run("batch", asked("cluster status"), asked("volume info"), asked("volume list")))
        .isZero();

    assertThat(printed().lines())
        .satisfiesExactly(
            status -> assertThat(status).contains("\"health\""),
            list -> assertThat(list).contains("\"volumes\""));
    assertThat(said()).contains("kurve: ");
  }

  @Test
  void itStopsWhenTheMdsDoesNotAnswer() {
    fake.away = new KurveException(ErrorCode.UNAVAILABLE, "no MDS answers", "start one");

    assertThat(run("batch", asked("cluster status"), asked("volume list"))).isEqualTo(7);
    assertThat(printed().lines()).singleElement().asString().contains("MDS_UNREACHABLE");
  }

  private String asked(String command) {
    return command + " -o json --cluster " + clusterFile;
  }
}
