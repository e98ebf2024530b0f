package io.kurve.mds;

import static io.kurve.mds.TestCluster.GIB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.metadata.ChunkserverRegistry.Registration;
import io.kurve.core.metadata.ChunkserverReport.OutOfService;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.ClusterRecovery.Losses;
import io.kurve.core.metadata.CopysetPlacement;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.Volume;
import io.kurve.mds.FakeChunkservers.FakeCopyset;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** Copysets that lost two of their three disks go on with the third. */
class LostMajoritiesTest {
  private final TestCluster cluster = TestCluster.started(3, 4);

  private List<String> codes() {
    return cluster.await(cluster.mds.services().inspection().status()).reasons().stream()
        .map(Reason::code)
        .toList();
  }

  private Losses recover(Set<CopysetId> copysets, boolean confirmed) {
    return cluster.await(cluster.mds.services().recovery().recoverCopysets(copysets, confirmed));
  }

  private boolean all(Predicate<FakeCopyset> condition) {
    return cluster.chunkservers.copysets.values().stream().allMatch(condition);
  }

  @Test
  void rule15ACopysetGoesOnWithTheLastReplicaInAGenerationThatTheOthersAreNotOf() {
    Volume volume = cluster.create("v", 2 * GIB);
    Opened opened = cluster.open("v", "host-1");
    cluster.await(
        cluster.mds.services().metadata().segment(volume.id(), opened.attachment(), 0, true));
    assertThat(recover(Set.of(), true).copysets()).as("each has a majority").isEmpty();
    Set<CopysetKey> old = new TreeSet<>(cluster.disk(2).durable.keySet());
    cluster.stop(cluster.disk(2));
    cluster.stop(cluster.disk(3));
    cluster.run(Duration.ofSeconds(12));
    assertThat(codes()).contains("COPYSET_NO_QUORUM");

    Losses losses = recover(Set.of(), false);
    assertThat(losses.volumes()).containsExactly("v");
    assertThat(losses.copysets())
        .hasSize(4)
        .allSatisfy(line ->
            assertThat(line)
                .contains("continues from the replica on disk-1", "abandoned: disk-2, disk-3"));
    cluster.run(Duration.ofSeconds(3));
    assertThat(codes()).as("nothing was done").contains("COPYSET_NO_QUORUM");

    assertThat(recover(Set.of(), true)).isEqualTo(losses);
    cluster.killMdsAndRestart();
    cluster.until(() -> all(copyset -> copyset.key.generation().value() == 2));
    cluster.run(Duration.ofSeconds(3));
    assertThat(codes()).doesNotContain("COPYSET_NO_QUORUM", "COPYSET_NO_LEADER");
    cluster.await(
        cluster.mds.services().metadata().segment(volume.id(), opened.attachment(), 1, true));

    for (int back : List.of(2, 3)) {
      TestCluster.Disk disk = cluster.disk(back);
      cluster.restart(disk);
      Registration.Confirmed confirmed =
          (Registration.Confirmed) cluster.await(cluster.register(disk));
      assertThat(confirmed.superseded()).containsExactlyInAnyOrderElementsOf(old);
      disk.durable.clear();
    }
    cluster.until(() -> all(copyset -> copyset.membership.voters().size() == 3));
    assertThat(cluster.chunkservers.log)
        .filteredOn(line -> line.startsWith("purge replica"))
        .hasSizeGreaterThanOrEqualTo(8);
    cluster.run(Duration.ofSeconds(3));
    cluster.await(cluster.mds.services().metadata().renew("host-1", List.of(opened.attachment())));
    assertThat(codes()).isEmpty();
  }

  @Test
  void rule15ADiskThatMayJustBeStartingIsNotGivenUp() {
    cluster.stop(cluster.disk(2));
    cluster.run(Duration.ofSeconds(12));
    cluster.stop(cluster.disk(3));
    cluster.killMdsAndRestart();
    cluster.until(() ->
        cluster.await(
            cluster
                .mds
                .services()
                .recovery()
                .recoverCopysets(Set.of(), false)
                .handle((losses, _) -> losses != null && losses.copysets().size() == 4)));
    assertThatThrownBy(() -> recover(Set.of(), true)).hasMessageContaining("may come back");

    cluster.restart(cluster.disk(3));
    cluster.run(Duration.ofSeconds(5));
    assertThat(recover(Set.of(), true).copysets()).as("it is back").isEmpty();
    assertThat(cluster.chunkservers.copysets.values())
        .allSatisfy(copyset -> assertThat(copyset.key.generation().value()).isEqualTo(1));
  }

