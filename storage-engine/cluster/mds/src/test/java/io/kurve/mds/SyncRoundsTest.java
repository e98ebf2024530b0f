package io.kurve.mds;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.Renewal;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.VolumeSync;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SyncRoundsTest {
  private final TestCluster cluster = TestCluster.started(3, 4);
  private final SnapshotUser user = new SnapshotUser(cluster);
  private final List<VolumeId> volumes = List.of(cluster.create("v", 1L << 30).id());

  private VolumeSync.Progress sync(String request) {
    return cluster.await(user.service().syncVolumes(request, volumes));
  }

  private List<VolumeSync.Task> exchange(String host, Map<Long, VolumeSync.Result> finished) {
    return cluster.await(cluster.mds.services().metadata().exchangeSyncs(host, finished));
  }

  private long ticket() {
    return exchange("h", Map.of()).getFirst().ticket();
  }

  private Snapshot take(String request) {
    return cluster
        .await(user.service().createSnapshots(request, volumes, request, false))
        .getFirst();
  }

  @Test
  void aDetachedVolumeNeedsNoSync() {
    assertThat(sync("a")).isEqualTo(VolumeSync.Progress.COMPLETE);
    assertThat(take("a").sync()).contains(VolumeSync.Result.SYNCED);
  }

  @Test
  void anAnswerCountsOnlyForItsOwnRequest() {
    cluster.open("v", "h");
    assertThat(sync("a").done()).isFalse();
    long first = ticket();
    assertThat(sync("b").done()).isFalse();
    assertThat(exchange("other", Map.of())).isEmpty();

    assertThat(exchange("h", Map.of(first, VolumeSync.Result.SYNCED))).hasSize(1);

    assertThat(sync("a")).isEqualTo(VolumeSync.Progress.COMPLETE);
    assertThat(sync("b").done()).isFalse();
    assertThat(exchange("h", Map.of(ticket(), new VolumeSync.Result("EIO")))).isEmpty();
    assertThat(take("b").sync()).contains(new VolumeSync.Result("host h: EIO"));
  }

  @Test
  void afterFifteenSecondsTheSnapshotIsTakenAndSaysSo() {
    Opened opened = cluster.open("v", "h");
    for (int i = 0; i < 3; i++) {
      assertThat(sync("a").done()).isFalse();
      assertThat(exchange("h", Map.of())).hasSize(1);
      cluster.run(Duration.ofSeconds(5));
      cluster.await(cluster.mds.services().metadata().renew("h", List.of(opened.attachment())));
    }

    assertThat(sync("a").done()).isTrue();
    Snapshot snapshot = take("a");
    cluster.killMdsAndRestart();

    assertThat(snapshot.sync().orElseThrow().problem()).contains("within 15 s");
    assertThat(sync("a").done()).as("a retry").isTrue();
    assertThat(take("a")).isEqualTo(snapshot);
  }

  @Test
  void hostsThatCannotAnswerAreNotAwaited() {
    cluster.open("v", "h");
    assertThat(sync("a").done()).isFalse();
    cluster.run(Duration.ofSeconds(7));
    assertThat(sync("a").warnings().getFirst()).contains("volume v was not synced", "no answer");

    cluster.run(Duration.ofMinutes(1));
    assertThat(sync("a").warnings().getFirst()).contains("lease has ended");
    assertThat(sync("a").done()).isTrue();
  }

  @Test
  void anEmbeddedClientHasNothingToSync() {
    cluster.run(Duration.ofSeconds(7));
    Opened opened = cluster.open("v", "h");
    assertThat(sync("a").done()).isFalse();
    cluster.run(Duration.ofMillis(3400));
    assertThat(sync("a").done()).as("before the first renewal").isFalse();

    Renewal renewal = new Renewal("h", List.of(opened.attachment()), Map.of(), true);
    cluster.await(cluster.mds.services().metadata().renew(renewal));

    assertThat(sync("a")).isEqualTo(VolumeSync.Progress.COMPLETE);
    assertThat(sync("b")).isEqualTo(VolumeSync.Progress.COMPLETE);
    assertThat(exchange("h", Map.of())).isEmpty();
  }

  @Test
  void aRetriedCutStillSaysThatTheSyncFailed() {
    failSyncAndCut("a");

    assertThat(take("a").sync()).contains(new VolumeSync.Result("host h: EIO"));
  }

  @Test
  void aNewSyncAfterARefusedCutAsksTheHostAgain() {
    failSyncAndCut("a");

    assertThat(sync("a").done()).isFalse();
    assertThat(exchange("h", Map.of(ticket(), VolumeSync.Result.SYNCED))).isEmpty();
    assertThat(take("a").sync()).contains(VolumeSync.Result.SYNCED);
  }

  private void failSyncAndCut(String request) {
    String used = take("used").name();
    cluster.open("v", "h");
    assertThat(sync(request).done()).isFalse();
    assertThat(exchange("h", Map.of(ticket(), new VolumeSync.Result("EIO")))).isEmpty();
    assertThat(
            cluster.refusal(user.service().createSnapshots(request, volumes, used, false)).code())
        .isEqualTo(ErrorCode.ALREADY_EXISTS);
  }
}
