package io.kurve.mds;

import static io.kurve.mds.TestCluster.GIB;
import static io.kurve.mds.TestCluster.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeUsage;
import io.kurve.mds.FakeChunkservers.FakeCopyset;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the status says when snapshots have filled a pool of 504 slots. */
class WaitingWritesTest {
  private final TestCluster cluster = TestCluster.started(3, 1);
  private final SnapshotUser user = new SnapshotUser(cluster);
  private final FakeCopyset copyset = cluster.chunkservers.copysets.values().iterator().next();
  private final Volume db = user.volume("db", GIB, "x", 0);
  private final Snapshot small = user.snapshot(db, "small");
  private final Snapshot large = user.snapshot(db, "large");

  @BeforeEach
  void reportSizes() {
    copyset.usage =
        () -> List.of(new VolumeUsage(db.id(), GIB, GIB, Map.of(1L, MIB, 2L, 900 * MIB)));
  }

  private Optional<Reason> reasonWithExtents(int slots) {
    copyset.extentSlots = slots;
    cluster.run(Duration.ofSeconds(2));
    return new PoolAdmin(cluster)
        .reasons().stream().filter(one -> one.code().equals("WRITES_WAIT_FOR_SPACE")).findAny();
  }

  @Test
  void theAttachedVolumeAndItsLargestSnapshotAreNamed() {
    user.volume("plain", GIB, "x", 0);
    cluster.open("plain", "host");
    assertThat(reasonWithExtents(504 - 128)).as("db is detached").isEmpty();

    cluster.open("db", "host");
    Reason reason = reasonWithExtents(504 - 128).orElseThrow();
    assertThat(reason.object()).isEqualTo("pool default");
    assertThat(reason.text())
        .containsSubsequence("on volume db;", "db@large (900 MiB)", "db@small");
    assertThat(reason.cure())
        .contains("`kurve snapshot delete db@large --id " + large.id().value() + "`");

    assertThat(reasonWithExtents(504).orElseThrow().text())
        .as("extents have taken reserved slots")
        .contains("on volumes db, plain;");
    assertThat(reasonWithExtents(100)).isEmpty();
  }

  @Test
  void aVolumeWithoutSnapshotsIsNamedWhileItWaitsForASegment() {
    Volume other = cluster.create("other", GIB);
    Opened opened = cluster.open("other", "host");
    assertThat(reasonWithExtents(400)).isEmpty();

    assertThat(
            cluster
                .refusal(
                    cluster
                        .mds
                        .services()
                        .metadata()
                        .segment(other.id(), opened.attachment(), 0, true))
                .code())
        .isEqualTo(ErrorCode.UNAVAILABLE);
    assertThat(reasonWithExtents(400).orElseThrow().text())
        .contains("on volume other;", "db@large");

    copyset.extentSlots = 100;
    cluster.run(Duration.ofSeconds(2));
    assertThat(user.write(opened, 0, "x")).isTrue();
    assertThat(reasonWithExtents(100)).isEmpty();
  }

  @Test
  void aSnapshotThatACloneKeepsIsFreedByFlattening() {
    user.clone(large, "copy");
    cluster.open("db", "host");

    assertThat(reasonWithExtents(504 - 128).orElseThrow().cure())
        .contains("delete " + small.fullName(), "`kurve volume flatten copy`")
        .doesNotContain("delete " + large.fullName());

    user.delete(large);
    assertThat(reasonWithExtents(504 - 128).orElseThrow().text())
        .contains("a hidden snapshot of db");
  }

  @Test
  void theCopysetsAreNotSurveyedForEveryStatus() {
    cluster.open("db", "host");
    assertThat(reasonWithExtents(504).orElseThrow().text()).contains("900 MiB");
    copyset.usage = () -> List.of(new VolumeUsage(db.id(), GIB, GIB, Map.of(2L, 950 * MIB)));

    assertThat(reasonWithExtents(504).orElseThrow().text()).contains("900 MiB");
    cluster.run(Duration.ofSeconds(30));
    assertThat(reasonWithExtents(504).orElseThrow().text()).contains("950 MiB");
  }

  @Test
  void theGaugesShowTheReserveAndTheWait() {
    cluster.open("db", "host");
    assertThat(reasonWithExtents(504)).isPresent();

    // A fifth of 64 chunks, and one slot for the copyset.
    assertThat(Scrape.of(cluster))
        .containsEntry("kurve_pool_snapshot_reserve_bytes{default}", 14.0 * 16 * MIB)
        .containsEntry("kurve_cluster_reasons{WRITES_WAIT_FOR_SPACE,degraded}", 1.0);
  }
}