  /** The order is given; nobody has carried it out yet. */
  private void goOnWithDiskOne() {
    cluster.stop(cluster.disk(2));
    cluster.stop(cluster.disk(3));
    cluster.run(Duration.ofSeconds(12));
    assertThat(recover(Set.of(), true).copysets()).hasSize(4);
  }

  private void bringBack(int number) {
    TestCluster.Disk disk = cluster.disk(number);
    disk.durable.clear();
    cluster.restart(disk);
  }

  @Test
  void rule15TheLastReplicaIsCopiedAlsoFromADiskThatIsToBeEmptied() {
    goOnWithDiskOne();
    cluster.until(() -> all(copyset -> copyset.key.generation().value() == 2));
    cluster.await(cluster.mds.services().volumes().drain(cluster.disk(1).id.orElseThrow(), true));
    cluster.run(Duration.ofSeconds(3));
    assertThat(codes()).contains("NO_DISK_TO_MOVE_TO");
    bringBack(2);
    bringBack(3);
    cluster.until(() -> all(copyset -> copyset.membership.voters().size() == 3));
  }

  @Test
  void rule15NothingIsRemovedBeforeTheCopysetHasGoneOnWithoutIt() {
    goOnWithDiskOne();
    cluster.stop(cluster.disk(1));
    bringBack(2);
    bringBack(3);
    cluster.run(Duration.ofSeconds(20));
    assertThat(cluster.chunkservers.log).noneMatch(line -> line.startsWith("purge replica"));
    cluster.restart(cluster.disk(1));
    cluster.until(() -> all(copyset -> copyset.key.generation().value() == 2));
    cluster.until(() -> all(copyset -> copyset.membership.voters().size() == 3));
    assertThat(cluster.chunkservers.log).anyMatch(line -> line.startsWith("purge replica"));
  }

  @Test
  void rule15WhoHasTheNewestLogAndNoRoomIsNotGivenUp() {
    TestCluster small = TestCluster.started(3, 1);
    FakeCopyset copyset = small.chunkservers.copysets.values().iterator().next();
    TestCluster.Disk newest = small.disk(1);
    newest.inDoubt = 10;
    newest.outOfService = List.of(new OutOfService(copyset.key, "no free slot", true));
    copyset.mute = true;
    small.stop(small.disk(2));
    small.run(Duration.ofSeconds(12));
    KurveException refusal =
        small.refusal(small.mds.services().recovery().recoverCopysets(Set.of(), true));
    assertThat(refusal.code()).isEqualTo(ErrorCode.REFUSED);
    assertThat(refusal.text()).contains("disk-1 is out of service", "disk-3 lacks");
    assertThat(copyset.key.generation().value()).isEqualTo(1);

    small.stop(newest);
    small.run(Duration.ofSeconds(12));
    assertThat(
            small.await(small.mds.services().recovery().recoverCopysets(Set.of(), true)).copysets())
        .singleElement()
        .asString()
        .contains("continues from the replica on disk-3");
  }

  /** The group has let disk 1 go and written without it; nobody could tell the MDS. */
  @Test
  void rule15WhoWasTakenInBeforeTheMdsHeardOfItGoesOnAndNotTheOneThatLeft() {
    TestCluster small = TestCluster.started(3, 1);
    TestCluster.Disk joined = small.addDisk(4, "server-4");
    small.until(() -> joined.id.isPresent());
    FakeCopyset copyset = small.chunkservers.copysets.values().iterator().next();
    small.chunkservers.unheard = _ -> copyset.membership.voters().contains(joined.replica());
    small.await(small.mds.services().volumes().drain(small.disk(1).id.orElseThrow(), true));
    small.until(() -> copyset.membership.voters().contains(joined.replica()));
    joined.inDoubt = 10;
    small.stop(small.disk(2));
    small.stop(small.disk(3));
    small.run(Duration.ofSeconds(12));
    Losses losses = small.await(small.mds.services().recovery().recoverCopysets(Set.of(), true));
    assertThat(losses.copysets())
        .hasSize(1)
        .allSatisfy(line ->
            assertThat(line)
                .contains(
                    "continues from the replica on disk-4", "abandoned: disk-1, disk-2, disk-3"));
    small.until(() -> copyset.key.generation().value() == 2);
    assertThat(copyset.membership.voters()).containsExactly(joined.replica());
    small.until(() -> !copyset.replicas.contains(small.disk(1).replica()));
  }

