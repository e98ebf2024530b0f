package io.kurve.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.backup.Backup.State;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.object.InspectableStore;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Backup a is intact, and an object of the later backup b is altered. */
final class DamagedBackupsTest {
  private static final Map<String, String> DAILY = Map.of("schedule", "daily");

  private final Rig rig = new Rig();
  private final Backup intact = backUp("a", 0);
  private final Backup damaged = backUp("b", 0);
  private final String object = rig.keys(Rig.DATA + damaged.id() + ".*").getFirst();
  private final byte[] content = rig.get(object);

  @BeforeEach
  void alterObject() {
    rig.put(object, new byte[content.length]);
  }

  private Backup backUp(String name, long offset) {
    rig.snapshot(name, offset);
    return create(name);
  }

  private Backup create(String name) {
    return rig.create(
        rig.bucket,
        rig.cluster,
        new BackupCreator.Request(Rig.named(name).name(), DAILY, rig.key, false));
  }

  private Backup verify(InspectableStore view) {
    return new Backups(rig.repository(view)).verify(Rig.named("b"), rig.key, rig.progress);
  }

  private void failVerification(InspectableStore view) {
    Rig.assertFails(ErrorCode.BAD_STORE, object, () -> verify(view));
  }

  private List<Backup> prune(int keep) {
    return rig.backups().prune(Optional.empty(), DAILY, keep, Rig.WEEK).deleted();
  }

  @Test
  void aDamagedBackupDisplacesNoOtherAndIsPrunedInItsTurn() {
    failVerification(rig.bucket);

    assertThat(rig.list()).map(Backup::state).containsExactly(State.COMPLETE, State.DAMAGED);
    assertThat(prune(1)).isEmpty();
    backUp("c", Rig.MIB);
    assertThat(prune(2)).isEmpty();
    assertThat(prune(1)).map(Backup::id).containsExactly(intact.id(), damaged.id());
    rig.assertSoundAndCollectable();
  }

  @Test
  void aRepeatedBackupSharesNothingWithTheDamagedOne() {
    failVerification(rig.bucket);

    Backup repeated = create("b");

    assertThat(repeated.description().orElseThrow().parent()).isEmpty();
    assertThat(verify(rig.bucket)).isEqualTo(repeated);
    assertThat(rig.warnings).singleElement().asString().contains("failed a verification");
  }

  @Test
  void aRepairedBackupRestoresAndItsNextVerificationClearsTheMark() {
    failVerification(rig.bucket);
    rig.put(object, content);

    rig.assertRestores("b");
    verify(rig.bucket);

    assertThat(rig.list()).containsExactly(intact, damaged);
  }

  @Test
  void readOnlyKeysVerifyAndWarn() {
    FaultyBucket readOnly = rig.view().failing("(PUT|DELETE).*", ErrorCode.REFUSED);
    failVerification(readOnly);
    assertThat(rig.warnings.getLast()).contains("cannot be marked as damaged");

    failVerification(rig.bucket);
    rig.put(object, content);
    verify(readOnly);
    assertThat(rig.warnings.getLast()).contains("stays marked as damaged");
  }

  @Test
  void anOutageLeavesNoMark() {
    FaultyBucket down = rig.view().failing("GET" + Rig.DATA, ErrorCode.UNAVAILABLE);

    Rig.assertFails(ErrorCode.UNAVAILABLE, object, () -> verify(down));

    assertThat(rig.list()).containsExactly(intact, damaged);
  }

  @Test
  void aMarkThatAnEarlierReleaseLeavesBehindIsCollected() {
    rig.put("p/kurve-backups/catalog/db/" + "0".repeat(32) + ".gone.damaged", new byte[0]);

    assertThat(rig.list()).containsExactly(intact, damaged);
    rig.sweep(rig.bucket);
    assertThat(rig.keys(".*damaged")).isEmpty();
  }
}
