package io.kurve.mds;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.Provisioning.Access;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.mds.backup.MetadataCopy;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which deleted clones skip the recycle bin. */
class RedundantClonesTest extends FileSystemFixture {
  private final SnapshotUser user = new SnapshotUser(cluster);

  enum History {
    ONLY_READ,
    WRITABLE_ONCE,
    SNAPSHOT_DELETED,
    SOURCE_DELETED,
    ROLLED_BACK,
    RETENTION_GIVEN
  }

  @BeforeEach
  void keepDeletedVolumes() {
    cluster.await(
        user.volumes()
            .changePolicy(
                new VolumeAdmin.PolicyChange(Optional.empty(), Optional.of(Duration.ofDays(1)))));
  }

  @ParameterizedTest
  @EnumSource
  void aVolumeSkipsTheBinOnlyIfItsSnapshotHasAllOfItsData(History history) {
    Volume source = user.volume("db", 64 * TestCluster.MIB, "x", 0);
    Snapshot snapshot = user.snapshot(source, "s");
    Volume clone = user.clone(snapshot, "copy");
    switch (history) {
      case WRITABLE_ONCE -> mount(clone, false);
      case SNAPSHOT_DELETED -> user.delete(snapshot);
      case SOURCE_DELETED -> user.destroy(source);
      case ROLLED_BACK -> user.rollBack(user.snapshot(clone, "own"));
      case ONLY_READ, RETENTION_GIVEN -> {}
    }
    cluster.killMdsAndRestart();
    cluster.run(Duration.ofSeconds(5));
    mount(clone, true);

    cluster.await(user.volumes().delete(clone.id(), retention(history)));
    // The provisioner repeats calls.
    cluster.await(user.volumes().delete(clone.id(), Optional.empty()));

    assertThat(hasVolumeInBin()).isEqualTo(history != History.ONLY_READ);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aWriteWithoutAPublicationCountsEvenIfTheMetadataIsOlder(boolean recovered) {
    Volume clone =
        user.clone(user.snapshot(user.volume("db", 64 * TestCluster.MIB, "x", 0), "s"), "copy");
    MetadataCopy older = cluster.exportMetadata();
    user.write("copy", "own", 0);
    if (recovered) {
      cluster.run(Duration.ofSeconds(1));
      cluster.importMetadata(older);
      cluster.recoverMetadata();
      cluster.run(Duration.ofSeconds(15));
      cluster.await(user.volumes().confirmClock());
    }

    cluster.await(user.volumes().delete(clone.id(), Optional.empty()));

    assertThat(hasVolumeInBin()).isTrue();
  }

  @ParameterizedTest
  @EnumSource
  void aFileSystemSkipsTheBinOnlyIfItsSnapshotHasAllOfItsFiles(History history) {
    SharedFileSystem source = create("web", Optional.empty());
    FileSystemSnapshot snapshot = snapshot(source, "s");
    SharedFileSystem clone = cloneOf(snapshot, "copy");
    server.unchanged = true;
    cluster.run(Duration.ofSeconds(5));
    switch (history) {
      case WRITABLE_ONCE -> server.unchanged = false;
      case SNAPSHOT_DELETED -> persist(() -> files().deleteFileSystemSnapshot(snapshot.id()));
      case SOURCE_DELETED -> delete(source);
      case ROLLED_BACK -> {
        FileSystemSnapshot own = snapshot(clone, "own");
        persist(() -> files().rollbackFileSystem("back", own.id()));
      }
      case ONLY_READ, RETENTION_GIVEN -> {}
    }

    persist(() -> files().deleteFileSystem(clone.id(), retention(history), false));

    assertThat(all().stream().anyMatch(one -> one.bin().isPresent()))
        .isEqualTo(history != History.ONLY_READ);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void nothingIsDiscardedUntilTheMetaserverKeepsNewMountsOut(boolean rollback) {
    SharedFileSystem web = create("web", Optional.empty());
    FileSystemSnapshot snapshot = snapshot(web, "s");
    server.confirmsMountPauses = false;

    CompletionStage<?> request =
        rollback
            ? files().rollbackFileSystem("back", snapshot.id())
            : files().deleteFileSystem(web.id(), Optional.of(Duration.ZERO), false);
    cluster.run(Duration.ofSeconds(1));
    assertThat(server.mountPause(web.id())).isNotZero();
    cluster.run(Duration.ofSeconds(7));

    assertThat(request.toCompletableFuture()).isCompletedExceptionally();
    assertThat(server.mountPause(web.id())).isZero();
    assertThat(cluster.await(files().fileSystemByName("web")).id()).isEqualTo(web.id());
  }

  @Test
  void aRefusedDeletionHoldsUpNoMount() {
    SharedFileSystem web = create("web", Optional.empty());
    server.sessions = List.of(new SharedFileSystem.Session(1, "node", Duration.ZERO));
    cluster.run(Duration.ofSeconds(2));

    CompletionStage<Void> deletion = files().deleteFileSystem(web.id(), Optional.empty(), false);
    cluster.run(Duration.ofMillis(1500));

    assertThat(deletion).isCompletedExceptionally();
    assertThat(server.mountPause(web.id())).isZero();
  }

  private static Optional<Duration> retention(History history) {
    return Optional.of(Duration.ofHours(1)).filter(_ -> history == History.RETENTION_GIVEN);
  }

  /** As the CSI driver does for a pod that comes and goes. */
  private void mount(Volume volume, boolean readOnly) {
    Provisioning provisioning = cluster.mds.services().provisioning();
    long epoch = cluster.await(provisioning.provisioned(volume.id())).epoch();
    cluster.await(provisioning.publish(volume.id(), epoch, "node", new Access(readOnly, false), 1));
    cluster.open(volume.name(), "node");
    cluster.await(provisioning.unpublish(volume.id(), epoch + 1, Optional.empty()));
  }

  private boolean hasVolumeInBin() {
    return cluster.await(user.volumes().list()).stream().anyMatch(use -> use.bin().isPresent());
  }
}
