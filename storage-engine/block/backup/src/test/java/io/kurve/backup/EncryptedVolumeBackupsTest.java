package io.kurve.backup;

import static io.kurve.backup.Rig.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.backup.EncryptedVolumes.Choice;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.Pool;
import io.kurve.core.object.InspectableStore;
import io.kurve.core.security.MasterKeyName;
import io.kurve.testkit.volume.VolumeFixture;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class EncryptedVolumeBackupsTest {
  private static final Choice UNDER_OTHER = new Choice(masterKey("other"), false);
  private static final Choice PLAINTEXT = new Choice(Optional.empty(), true);

  private final Rig rig =
      new Rig(VolumeFixture.builder().sizeBytes(Rig.GIB).masterKey(masterKey("default")));
  private final MemoryCluster target = new MemoryCluster(2);

  @BeforeEach
  void useABackupKey() {
    rig.key = Rig.KEY;
  }

  @Test
  void ruleS14ABackupWithoutAKeyIsRefusedBeforeItWritesAnything() {
    rig.key = Optional.empty();

    Rig.assertFails(ErrorCode.REFUSED, "--encryption-key-file", () -> rig.backUp("a", 0));

    assertThat(rig.keys(".*")).isEmpty();
    assertThat(rig.cluster.volumeNames()).containsExactly("db");
  }

  @Test
  void backupsAreLabelledIncrementalAndRepeatable() {
    Backup first = rig.backUp("a", 0, 5 * MIB);
    Backup second = rig.backUp("b", 9 * MIB);

    Description description = second.description().orElseThrow();
    assertThat(description.labels()).isEqualTo(Map.of(EncryptedVolumes.LABEL, "default"));
    assertThat(description.parent()).contains(first.id());
    assertThat(rig.create(rig.bucket, "b").id()).isEqualTo(second.id());
  }

  @Test
  void ruleS14ARestoreNeedsOnlyTheBackupKeyAndAnyMasterKey() {
    rig.backUp("a", 0, 5 * MIB);

    assertThat(restore(rig.bucket, UNDER_OTHER).record.masterKey()).isEqualTo(masterKey("other"));
  }

  @Test
  void ruleS14ARestoreIntoPlaintextNeedsConsent() {
    rig.backUp("a", 0, 5 * MIB);

    Rig.assertFails(ErrorCode.REFUSED, "--allow-plaintext", () -> restore(rig.bucket, Choice.NONE));

    assertThat(target.volumeNames()).isEmpty();
    assertThat(restore(rig.bucket, PLAINTEXT).record.masterKey()).isEmpty();
  }

  @Test
  void ruleS14AChangedLabelIsNoConsent() {
    rig.backUp("a", 0);
    for (String name : rig.keys(".*")) {
      int label = new String(rig.get(name), StandardCharsets.ISO_8859_1).indexOf("master-key");
      if (label >= 0) {
        rig.forge(name, record -> record[label] = 'n');
      }
    }

    Rig.assertFails(ErrorCode.BAD_STORE, "db@a", () -> restore(rig.bucket, Choice.NONE));

    assertThat(target.volumeNames()).isEmpty();
  }

  @Test
  void aResumedRestoreContinuesInItsEncryptedVolume() {
    MemoryVolume partial = interrupted(UNDER_OTHER);

    Rig.assertFails(ErrorCode.REFUSED, "--master-key", () -> restore(rig.bucket, Choice.NONE));

    assertThat(restore(rig.bucket, UNDER_OTHER)).isSameAs(partial);
  }

  @Test
  void ruleS14AnEncryptedRestoreDoesNotContinueInAPlainVolume() {
    var _ = interrupted(PLAINTEXT);

    assertThat(restore(rig.bucket, UNDER_OTHER).record.masterKey()).isEqualTo(masterKey("other"));
    assertThat(target.volumeNames()).containsExactly("new");
  }

  @Test
  void anUnavailableMasterKeyKeepsThePartialVolume() {
    MemoryVolume partial = interrupted(UNDER_OTHER);
    target.beforeCall =
        call -> {
          if (call.equals("open")) {
            throw new KurveException(ErrorCode.KEY_UNAVAILABLE, "Vault is sealed", "");
          }
        };

    Rig.assertFails(ErrorCode.KEY_UNAVAILABLE, "resume", () -> restore(rig.bucket, UNDER_OTHER));

    target.beforeCall = _ -> {};
    assertThat(restore(rig.bucket, UNDER_OTHER)).isSameAs(partial);
  }

  private MemoryVolume interrupted(Choice choice) {
    rig.backUp("a", LongStream.range(0, 30).map(range -> range * MIB).toArray());
    FaultyBucket down =
        rig.view().failing("GET " + rig.keys(Rig.DATA).getLast(), ErrorCode.UNAVAILABLE);
    Rig.assertFails(ErrorCode.UNAVAILABLE, "resume", () -> restore(down, choice));
    return target.active(target.volumeNames().getFirst()).orElseThrow();
  }

  private MemoryVolume restore(InspectableStore view, Choice choice) {
    var _ =
        new BackupRestorer(rig.repository(view), target)
            .restore(Rig.named("a"), "new", Pool.DEFAULT, rig.key, choice, Rig.QUIET);
    MemoryVolume restored = target.active("new").orElseThrow();
    assertThat(restored.blocks).isEqualTo(rig.cluster.content("a"));
    return restored;
  }

  private static Optional<MasterKeyName> masterKey(String name) {
    return Optional.of(new MasterKeyName(name));
  }
}
