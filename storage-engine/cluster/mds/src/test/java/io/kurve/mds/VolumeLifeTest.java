package io.kurve.mds;

import static io.kurve.mds.TestCluster.GIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.CopysetId;
import io.kurve.core.metadata.CopysetPlacement;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.SegmentMapping;
import io.kurve.core.metadata.Volume;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class VolumeLifeTest {
  private final TestCluster cluster = TestCluster.started(3, 16);

  @Test
  void aVolumeIsMadeOpenedMappedAndClosed() {
    Volume volume = cluster.create("demo", 4 * GIB);
    Opened opened = cluster.open("demo", "host-1");
    SegmentMapping mapping =
        cluster.await(
            cluster.mds.services().metadata().segment(volume.id(), opened.attachment(), 0, true));
    assertThat(mapping.segment()).isPresent();
    assertThat(mapping.segment().orElseThrow().copysets()).hasSize(64);
    assertThat(new HashSet<>(mapping.segment().orElseThrow().copysets()))
        .as("all have the same disks")
        .hasSize(1);
    assertThat(mapping.placements()).hasSize(1).allMatch(p -> p.leader().isPresent());
    mapping
        .placements()
        .forEach(placement ->
            assertThat(
                    cluster
                        .chunkservers
                        .copyset(placement.copyset().id())
                        .admits(volume.id(), opened.attachment()))
                .isTrue());
    cluster.await(cluster.mds.services().metadata().close("host-1", opened.attachment()));
    assertThat(
            cluster
                .refusal(
                    cluster
                        .mds
                        .services()
                        .metadata()
                        .segment(volume.id(), opened.attachment(), 0, false))
                .code())
        .isEqualTo(ErrorCode.FENCED);
  }

  @Test
  void deletionsThatWaitForACopysetKeepNobodyElsesSpace() {
    List<Volume> held = new ArrayList<>();
    List<CopysetId> awaited = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      Volume volume = cluster.create("held-" + i, GIB);
      Opened opened = cluster.open(volume.name(), "host-1");
      awaited.add(map(volume, opened, 0).getFirst());
      cluster.await(cluster.mds.services().metadata().close("host-1", opened.attachment()));
      held.add(volume);
    }
    awaited.forEach(copyset -> cluster.chunkservers.copyset(copyset).mute = true);
    held.forEach(volume ->
        cluster.await(cluster.mds.services().volumes().delete(volume.id(), Optional.empty())));
    Volume other = cluster.create("other", GIB);
    cluster.await(cluster.mds.services().volumes().delete(other.id(), Optional.empty()));
    cluster.until(() -> volumes() == held.size());
    awaited.forEach(copyset -> cluster.chunkservers.copyset(copyset).mute = false);
    cluster.until(() -> volumes() == 0);
  }

  @Test
  void segmentsTakeTurnsOnCopysetsAndLeaders() {
    Volume volume = cluster.create("large", 6 * GIB);
    Opened opened = cluster.open("large", "host-1");
    List<CopysetPlacement> used = new ArrayList<>();
    for (int segment = 0; segment < 6; segment++) {
      used.addAll(
          cluster
              .await(
                  cluster
                      .mds
                      .services()
                      .metadata()
                      .segment(volume.id(), opened.attachment(), segment, true))
              .placements());
    }
    assertThat(used).hasSize(6).doesNotHaveDuplicates();
    assertThat(used.subList(0, 3).stream().map(CopysetPlacement::leader)).doesNotHaveDuplicates();
    assertThat(used.subList(3, 6).stream().map(CopysetPlacement::leader)).doesNotHaveDuplicates();
  }

  @Test
  void smallVolumesThatMayGrowDoNotGatherInOneCopyset() {
    TestCluster two = TestCluster.started(3, 2);
    List<CopysetId> used = new ArrayList<>();
    for (long bytes : List.of(GIB, GIB / 64, GIB / 64, GIB / 64)) {
      Volume volume = two.create("v" + used.size(), bytes);
      Opened opened = two.open(volume.name(), "host-1");
      two.await(two.mds.services().metadata().segment(volume.id(), opened.attachment(), 0, true))
          .placements()
          .forEach(place -> used.add(place.copyset().id()));
    }

    assertThat(used).hasSize(4).filteredOn(used.getFirst()::equals).hasSize(2);
  }

  @Test
  void aSegmentLiesOnAllDisks() {
    TestCluster four = TestCluster.started(4, 16);
    Volume volume = four.create("v", GIB);
    Opened opened = four.open("v", "host-1");

    SegmentMapping mapping =
        four.await(
            four.mds.services().metadata().segment(volume.id(), opened.attachment(), 0, true));

    assertThat(mapping.placements().stream().map(place -> Set.copyOf(place.members())))
        .hasSize(4)
        .doesNotHaveDuplicates();
  }

  private List<CopysetId> map(Volume volume, Opened opened, int segment) {
    return cluster
        .await(
            cluster
                .mds
                .services()
                .metadata()
                .segment(volume.id(), opened.attachment(), segment, true))
        .segment()
        .orElseThrow()
        .copysets();
  }

  private int volumes() {
    return cluster.await(cluster.mds.services().volumes().list()).size();
  }
}
