package io.kurve.mds;

import static io.kurve.mds.TestCluster.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.FileSystemSnapshots;
import io.kurve.core.metadata.FileSystemSnapshots.Adoption;
import io.kurve.core.metadata.FileSystems.NewFileSystem;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.CacheMode;
import io.kurve.core.security.DataKey;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.security.WrappedKey;
import io.kurve.mds.backup.MetadataCopy;
import io.kurve.mds.volume.VolumeKeyRecord;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.testkit.security.FakeMasterKeys;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** The keys of shared file systems at the MDS. */
class EncryptedFileSystemsTest extends FileSystemFixture {
  private static final MasterKeyName MASTER_KEY = new MasterKeyName("default");

  private static NewFileSystem encrypted(String name, MasterKeyName masterKey) {
    return new NewFileSystem(
        name,
        64 * MIB,
        Optional.empty(),
        CacheMode.THROUGH,
        Optional.empty(),
        Pool.DEFAULT,
        Optional.of(masterKey));
  }

  @Test
  void ruleS13ClonesAndRollbacksKeepTheKeyOfBothVolumes() {
    cluster.masterKeys.put(MASTER_KEY, 1, "first");
    SharedFileSystem home =
        persist(() -> files().createFileSystem("r", encrypted("home", MASTER_KEY)));
    WrappedKey key = home.wrappedKey().orElseThrow();
    FileSystemSnapshot snapshot = snapshot(home, "s");

    SharedFileSystem copy = cloneOf(snapshot, "copy");
    SharedFileSystem back = persist(() -> files().rollbackFileSystem("back", snapshot.id()));

    assertThat(List.of(snapshot.source(), copy, back))
        .allMatch(one -> one.wrappedKey().equals(Optional.of(key)));
    assertThat(records(VolumeKeyRecord.class))
        .hasSameSizeAs(records(VolumeRecord.class))
        .allMatch(one -> one.wrapped().equals(key));
    DataKey unwrapped = cluster.await(files().unwrapKey(key));
    persist(() -> files().deleteFileSystemSnapshot(snapshot.id()));
    delete(copy);
    delete(back);
    assertNothingIsLeft();
    assertThat(records(VolumeKeyRecord.class)).isEmpty();
    assertThat(cluster.await(files().unwrapKey(key))).isEqualTo(unwrapped);
  }

  @Test
  void ruleS13ARecoveryReplacesAnUnwrittenDataVolumeWithAnEncryptedOne() {
    cluster.masterKeys.put(MASTER_KEY, 1, "first");
    MetadataCopy backup = cluster.exportMetadata();
    SharedFileSystem home =
        persist(() -> files().createFileSystem("r", encrypted("home", MASTER_KEY)));
    cluster.run(Duration.ofSeconds(11)); // Heartbeats tell the disks that the backup is old.
    server.paused = true;
    cluster.importMetadata(backup);
    cluster.recoverMetadata();
    server.paused = false;
    assertThat(records(VolumeRecord.class)).hasSize(1);

    SharedFileSystem back = persist(() -> files().recoverFileSystem(home, "home"));

    WrappedKey key = home.wrappedKey().orElseThrow();
    assertThat(records(VolumeKeyRecord.class))
        .containsExactlyInAnyOrder(
            new VolumeKeyRecord(home.metadataVolume().id(), key),
            new VolumeKeyRecord(back.dataVolume().orElseThrow().id(), key));
    assertThat(persist(() -> files().locate(home.id()))).isEqualTo(server.address);
  }

  @Test
  void anotherClustersKeyIsUnwrappedByItsMasterKeyUnderAnyName() {
    FakeMasterKeys other = new FakeMasterKeys();
    other.put(MASTER_KEY, 1, "theirs");
    WrappedKey key = cluster.await(other.generate(MASTER_KEY));
    for (String name : List.of("a", MASTER_KEY.value(), "z")) {
      cluster.masterKeys.put(new MasterKeyName(name), 1, "ours");
    }
    assertThat(code(files().unwrapKey(key))).isEqualTo(ErrorCode.KEY_UNAVAILABLE);

    cluster.masterKeys.put(new MasterKeyName("old"), 1, "theirs");

    assertThat(cluster.await(files().unwrapKey(key))).isEqualTo(cluster.await(other.unwrap(key)));
  }

  @Test
  void ruleS13AFileSystemIsEncryptedAsRequestedOrNotCreated() {
    assertThat(code(files().createFileSystem("home", encrypted("home", MASTER_KEY))))
        .isEqualTo(ErrorCode.KEY_UNAVAILABLE);
    assertThat(all()).isEmpty();
    cluster.masterKeys.put(MASTER_KEY, 1, "first");
    Adoption ofPlainVolumes =
        new Adoption(
            encrypted("home", MASTER_KEY),
            new UUID(1, 2),
            cluster.create("m", 64 * MIB).id(),
            Optional.of(cluster.create("d", 64 * MIB).id()),
            List.of());
    assertThat(code(files().adoptFileSystem("r", ofPlainVolumes)))
        .isEqualTo(ErrorCode.INVALID_ARGUMENT);

    assertThat(create("home", Optional.empty()).masterKey()).isEmpty();

    assertThat(code(files().createFileSystem("home", encrypted("home", MASTER_KEY))))
        .isEqualTo(ErrorCode.ALREADY_EXISTS);
  }

  @Test
  void withoutItsKeyAFileSystemIsNeitherRolledBackNorCloned() {
    cluster.masterKeys.put(MASTER_KEY, 1, "first");
    SharedFileSystem home =
        persist(() -> files().createFileSystem("r", encrypted("home", MASTER_KEY)));
    FileSystemSnapshot snapshot = snapshot(home, "s");
    cluster.masterKeys.remove(MASTER_KEY, 1);

    assertThat(
            List.of(
                code(files().rollbackFileSystem("back", snapshot.id())),
                code(
                    files()
                        .cloneFileSystem(
                            "c",
                            newClone(
                                new FileSystemSnapshots.Source.OfSnapshot(snapshot.id()), "c")))))
        .containsOnly(ErrorCode.KEY_UNAVAILABLE);
    assertThat(all()).extracting(SharedFileSystem::id).containsExactly(home.id());
  }

  @Test
  void aWrappingFromBeforeARotationOpensWithoutTheRetiredVersion() {
    cluster.masterKeys.put(MASTER_KEY, 1, "first");
    WrappedKey old =
        persist(() -> files().createFileSystem("r", encrypted("home", MASTER_KEY)))
            .wrappedKey()
            .orElseThrow();
    DataKey key = cluster.await(files().unwrapKey(old));
    cluster.masterKeys.put(MASTER_KEY, 2, "second");
    eventually(() ->
        records(VolumeKeyRecord.class).stream().allMatch(one -> one.wrapped().version() == 2));
    cluster.masterKeys.remove(MASTER_KEY, 1);

    assertThat(cluster.await(files().unwrapKey(old))).isEqualTo(key);
  }
}
