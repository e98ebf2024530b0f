package io.kurve.mds;

import static io.kurve.mds.TestCluster.GIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Volume;
import java.time.Duration;
import java.util.Collections;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class EmptySegmentsTest {
  private static final long SECOND_SEGMENT = 64;
  private static final Duration SEVERAL_CHECKS = Duration.ofMinutes(1);

  private TestCluster cluster = TestCluster.spreading();
  private SnapshotUser user = new SnapshotUser(cluster);

  private long mappedBytes(Volume volume) {
    return cluster.await(cluster.mds.services().metadata().volume(volume.id())).mappedBytes();
  }

  private void discardFrom(long firstChunk) {
    cluster
        .chunkservers
        .copysets
        .values()
        .forEach(copyset -> copyset.chunks.removeIf(chunk -> chunk.index() >= firstChunk));
  }

  private void assertStaysMapped(Volume volume) {
    cluster.run(SEVERAL_CHECKS);
    assertThat(mappedBytes(volume)).isEqualTo(volume.sizeBytes());
  }

  @Test
  void onlyTheEmptySegmentReturnsToThePoolAndCanBeMappedAgain() {
    Volume volume = user.volume("v", 2 * GIB, "a", 63, SECOND_SEGMENT);
    int spareBefore = spareSlots();
    discardFrom(SECOND_SEGMENT);

    cluster.run(SEVERAL_CHECKS);

    assertThat(mappedBytes(volume)).isEqualTo(GIB);
    assertThat(spareSlots()).isGreaterThan(spareBefore);
    user.write("v", "b", SECOND_SEGMENT);
    assertThat(user.read("v", 63, SECOND_SEGMENT)).containsExactly("a", "b");
  }

  private int spareSlots() {
    cluster.run(Duration.ofSeconds(1));
    return Collections.min(cluster.await(cluster.heartbeat(cluster.disk(1))).spareSlots().values());
  }

  @Test
  void aClusterOfFormatOneKeepsEmptySegmentsUntilItIsUpgraded() {
    cluster = TestCluster.startedInFormatOne(3, 4);
    user = new SnapshotUser(cluster);
    Volume volume = cluster.create("v", GIB);
    Opened opened = cluster.open("v", "host");
    user.segment(opened, 0, true);
    cluster.await(cluster.mds.services().metadata().close("host", opened.attachment()));
    assertStaysMapped(volume);

    cluster.await(cluster.mds.services().formatUpgrade().upgradeFormat(2));

    cluster.until(() -> mappedBytes(volume) == 0);
  }

  @Test
  void aVolumeThatIsAttachedOrBeingFencedKeepsItsSegments() {
    Volume volume = cluster.create("v", GIB);
    Opened opened = cluster.open("v", "host");
    user.segment(opened, 0, true);
    assertStaysMapped(volume);

    cluster.chunkservers.grantsFail = true;
    var _ = cluster.mds.services().metadata().close("host", opened.attachment());
    assertStaysMapped(volume);

    cluster.chunkservers.grantsFail = false;
    cluster.until(() -> mappedBytes(volume) == 0);
  }

  @Test
  void aWriterThatComesAndGoesDuringTheCheckLosesNothing() {
    cluster = TestCluster.started(3, 1);
    user = new SnapshotUser(cluster);
    Volume volume = user.volume("v", GIB, "a", 0);
    discardFrom(0);
    CompletableFuture<Boolean> arrival = new CompletableFuture<>();
    cluster.chunkservers.chunkListsArrive = arrival;
    cluster.until(() -> arrival.getNumberOfDependents() > 0);

    user.write("v", "b", 0);
    arrival.complete(true);

    assertStaysMapped(volume);
  }

  @Test
  void aCopysetThatDoesNotAnswerKeepsTheSegment() {
    Volume volume = user.volume("v", GIB, "a", 0);
    discardFrom(0);
    FakeChunkservers.FakeCopyset copyset = cluster.chunkservers.copysets.values().iterator().next();
    copyset.mute = true;
    assertStaysMapped(volume);

    copyset.mute = false;

    cluster.until(() -> mappedBytes(volume) == 0);
  }

  @Test
  void rule47SnapshotsAndClonesKeepTheSegments() {
    Volume volume = user.volume("v", GIB, "a", 0);
    Snapshot snapshot = user.snapshot(volume, "s");
    Volume clone = user.clone(snapshot, "clone");
    discardFrom(0);
    user.delete(snapshot);
    assertStaysMapped(volume);
    assertStaysMapped(clone);

    user.destroy(clone);

    cluster.until(() -> mappedBytes(volume) == 0);
  }

  @Test
  void thePurgeReachesTheCopysetsOfReturnedSegmentsAfterAChangeOfLeader() {
    Volume volume = user.volume("v", GIB, "a", 0);
    discardFrom(0);
    cluster.until(() -> mappedBytes(volume) == 0);
    cluster.killMdsAndRestart();

    user.destroy(volume);

    user.awaitEmptyCluster();
    assertThat(user.records("former-copysets")).isZero();
    assertThat(cluster.chunkservers.copysets.values())
        .allMatch(copyset -> copyset.purged.containsKey(volume.id()));
  }
}