  /** Its copyset has written without it for who knows how long. */
  @Test
  void rule15NothingGoesOnWithAReplicaThatWasMovedAway() {
    TestCluster small = TestCluster.started(3, 1);
    TestCluster.Disk joined = small.addDisk(4, "server-4");
    small.until(() -> joined.id.isPresent());
    FakeCopyset copyset = small.chunkservers.copysets.values().iterator().next();
    ChunkserverId left = small.disk(1).id.orElseThrow();
    small.await(small.mds.services().volumes().drain(left, true));
    small.until(() -> copyset.membership.voters().contains(joined.replica()));
    // It is heard of, and can't be told to remove what it has.
    small.chunkservers.down.add(left);
    small.run(Duration.ofSeconds(3));
    for (TestCluster.Disk lost : List.of(small.disk(2), small.disk(3), joined)) {
      small.stop(lost);
    }
    small.run(Duration.ofSeconds(12));
    assertThat(copyset.replicas).contains(small.disk(1).replica());
    assertThat(
            small.refusal(small.mds.services().recovery().recoverCopysets(Set.of(), true)).text())
        .startsWith("none of the disks");
  }

  /** The last replica lacks the newest grants: it admits who was fenced, and not who came then. */
  @Test
  void rule19NobodyLearnsOfTheNextGenerationBeforeItKnowsWhoMayWrite() {
    Volume volume = cluster.create("v", 4 * GIB);
    AttachmentId fenced = cluster.open("v", "host-1").attachment();
    for (int segment = 0; segment < 4; segment++) {
      cluster.await(cluster.mds.services().metadata().segment(volume.id(), fenced, segment, true));
    }
    cluster
        .chunkservers
        .copysets
        .values()
        .forEach(copyset -> copyset.oldGrants = Optional.of(Map.copyOf(copyset.grants)));
    cluster.await(cluster.mds.services().metadata().close("host-1", fenced));
    AttachmentId holder = cluster.open("v", "host-2").attachment();
    for (int segment = 0; segment < 4; segment++) {
      cluster.await(cluster.mds.services().metadata().segment(volume.id(), holder, segment, false));
    }
    goOnWithDiskOne();
    List<CopysetId> asked = List.copyOf(cluster.chunkservers.copysets.keySet());
    Set<CopysetKey> learned = new TreeSet<>();
    cluster.until(() -> {
      for (CopysetPlacement place :
          cluster.await(cluster.mds.services().metadata().placements(asked))) {
        FakeCopyset copyset = cluster.chunkservers.copyset(place.copyset().id());
        assertThat(copyset.key).isEqualTo(place.copyset());
        assertThat(copyset.admits(volume.id(), holder)).isTrue();
        assertThat(copyset.admits(volume.id(), fenced)).isFalse();
        learned.add(place.copyset());
      }
      return learned.size() == asked.size();
    });
  }

  /** A host shares what it learns of copysets among its volumes, the fenced ones too. */
  @Test
  void rule19AMappingOfAnotherVolumeDoesNotRevealTheNextGenerationEarly() {
    Volume volume = cluster.create("v", 4 * GIB);
    Volume other = cluster.create("other", GIB);
    AttachmentId fenced = cluster.open("v", "host-1").attachment();
    AttachmentId open = cluster.open("other", "host-1").attachment();
    for (int segment = 0; segment < 4; segment++) {
      cluster.await(cluster.mds.services().metadata().segment(volume.id(), fenced, segment, true));
    }
    cluster.await(cluster.mds.services().metadata().segment(other.id(), open, 0, true));
    assertThat(all(copyset -> copyset.admits(volume.id(), fenced))).isTrue();
    cluster
        .chunkservers
        .copysets
        .values()
        .forEach(copyset -> copyset.oldGrants = Optional.of(Map.copyOf(copyset.grants)));
    cluster.await(cluster.mds.services().volumes().fence(fenced));
    goOnWithDiskOne();
    cluster.until(() -> all(copyset -> copyset.key.generation().value() == 2));
    cluster.run(Duration.ofSeconds(3));

    List<Boolean> admitsFenced =
        cluster.await(
            cluster
                .mds
                .services()
                .metadata()
                .segment(other.id(), open, 0, false)
                .thenApply(mapping ->
                    mapping.placements().stream()
                        .map(place -> cluster.chunkservers.copyset(place.copyset().id()))
                        .map(copyset -> copyset.admits(volume.id(), fenced))
                        .toList()));
    assertThat(admitsFenced).containsOnly(false);
  }

  /** It opens its replicas, which are not told of what is decided now. */
  @Test
  void rule15ADiskThatHasJustRegisteredIsNotGivenUp() {
    cluster.stop(cluster.disk(2));
    cluster.stop(cluster.disk(3));
    cluster.run(Duration.ofSeconds(12));
    cluster.await(cluster.register(cluster.disk(3)));
    assertThatThrownBy(() -> recover(Set.of(), true)).hasMessageContaining("disk-3 is coming back");
    cluster.run(Duration.ofSeconds(12));
    assertThat(recover(Set.of(), true).copysets()).as("it died again").hasSize(4);
  }
}
