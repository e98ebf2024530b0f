package io.kurve.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

class BackupTimeOptionsTest {
  private static final List<BackupView> BACKUPS =
      List.of(
          backup("b", "complete", "2030-01-02T00:00:00.500Z"),
          backup("a", "complete", "2030-01-01T00:00:00Z"),
          backup("c", "unreadable", "2030-01-03T00:00:00Z"),
          backup("e", "damaged", "2030-01-05T00:00:00Z"),
          backup("f", "damaged", "2029-06-01T00:00:00Z"),
          backup("d", "incomplete", "2030-01-04T00:00:00Z"));

  @ParameterizedTest
  @CsvSource({
    "--newest, c",
    "--as-of=2030-01-02T00:00:00Z, baf",
    "--newest --as-of=2029-07-01T00:00:00Z, f",
    "--newest --as-of=2030-01-02T01:00:00+01:00, b",
    "--newest --as-of=2029-01-01T00:00:00Z, ''"
  })
  void backupsAreChosenByTheTimeOfTheirSnapshots(String arguments, String expected) {
    BackupTimeOptions options =
        CommandLine.populateCommand(new BackupTimeOptions(), arguments.split(" "));

    assertThat(String.join("", options.select(BACKUPS).stream().map(BackupView::id).toList()))
        .isEqualTo(expected);
  }

  private static BackupView backup(String id, String state, String taken) {
    return new BackupView(
        id,
        "v@" + id,
        "v",
        id,
        state,
        Optional.empty(),
        Optional.of(Instant.parse(taken)),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Map.of(),
        Optional.empty());
  }
}
