package io.kurve.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ChronologyTest {
  private static final Map<String, String> DAILY = Map.of("schedule", "daily");

  private final Rig rig = new Rig();

  private void snapshot(String name, Duration clockError) {
    rig.now = rig.now.plus(Duration.ofHours(1));
    rig.cluster.time = Optional.of(rig.now.plus(clockError));
    rig.snapshot(name, 0);
  }

  private void upload(String name) {
    rig.create(
        rig.bucket,
        rig.cluster,
        new BackupCreator.Request(Rig.named(name).name(), DAILY, rig.key, false));
  }

  private void backUp(String name, Duration clockError) {
    snapshot(name, clockError);
    upload(name);
  }

  private static List<String> names(List<Backup> backups) {
    return backups.stream().map(backup -> backup.name().snapshot()).toList();
  }

  private Backups.Deletion prune(int keep) {
    return rig.backups().prune(Optional.empty(), DAILY, keep, Rig.WEEK);
  }

  @ParameterizedTest
  @CsvSource({"3000, false", "3000, true", "-3000, false", "-3000, true"})
  void r2AWrongDateIsNamedAndPrunesNoLaterBackup(int days, boolean onAllHosts) {
    Duration error = Duration.ofDays(days);
    backUp("a", Duration.ZERO);
    snapshot("wrong", error);
    Instant now = rig.now;
    rig.now = onAllHosts ? now.plus(error) : now;
    upload("wrong");
    rig.now = now;

    assertThat(prune(1).warnings()).singleElement().asString().contains("db@wrong");
    assertThat(names(rig.list())).containsExactly("wrong");
    backUp("b", Duration.ZERO);
    prune(1);

    assertThat(names(rig.list())).containsExactly("b");
    rig.assertRestores("b");
  }

  @Test
  void aBackupWarnsOfAnEarlierOneFromTheFuture() {
    backUp("wrong", Duration.ofDays(3000));
    rig.warnings.clear();

    backUp("b", Duration.ZERO);

    assertThat(rig.warnings).singleElement().asString().contains("db@wrong", "in the future");
  }

  @Test
  void aWrongDateStaysInItsPlaceAfterThatDateHasPassed() {
    backUp("wrong", Duration.ofDays(1));
    backUp("b", Duration.ZERO);
    rig.now = rig.now.plus(Rig.WEEK);

    assertThat(names(prune(1).deleted())).containsExactly("wrong");
  }

  @Test
  void aLateBackupOfAnOldSnapshotOrAReadersWrongClockChangesNoOrder() {
    snapshot("a", Duration.ZERO);
    backUp("b", Duration.ZERO);
    upload("a");
    backUp("c", Duration.ZERO);

    for (Instant now : List.of(rig.now, Instant.EPOCH, rig.now.minus(Duration.ofHours(1)))) {
      assertThat(
              names(rig.list().stream().sorted(new Chronology(rig.list(), now).order()).toList()))
          .containsExactly("a", "b", "c");
    }
  }

  @Test
  void thePrunersWrongClockDeletesNoNewestBackup() {
    snapshot("old", Duration.ZERO);
    Instant between = rig.now;
    backUp("new", Duration.ZERO);
    upload("old");
    rig.now = between;

    prune(1);

    assertThat(names(rig.list())).contains("new");
  }
}
