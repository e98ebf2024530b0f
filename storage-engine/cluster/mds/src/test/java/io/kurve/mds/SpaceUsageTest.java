package io.kurve.mds;

import static io.kurve.mds.TestCluster.GIB;
import static io.kurve.mds.TestCluster.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.SpaceUsage;
import io.kurve.core.metadata.SpaceUsage.OfVolume;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeUsage;
import io.kurve.mds.FakeChunkservers.FakeCopyset;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SpaceUsageTest {
  private TestCluster cluster = TestCluster.spreading();
  private final SnapshotUser user = new SnapshotUser(cluster);

  private SpaceUsage.Report usage() {
    return cluster.await(cluster.mds.services().spaceUsage().usage());
  }

  /** Each of the four copysets reports this. */
  private void everyCopysetHolds(VolumeUsage... usage) {
    cluster.chunkservers.copysets.values().forEach(copyset -> copyset.usage = () -> List.of(usage));
  }

  private FakeCopyset anyCopyset() {
    return cluster.chunkservers.copysets.values().iterator().next();
  }

  @Test
  void theAnswersOfAllCopysetsAddUp() {
    Volume volume = user.volume("v", GIB, "a", 0);
    Volume empty = cluster.create("empty", GIB);
    Snapshot first = user.snapshot(volume, "first");
    Snapshot second = user.snapshot(volume, "second");
    everyCopysetHolds(new VolumeUsage(volume.id(), 3 * MIB, 16 * MIB, Map.of(1L, MIB)));

    assertThat(usage())
        .isEqualTo(
            new SpaceUsage.Report(
                Map.of(
                    volume.id(), new OfVolume(12 * MIB, 64 * MIB), empty.id(), new OfVolume(0, 0)),
                Map.of(first.id(), 4 * MIB, second.id(), 0L)));
  }

  @Test
  void aVolumeThatWasRolledBackIncludesTheDataOfItsSnapshots() {
    Volume before = user.volume("v", GIB, "a", 0);
    Volume after = user.rollBack(user.snapshot(before, "s"));
    everyCopysetHolds(
        new VolumeUsage(before.id(), 3 * MIB, 16 * MIB, Map.of()),
        new VolumeUsage(after.id(), MIB, 16 * MIB, Map.of()));

    assertThat(usage().volumes()).containsEntry(after.id(), new OfVolume(16 * MIB, 128 * MIB));
  }

  @Test
  void aVolumeWithACopysetThatDoesNotAnswerIsLeftOutWithinTwoSeconds() {
    user.snapshot(user.volume("v", GIB, "a", 0), "s");
    Volume empty = cluster.create("empty", GIB);
    anyCopyset().mute = true;
    long began = cluster.loop.nanoTime();

    assertThat(usage())
        .isEqualTo(new SpaceUsage.Report(Map.of(empty.id(), new OfVolume(0, 0)), Map.of()));
    assertThat(Duration.ofNanos(cluster.loop.nanoTime() - began)).isLessThan(Duration.ofSeconds(2));
  }

  @Test
  void aLeaderThatTheMdsHasNotHeardOfYetIsFound() {
    Volume volume = user.volume("v", GIB, "a", 0);
    everyCopysetHolds(new VolumeUsage(volume.id(), MIB, 16 * MIB, Map.of()));
    FakeCopyset copyset = anyCopyset();
    ReplicaId leader = cluster.chunkservers.leader(copyset).orElseThrow();
    copyset.heir =
        copyset.membership.voters().stream().filter(voter -> !voter.equals(leader)).findFirst();

    assertThat(usage().volumes()).containsEntry(volume.id(), new OfVolume(4 * MIB, 64 * MIB));
  }

  @Test
  void inFormatOneAnOldChunkserverLeavesItsVolumesOutWithoutDelay() {
    cluster = TestCluster.startedInFormatOne(3, 1);
    Volume volume = cluster.create("v", GIB);
    new SnapshotUser(cluster).segment(cluster.open("v", "host"), 0, true);
    everyCopysetHolds(new VolumeUsage(volume.id(), 16 * MIB, 16 * MIB, Map.of()));
    assertThat(usage().volumes()).containsEntry(volume.id(), new OfVolume(16 * MIB, 16 * MIB));

    anyCopyset().usage =
        () -> {
          throw new KurveException(ErrorCode.UNSUPPORTED, "unknown method", "upgrade");
        };
    long began = cluster.loop.nanoTime();

    assertThat(usage().volumes()).isEmpty();
    assertThat(Duration.ofNanos(cluster.loop.nanoTime() - began))
        .isLessThan(Duration.ofMillis(100));
  }
}
