package io.kurve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.BatchTask;
import java.io.IOException;
import java.nio.file.Files;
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

  @Test
  void theOperatorsBatchRunsRealCommandsAndPrintsALineForEachTask() throws IOException {
    Files.createDirectory(folder.resolve("kurve-backups"));
    String prune =
        "{'id':'a','commands':[['backup','prune','db','--folder=%s','--label=a=b','--keep=1','--own-garbage']]}"
            .formatted(folder)
            .replace('\'', '"');
    String wrong = "{'id':'b','commands':[['backup','create','db','--small']]}".replace('\'', '"');

    assertThat(run("backup", "batch", "--small", wrong, prune)).isZero();
    assertThat(printed().lines().sorted())
        .allMatch(line -> line.startsWith(BatchTask.RESULT_PREFIX))
        .satisfiesExactly(
            line -> assertThat(line).contains("\"succeeded\":1,\"error\":null"),
            line -> assertThat(line).contains("is not the name of a snapshot"));

    assertThat(run("fs", "backup", "batch", prune.replace("[[", "[[\"fs\","))).isZero();
    assertThat(run("backup", "batch", "{}")).isEqualTo(2);
    assertThat(said()).contains("is not a task");
  }

  private String asked(String command) {
    return command + " -o json --cluster " + clusterFile;
  }
}
