package io.kurve.mds;

import static io.kurve.mds.TestCluster.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.metadata.DiskCopies.CopyPiece;
import io.kurve.core.metadata.DiskCopies.CopyStatus;
import io.kurve.core.metadata.DiskLabels;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.SavedClaim;
import io.kurve.core.metadata.Volume;
import io.kurve.mds.backup.MetadataCopy;
import io.kurve.testkit.volume.VolumeFixture;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** When the leader copies the metadata, and to which disks. */
final class DiskCopyWriterTest {
  private TestCluster cluster = TestCluster.started(3, 4);

  private FakeMetadataCopies copies() {
    return cluster.chunkservers.copies;
  }

  private MetadataCopy copyOn(int disk) {
    return MetadataCopy.decode(
        "the copy",
        Objects.requireNonNull(copies().stored.get(cluster.disk(disk).store)).stream()
            .map(CopyPiece::data)
            .toList(),
        Tables.codec());
  }

  @Test
  void aChangeReachesTheDisksWithinTenSeconds() {
    cluster.awaitCurrentCopies();
    cluster.create("v", 16 * MIB);
    assertThat(cluster.status().metadataCopies()).isEqualTo(new CopyStatus(3, false, 0));

    cluster.run(Duration.ofSeconds(10));

    assertThat(cluster.status().metadataCopies()).isEqualTo(new CopyStatus(3, true, 0));
    assertThat(copyOn(3).volumes()).isEqualTo(1);
  }

  @Test
  void usingAVolumeCausesOnlyTheHourlyCopy() {
    Volume volume = cluster.create("v", 16 * MIB);
    cluster.awaitCurrentCopies();
    int before = copies().written;

    cluster.await(
        cluster
            .mds
            .services()
            .metadata()
            .segment(volume.id(), cluster.open("v", "host").attachment(), 0, true));
    cluster.run(Duration.ofMinutes(59));
    assertThat(copies().written).isEqualTo(before);

    cluster.run(Duration.ofMinutes(2));
    assertThat(copies().written).isEqualTo(before + 3);
  }

  @Test
  void fiveServersInAllZonesKeepACopyAndALostHolderIsReplaced() {
    cluster.addDisk(4, "server-1");
    cluster.addDisk(5, "server-5");
    cluster.addDisk(6, "server-6");
    cluster.addDisk(
        7, "server-7", disk -> disk.labels = new DiskLabels(Pool.DEFAULT, Optional.of("far")));
    cluster.run(Duration.ofSeconds(20));
    assertThat(holdersOfNewVolume("a")).containsExactly(1, 2, 3, 5, 7);

    cluster.stop(cluster.disk(2));
    cluster.run(Duration.ofSeconds(20));
    assertThat(copyOn(6).volumes()).isEqualTo(1);
    assertThat(holdersOfNewVolume("b")).containsExactly(1, 3, 5, 6, 7);
  }

  private List<Integer> holdersOfNewVolume(String name) {
    long before = cluster.store.revision();
    cluster.create(name, 16 * MIB);
    cluster.awaitCurrentCopies();
    return IntStream.rangeClosed(1, 7)
        .filter(disk -> copies().revisionOn(cluster.disk(disk).store) > before)
        .boxed()
        .toList();
  }

  @Test
  void aFailingDiskIsReportedAfterFiveMinutesAndDelaysNoOtherDisk() {
    copies().failing.put(cluster.disk(2).store, ErrorCode.NO_SPACE);
    cluster.create("v", 16 * MIB);
    cluster.run(Duration.ofMinutes(4));
    assertThat(copyOn(3).volumes()).isEqualTo(1);
    assertThat(cluster.status().reasons()).isEmpty();

    cluster.run(Duration.ofMinutes(2));
    assertThat(cluster.status().reasons())
        .singleElement()
        .asString()
        .contains("NO_METADATA_COPY", "disk-2");

    copies().failing.clear();
    cluster.awaitCurrentCopies();
    assertThat(cluster.status().reasons()).isEmpty();
  }

  @Test
  void copiesBeginWithFormatFour() {
    cluster = TestCluster.startedInFormatOne(3, 4);
    cluster.await(cluster.mds.services().formatUpgrade().upgradeFormat(3));
    cluster.run(Duration.ofSeconds(20));
    assertThat(copies().stored).isEmpty();
    assertThat(cluster.status().metadataCopies()).isEqualTo(CopyStatus.NONE);

    cluster.await(cluster.mds.services().formatUpgrade().upgradeFormat(4));
    cluster.awaitCurrentCopies();
    assertThat(copies().stored).hasSize(3);
  }

  @Test
  void rule57AnOlderExportReplacesTheCopiesOnlyOnceItsRecoveryIsAcceptedAndComplete() {
    MetadataCopy export = cluster.exportMetadata();
    cluster.create("newer", 16 * MIB);
    cluster.awaitCurrentCopies();

    cluster.importMetadata(export);
    cluster.run(Duration.ofSeconds(20));
    assertThat(cluster.refusal(cluster.mds.services().recovery().recover(Set.of())).cure())
        .contains("from the disks", "--accept-loss");

    cluster.chunkservers.copysets.values().forEach(copyset -> copyset.mute = true);
    var _ = cluster.mds.services().recovery().recover(Set.of(), true);
    cluster.run(Duration.ofSeconds(20));
    assertThat(copyOn(1).volumes()).as("the volumes in the copy").isEqualTo(1);

    cluster.chunkservers.copysets.values().forEach(copyset -> copyset.mute = false);
    cluster.recoverMetadata();
    cluster.awaitCurrentCopies();
    assertThat(copyOn(1).volumes()).isZero();
  }

  @Test
  void rule57AStoreThatIsEmptiedUnderTheLeaderReplacesNoCopy() {
    cluster.create("kept", 16 * MIB);
    cluster.awaitCurrentCopies();
    cluster.create("pending", 16 * MIB);

    cluster.deleteAllRecords();
    cluster.run(Duration.ofSeconds(20));

    assertThat(copyOn(1).volumes()).isEqualTo(1);
  }

  @Test
  void withAnOperatorACopyIsCurrentOnlyAfterARoundThatBeganAfterTheChange() {
    endRoundOfClaims();
    cluster.create("v", 16 * MIB);
    endRoundOfClaims();
    cluster.run(Duration.ofSeconds(10));
    assertThat(copyOn(3).volumes()).isEqualTo(1);
    assertThat(cluster.status().metadataCopies().current()).isFalse();

    endRoundOfClaims();

    assertThat(cluster.status().metadataCopies().current()).isTrue();
  }

  @Test
  void aCopyIsNotCurrentWhileTheOperatorIsDownAndAVolumeOfKubernetesHasNoClaim() {
    cluster.await(
        cluster
            .mds
            .services()
            .provisioning()
            .provision("csi/pvc-1", VolumeFixture.request("pvc-1", 16 * MIB), Optional.empty()));
    cluster.killMdsAndRestart();
    cluster.run(Duration.ofMinutes(1));
    assertThat(cluster.status().metadataCopies().current()).isFalse();

    SavedClaim claim = new SavedClaim(SavedClaim.Kind.VOLUME, "shop", "a", "stamp", false, "{}");
    cluster.await(cluster.mds.services().provisioning().saveClaims(List.of(claim), List.of()));
    cluster.killMdsAndRestart();
    cluster.awaitCurrentCopies();
  }

  private void endRoundOfClaims() {
    cluster.await(cluster.mds.services().provisioning().saveClaims(List.of(), List.of()));
  }
}
