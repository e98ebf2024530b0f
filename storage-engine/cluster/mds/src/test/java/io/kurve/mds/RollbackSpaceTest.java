package io.kurve.mds;

import static io.kurve.mds.TestCluster.GIB;
import static io.kurve.mds.TestCluster.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Geometry;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** A volume that stays only for its snapshots counts with the chunks that it holds. */
final class RollbackSpaceTest {
  private static final long SIZE = 864 * MIB;

  private final TestCluster cluster =
      TestCluster.started(3, 4, new VolumePolicy(100, Duration.ZERO));
  private final PoolAdmin admin = new PoolAdmin(cluster);
  private final SnapshotUser user = new SnapshotUser(cluster);

  private long available() {
    return admin.pool(Pool.DEFAULT).availableBytes();
  }

  /** Gives the pool disks of this many slots, and then fills all but the given space. */
  private void leave(int slots, long bytes) {
    cluster.resizeDisks(slots);
    admin.fill(cluster.create("filler", available() - bytes));
    assertThat(available()).isEqualTo(bytes);
  }

  @Test
  void rule09AReplacedVolumeCountsOnlyItsChunksAlsoUnderANewLeader() {
    leave(200, 1456 * MIB);
    Snapshot snapshot = user.snapshot(user.volume("db", SIZE, "one", 0), "one");

    user.rollBack(snapshot);

    long left = 1456 * MIB - SIZE - Geometry.CHUNK_BYTES;
    assertThat(available()).isEqualTo(left);
    assertThat(user.read("db", 0)).containsExactly("one");
    cluster.killMdsAndRestart();
    cluster.until(() -> available() == left);
    admin.fill(cluster.create("rest", left));
    assertThat(available()).isZero();
  }

  @Test
  void rule09AReplacedCloneAlsoCountsWhatAFlattenMayCopy() {
    leave(200, 1456 * MIB);
    Snapshot one = user.snapshot(user.volume("db", SIZE, "one", 0, 1), "one");
    Volume clone = user.rollBack(one);
    user.write("db", "two", 2);

    user.rollBack(user.snapshot(clone, "two"));

    assertThat(available()).isEqualTo(1456 * MIB - SIZE - (2 + 3) * Geometry.CHUNK_BYTES);
    user.delete(one);
    cluster.until(() -> available() == 1456 * MIB - SIZE - 3 * Geometry.CHUNK_BYTES);
    assertThat(user.read("db", 0, 1, 2)).containsExactly("one", "one", "two");
  }

  @Test
  void rule09ADestroyedVolumeReleasesItsUnusedChunks() {
    leave(200, 1456 * MIB);
    Volume volume = user.volume("db", SIZE, "one", 0);
    Snapshot snapshot = user.snapshot(volume, "one");

    user.destroy(volume);

    cluster.until(() -> available() == 1456 * MIB - Geometry.CHUNK_BYTES);
    admin.fill(cluster.create("rest", available()));
    assertThat(user.read(snapshot, 0)).containsExactly("one");
  }

  @Test
  void rule55AVolumeThatIsMappedInSeveralTransactionsIsRolledBackInAFullPool() {
    leave(12_000, 160 * GIB);
    long[] chunks = LongStream.range(0, 130).map(i -> i * Geometry.CHUNKS_PER_SEGMENT).toArray();
    Snapshot snapshot = user.snapshot(user.volume("db", 130 * GIB, "one", chunks), "one");

    user.rollBack(snapshot);

    assertThat(available()).isEqualTo(30 * GIB - 130L * Geometry.CHUNK_BYTES);
  }

  @Test
  void rule55ARefusalNamesWhatIsMissing() {
    leave(200, 1456 * MIB);
    long[] chunks = LongStream.range(0, SIZE / Geometry.CHUNK_BYTES).toArray();
    Snapshot snapshot = user.snapshot(user.volume("db", SIZE, "one", chunks), "one");

    KurveException refusal = cluster.refusal(user.service().rollback("r", snapshot.id()));

    assertThat(refusal.code()).isEqualTo(ErrorCode.NO_SPACE);
    assertThat(refusal.text()).contains("lacks " + new ByteSize(2 * SIZE - 1456 * MIB).toExact());
  }

  @Test
  void rule09AChunkThatIsWrittenDuringTheSurveyKeepsItsReservation() {
    leave(200, 1456 * MIB);
    Snapshot snapshot = user.snapshot(user.volume("db", SIZE, "one", 0), "one");
    cluster.chunkservers.chunkListsArrive = new CompletableFuture<>();
    CompletionStage<Volume> rollback = user.service().rollback("r", snapshot.id());
    cluster.run(Duration.ofMillis(100));

    user.write("db", "late", 1);
    cluster.chunkservers.chunkListsArrive.complete(true);

    assertThat(cluster.refusal(rollback).code()).isEqualTo(ErrorCode.UNAVAILABLE);
    user.rollBack(snapshot);
    assertThat(available()).isEqualTo(1456 * MIB - SIZE - 2 * Geometry.CHUNK_BYTES);
  }
}
