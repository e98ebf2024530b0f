package io.kurve.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import org.junit.jupiter.api.Test;

class FoundBackupTest {
  private static FoundBackup found(String fields) {
    return new KubernetesSerialization()
        .unmarshal(("{'name':'v@s'," + fields + "}").replace('\'', '"'), FoundBackup.class);
  }

  @Test
  void anUnreadableBackupIsRefusedWithItsProblem() {
    FoundBackup backup = found("'state':'unreadable','problem':'it is torn','size_bytes':null");

    assertThat(backup.obstacle(null).orElseThrow()).contains("v@s is unreadable: it is torn");
  }

  @Test
  void anEncryptedBackupNeedsASecret() {
    FoundBackup backup = found("'state':'complete','key_id':'0123'");

    assertThat(backup.obstacle(null).orElseThrow()).contains("encrypted with key 0123");
    assertThat(backup.obstacle("key")).isEmpty();
  }

  @Test
  void onlyTheRecoveryPointOfAnEncryptedFileSystemIsEncryptedAndNeedsNoSecret() {
    String complete = "'state':'complete','key_id':'0123',";
    FoundBackup ofEncrypted = found(complete + "'labels':{'kurve.io/master-key':'a'}");
    FoundBackup ofPlain = found(complete + "'labels':{}");

    assertThat(ofEncrypted.as(BackupKind.RECOVERY_POINT).obstacle(null)).isEmpty();
    assertThat(ofEncrypted.as(BackupKind.FILE_SYSTEM).obstacle(null)).isPresent();
    assertThat(ofPlain.as(BackupKind.RECOVERY_POINT).obstacle(null)).isPresent();
  }

  @Test
  void onlyAVolumeChangesItsEncryptionAndPlaintextNeedsConsent() {
    FoundBackup plain = found("'labels':{}");
    FoundBackup encrypted = found("'labels':{'kurve.io/master-key':'a'}");

    assertThat(plain.encryptionObstacle(true, false)).isEmpty();
    assertThat(encrypted.encryptionObstacle(false, false).orElseThrow()).contains("allowPlaintext");
    assertThat(encrypted.encryptionObstacle(false, true)).isEmpty();
    assertThat(encrypted.as(BackupKind.FILE_SYSTEM).encryptionObstacle(true, false)).isEmpty();
    assertThat(encrypted.as(BackupKind.FILE_SYSTEM).encryptionObstacle(false, true).orElseThrow())
        .contains("that has a masterKey");
    assertThat(plain.as(BackupKind.RECOVERY_POINT).encryptionObstacle(true, false).orElseThrow())
        .contains("that has no masterKey");
  }

  @Test
  void aPlainBackupTakesNoSecret() {
    FoundBackup backup = found("'state':'complete','key_id':null");

    assertThat(backup.obstacle("key").orElseThrow()).contains("is not encrypted");
    assertThat(backup.obstacle(null)).isEmpty();
  }
}
