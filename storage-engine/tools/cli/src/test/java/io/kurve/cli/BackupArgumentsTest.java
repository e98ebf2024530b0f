package io.kurve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Arguments that are refused before the bucket or the cluster is asked. */
final class BackupArgumentsTest extends CommandLineFixture {
  @ParameterizedTest
  @CsvSource({
    "backup create db, is not the name of a snapshot",
    "backup create ../db@a, is not a valid volume name",
    "backup create db@a --label daily, is malformed",
    "backup create db@a --label a=1 --label a=2, repeated",
    "backup restore db@a New, is not a valid volume name",
    "backup restore db@a, NEW",
    "backup verify db@a --id 12, is not a valid id",
    "backup verify db@a --encryption-key-file /dev/null, must have 16 to 4096 bytes",
    "backup verify db@a --encryption-key-file ., is a folder",
    "backup delete db@a/b, is not a valid snapshot name",
    "backup list --folder ., either a bucket or a folder",
    "backup restore db@a new --keep 1, needs --standby",
    "backup restore db@a new --standby --keep 0, at least 1",
    "backup claims --namespace team-.*, can match no namespace",
    "backup abandon New, is not a valid",
    "backup list db/, is not a valid volume name",
    "backup prune --keep 3, needs a label",
    "backup prune --label a=1 --keep 0, at least one backup",
    "metadata export file, either a file or a bucket",
    "metadata import file, either a file or a bucket"
  })
  void aWrongArgumentIsRefusedInOneLine(String command, String why) {
    assertThat(run((command + " --s3 http://bucket.invalid/backups").split(" ", -1))).isEqualTo(2);
    assertThat(said()).startsWith("kurve: ").contains(why).hasLineCount(1);
  }

  @Test
  void anExportToAFileIsNotSilentlyLeftUnencrypted() {
    assertThat(run("metadata", "export", "file", "--encryption-key-file", "key")).isEqualTo(2);
    assertThat(said()).contains("only a bucket or a folder takes --encryption-key-file");
  }
}
