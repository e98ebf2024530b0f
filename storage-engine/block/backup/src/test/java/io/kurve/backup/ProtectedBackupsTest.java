package io.kurve.backup;

import static io.kurve.backup.Rig.DATA;
import static io.kurve.backup.Rig.GIB;
import static io.kurve.backup.Rig.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.object.InspectableStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Backups that a restore or the bucket's policy protects from deletion. */
final class ProtectedBackupsTest {
  private static final Map<String, String> DAILY = Map.of("schedule", "daily");

  private Rig rig = twoBackups();

  private static Rig twoBackups() {
    Rig rig = new Rig();
    for (String name : List.of("a", "b")) {
      rig.snapshot(name, 0, MIB, GIB);
      rig.create(
          rig.bucket,
          rig.cluster,
          new BackupCreator.Request(Rig.named(name).name(), DAILY, rig.key, false));
    }
    return rig;
  }

  private Backups.Deletion prune(InspectableStore view) {
    return new Backups(rig.repository(view)).prune(Optional.empty(), DAILY, 1, Rig.WEEK);
  }

  private void assertRestoresOldest(InspectableStore view) {
    assertThat(rig.restore(view, Rig.named("a"), new MemoryCluster(2)).blocks)
        .isEqualTo(rig.cluster.content("a"));
  }

  private void interruptRestore() {
    FaultyBucket dying =
        rig.view()
            .before(request -> {
              if (request.matches("DELETE.*|GET" + DATA)) {
                FaultyBucket.kill();
              }
            });
    assertThat(Rig.isKilled(() -> assertRestoresOldest(dying))).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"DELETE.*", "DELETE.*/data/.*", "DELETE.*/catalog/.*", "(PUT|DELETE).*"})
  void rule51KeysThatMayNotDeleteLeaveTheBackupUsable(String denied) {
    FaultyBucket limited = rig.view().failing(denied, ErrorCode.REFUSED);
    List<Backup> before = rig.list();

    Rig.assertFails(ErrorCode.REFUSED, "no backup was deleted", () -> prune(limited));
    Rig.assertFails(ErrorCode.REFUSED, "no backup was deleted", () -> rig.delete(limited, "a"));

    assertThat(rig.list()).isEqualTo(before);
    assertRestoresOldest(limited);
    assertThat(prune(rig.bucket).deleted()).containsExactly(before.getFirst());
    rig.assertSoundAndCollectable();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void rule51ARestoreSurvivesADeletionAtAnyRequestAfterItsLease(boolean pruning) {
    FaultyBucket undisturbed = rig.view();
    assertRestoresOldest(undisturbed);
    List<String> requests = undisturbed.requests(".*");
    int leased = requests.indexOf(undisturbed.requests("PUT.*").getFirst());
    for (int request = leased + 1; request < requests.size(); request++) {
      rig = twoBackups();
      List<Backups.Deletion> deletions = new ArrayList<>();

      assertRestoresOldest(
          rig.view()
              .at(
                  request,
                  () -> deletions.add(pruning ? prune(rig.bucket) : rig.delete(rig.bucket, "a"))));

      assertThat(deletions.getFirst().warnings())
          .singleElement()
          .asString()
          .contains("being restored");
      assertThat(prune(rig.bucket).warnings()).isEmpty();
      assertThat(rig.keys(DATA)).hasSize(3);
      rig.assertSoundAndCollectable();
    }
  }

  @Test
  void rule51ARestoreThatStartsJustBeforeTheTombstoneKeepsItsObjects() {
    prune(rig.view().at("PUT.*deleted", this::interruptRestore));

    assertThat(rig.keys(DATA)).hasSize(6);
  }

  @Test
  void aVerificationIsProtectedToo() {
    FaultyBucket view = rig.view().at("GET" + DATA, () -> prune(rig.bucket));

    assertThat(new Backups(rig.repository(view)).verify(Rig.named("a"), rig.key, Rig.QUIET))
        .isIn(rig.list());
  }

  @Test
  void aLongRestoreRenewsItsLease() {
    assertRestoresOldest(
        rig.view()
            .before(request -> {
              if (request.matches("GET" + DATA)) {
                rig.now = rig.now.plus(Leases.LIFE.minusMinutes(1));
                prune(rig.bucket);
              }
            }));

    assertThat(rig.keys(".*/leases/.*")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theLeaseOfAnInterruptedRestoreEndsWithItsRepetitionOrByTime(boolean repeated) {
    interruptRestore();
    assertThat(prune(rig.bucket).deleted()).isEmpty();

    if (repeated) {
      assertRestoresOldest(rig.bucket);
    } else {
      rig.now = rig.now.plus(Leases.LIFE);
    }

    assertThat(prune(rig.bucket).deleted()).hasSize(1);
    assertThat(rig.keys(".*/leases/.*")).isEmpty();
  }

  @Test
  void aRestoreWithReadOnlyKeysWarnsAndNamesADeletionAsItsCause() {
    FaultyBucket readOnly =
        new FaultyBucket(rig.view().at("GET" + DATA, () -> prune(rig.bucket)))
            .failing("(PUT|DELETE).*", ErrorCode.REFUSED);

    Rig.assertFails(
        ErrorCode.NOT_FOUND,
        "another command deleted backup db@a",
        () -> assertRestoresOldest(readOnly));
    assertThat(rig.warnings).singleElement().asString().contains("do not delete or prune");
  }
}
