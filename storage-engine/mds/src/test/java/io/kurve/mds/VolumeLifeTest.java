package io.kurve.mds;

import static io.kurve.mds.TestCluster.GIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.CopysetId;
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
        cluster.await(cluster.mds.metadata().segment(volume.id(), opened.attachment(), 0, true));
    assertThat(mapping.segment()).isPresent();
    assertThat(mapping.segment().orElseThrow().copysets()).hasSize(64);
    assertThat(new HashSet<>(mapping.segment().orElseThrow().copysets()))
        .as("one for each leader")
        .hasSize(3);
    assertThat(mapping.placements()).hasSize(3).allMatch(p -> p.leader().isPresent());
    mapping
        .placements()
        .forEach(placement ->
            assertThat(
                    cluster
                        .chunkservers
                        .copyset(placement.copyset().id())
                        .admits(volume.id(), opened.attachment()))
                .isTrue());
    cluster.await(cluster.mds.metadata().close("host-1", opened.attachment()));
    assertThat(
            cluster
                .refusal(cluster.mds.metadata().segment(volume.id(), opened.attachment(), 0, false))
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
      cluster.await(cluster.mds.metadata().close("host-1", opened.attachment()));
      held.add(volume);
    }
    awaited.forEach(copyset -> cluster.chunkservers.copyset(copyset).mute = true);
    held.forEach(
        volume -> cluster.await(cluster.mds.volumes().delete(volume.id(), Optional.empty())));
    Volume other = cluster.create("other", GIB);
    cluster.await(cluster.mds.volumes().delete(other.id(), Optional.empty()));
    cluster.until(() -> volumes() == held.size());
    awaited.forEach(copyset -> cluster.chunkservers.copyset(copyset).mute = false);
    cluster.until(() -> volumes() == 0);
  }

  @Test
  void segmentsTakeTurnsUntilAllCopysetsHaveChunks() {
    Volume volume = cluster.create("large", 6 * GIB);
    Opened opened = cluster.open("large", "host-1");
    Set<CopysetId> used = new HashSet<>();
    for (int segment = 0; segment < 6; segment++) {
      used.addAll(map(volume, opened, segment));
    }
    assertThat(used).hasSize(16);
  }

  private List<CopysetId> map(Volume volume, Opened opened, int segment) {
    return cluster
        .await(cluster.mds.metadata().segment(volume.id(), opened.attachment(), segment, true))
        .segment()
        .orElseThrow()
        .copysets();
  }

  private int volumes() {
    return cluster.await(cluster.mds.volumes().list()).size();
  }
}
