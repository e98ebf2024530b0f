package io.kurve.mds;

import static io.kurve.mds.TestCluster.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.metadata.RebuildLimits;
import io.kurve.mds.record.Keys;
import io.kurve.mds.repair.MoveRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

class ParallelRebuildTest {
  private final TestCluster cluster = TestCluster.started(9, 36);

  private List<MoveRecord> moves() {
    return cluster.store.contents().stream()
        .filter(entry -> entry.key().startsWith(Keys.of("move") + "/"))
        .map(entry -> (MoveRecord) Tables.codec().decode(entry.key(), entry.value()))
        .toList();
  }

  private boolean isEmpty(ReplicaId disk) {
    return cluster.chunkservers.copysets.values().stream()
        .noneMatch(copyset -> copyset.membership.voters().contains(disk));
  }

  private ReplicaId lose(int number) {
    ReplicaId disk = cluster.disk(number).replica();
    cluster.stop(cluster.disk(number));
    cluster.run(Duration.ofSeconds(12));
    cluster.await(cluster.mds.services().maintenance().removeDisk(disk.chunkserver()));
    return disk;
  }

  private static CompletionStage<RebuildLimits> limit(
      TestCluster cluster, long bytesPerSecond, int moves) {
    return cluster
        .mds
        .services()
        .maintenance()
        .changeRebuildLimits(
            new RebuildLimits.Change(Optional.of(bytesPerSecond), Optional.of(moves)));
  }

  /** Runs until the disk is empty, and returns the moves of each moment. */
  private List<List<MoveRecord>> watchUntilEmpty(ReplicaId disk) {
    List<List<MoveRecord>> moments = new ArrayList<>();
    for (int second = 0; second < 300 && !isEmpty(disk); second++) {
      cluster.run(Duration.ofSeconds(1));
      moments.add(moves());
    }
    assertThat(isEmpty(disk)).isTrue();
    return moments;
  }

  @Test
  void mostDisksTakeOneReplicaOfALostDiskAtOnce() {
    List<List<MoveRecord>> moments = watchUntilEmpty(lose(1));

    assertThat(moments).anyMatch(moves -> moves.size() >= 7);
    assertThat(moments)
        .allSatisfy(
            moves -> assertThat(moves).extracting(MoveRecord::joining).doesNotHaveDuplicates());
  }

  @Test
  void aDiskThatLeadsAllOfItsCopysetsSendsTwoAtATime() {
    ReplicaId drained = cluster.disk(1).replica();
    cluster.chunkservers.copysets.values().forEach(copyset -> copyset.heir = Optional.of(drained));
    cluster.run(Duration.ofSeconds(2));
    cluster.await(cluster.mds.services().volumes().drain(drained.chunkserver(), true));

    assertThat(watchUntilEmpty(drained))
        .extracting(List::size)
        .contains(2)
        .allMatch(moves -> moves <= 2);
  }

  @Test
  void copysetsThatLackAReplicaMoveBeforeThoseOfADrainedDisk() {
    cluster.await(limit(cluster, 0, 1));
    ReplicaId lost = lose(9);
    cluster.await(cluster.mds.services().volumes().drain(cluster.disk(1).id.orElseThrow(), true));

    for (int second = 0; second < 300 && !isEmpty(lost); second++) {
      assertThat(moves())
          .hasSizeLessThanOrEqualTo(1)
          .allMatch(move -> move.leaving().equals(lost), "leaves the lost disk");
      cluster.run(Duration.ofSeconds(1));
    }
    assertThat(isEmpty(lost)).isTrue();
    assertThat(isEmpty(cluster.disk(1).replica())).isFalse();
  }

  @Test
  void limitsOutliveTheMdsReachTheDisksAndCanBeLiftedDuringARebuild() {
    cluster.await(limit(cluster, 50 * MIB, 2));
    cluster.killMdsAndRestart();
    lose(1);
    cluster.run(Duration.ofSeconds(2));
    assertThat(moves()).hasSize(2);
    assertThat(cluster.await(cluster.heartbeat(cluster.disk(2))).rebuildBytesPerSecond())
        .isEqualTo(50 * MIB);
    assertThat(progress()).contains("2 are in progress", "`kurve cluster policy` limits");

    assertThat(cluster.await(limit(cluster, 0, 0))).isEqualTo(RebuildLimits.NONE);
    cluster.run(Duration.ofSeconds(1));
    assertThat(moves()).hasSizeGreaterThan(4);
    assertThat(cluster.await(cluster.heartbeat(cluster.disk(2))).rebuildBytesPerSecond()).isZero();
  }

  @Test
  void theStatusShowsHowMuchIsCopiedAndHowFast() {
    cluster.disks.values().forEach(disk -> disk.lags = true);
    cluster.disk(2).rebuiltBytes = 999 * MIB;
    lose(1);
    for (int second = 0; second < 20; second++) {
      cluster.run(Duration.ofSeconds(1));
      cluster.disk(2).rebuiltBytes += 30 * MIB;
      cluster.disk(3).rebuiltBytes += 20 * MIB;
    }
    assertThat(progress()).containsPattern("0 are done; 9[05]0 MiB copied, now at 50 MiB/s");
  }

  private String progress() {
    return cluster.await(cluster.mds.services().inspection().status()).reasons().stream()
        .filter(reason -> reason.code().equals("REPLICAS_MOVING"))
        .findFirst()
        .orElseThrow()
        .text();
  }

  @Test
  void aClusterOfFormatOneStoresNoLimits() {
    TestCluster old = TestCluster.startedInFormatOne(3, 1);
    assertThat(old.await(limit(old, 0, 0))).isEqualTo(RebuildLimits.NONE);
    KurveException refusal = old.refusal(limit(old, 50 * MIB, 0));
    assertThat(refusal.code()).isEqualTo(ErrorCode.UNSUPPORTED);
    assertThat(refusal.cure()).contains("kurve cluster upgrade");
    assertThat(old.store.contents()).noneMatch(entry -> entry.key().contains("rebuild"));
  }
}
