package io.kurve.mds;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.metadata.ChunkserverReport.CopysetReport;
import io.kurve.core.metadata.ClusterInspection.DiskInfo;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.Maintenance.StopAnswer;
import io.kurve.core.metadata.Maintenance.StopRefusal;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Who may stop a server and for how long, by virtual time. */
@Tag("slow")
class StopPermitsTest {
  private static final Duration LENGTH = Duration.ofMinutes(10);

  private final TestCluster cluster = TestCluster.started(4, 8);

  private StopAnswer ask(int server) {
    return cluster.await(
        cluster.mds.services().maintenance().permitStop("server-" + server, LENGTH));
  }

  private void assertPermitted(int server) {
    assertThat(ask(server)).isEqualTo(new StopAnswer.Permitted(LENGTH));
  }

  private void assertRefused(int server, StopRefusal why, String text) {
    assertThat(ask(server))
        .isInstanceOfSatisfying(
            StopAnswer.Refused.class,
            refused -> {
              assertThat(refused.why()).isEqualTo(why);
              assertThat(refused.text()).contains(text);
            });
  }

  @Test
  void rule35OneServerAtATimeUntilItIsBackAndHasCaughtUp() {
    assertPermitted(1);
    assertPermitted(1);
    assertRefused(
        2, StopRefusal.ANOTHER_SERVER, "server-1 has held the stop permit since 2026-11-01");
    cluster.stop(cluster.disk(1));
    cluster.run(Duration.ofSeconds(20));
    assertPermitted(1);
    assertRefused(2, StopRefusal.ANOTHER_SERVER, "server-1");
    cluster.disk(1).lags = true;
    cluster.restart(cluster.disk(1));
    cluster.run(Duration.ofSeconds(20));
    assertRefused(2, StopRefusal.ANOTHER_SERVER, "server-1");
    cluster.disk(1).lags = false;
    cluster.run(Duration.ofSeconds(2));
    assertPermitted(2);
    assertRefused(1, StopRefusal.ANOTHER_SERVER, "server-2");
  }

  /** What was said of its replicas is about the process before. */
  @Test
  void rule35WhoHasJustBeenStartedIsNotBack() {
    assertPermitted(1);
    cluster.stop(cluster.disk(1));
    cluster.restart(cluster.disk(1));
    cluster.await(cluster.register(cluster.disk(1)));
    assertRefused(2, StopRefusal.ANOTHER_SERVER, "server-1");
    cluster.run(Duration.ofSeconds(5));
    assertPermitted(2);
  }

  @Test
  void rule35WhoAsksAfterARestartMayStopTheServerOnceMore() {
    assertPermitted(1);
    cluster.stop(cluster.disk(1));
    cluster.disk(1).lags = true;
    cluster.restart(cluster.disk(1));
    cluster.run(Duration.ofSeconds(5));
    assertPermitted(1);
    cluster.disk(1).lags = false;
    cluster.run(Duration.ofSeconds(5));
    assertRefused(2, StopRefusal.ANOTHER_SERVER, "server-1");
  }

  @Test
  void rule35AChunkserverIsToldWhenItHasCaughtUp() {
    cluster.stop(cluster.disk(1));
    cluster.disk(1).lags = true;
    cluster.restart(cluster.disk(1));
    cluster.run(Duration.ofSeconds(5));
    assertThat(cluster.await(cluster.heartbeat(cluster.disk(1))).caughtUp()).isFalse();
    cluster.disk(1).lags = false;
    cluster.run(Duration.ofSeconds(2));
    assertThat(cluster.await(cluster.heartbeat(cluster.disk(1))).caughtUp()).isTrue();
  }

  @Test
  void rule35OnlineIsNotEnough() {
    cluster.disk(3).lags = true;
    cluster.run(Duration.ofSeconds(2));
    assertRefused(
        2, StopRefusal.NO_MAJORITY, "these disks are down or lagging: disk-3 on server-3 (cs-");
    // Those that are behind can be stopped: nobody needs them.
    assertPermitted(3);
  }

  @Test
  void rule35TheNextLeaderOfTheMdsKnowsWhoMayBeStopped() {
    assertPermitted(1);
    cluster.run(LENGTH.minusSeconds(30));
    cluster.killMdsAndRestart();
    cluster.run(Duration.ofSeconds(5));
    assertRefused(2, StopRefusal.ANOTHER_SERVER, "server-1");
    cluster.run(LENGTH);
    assertPermitted(2);
  }

  @Test
  void aPermitForNoTimeIsRefused() {
    assertThat(
            cluster
                .refusal(cluster.mds.services().maintenance().permitStop("server-1", Duration.ZERO))
                .text())
        .contains("expires immediately");
  }

  @Test
  void aPermitEndsByTimeAndWhenItIsGivenBack() {
    assertPermitted(1);
    cluster.run(LENGTH.minusSeconds(1));
    assertRefused(2, StopRefusal.ANOTHER_SERVER, "server-1");
    cluster.run(Duration.ofSeconds(3));
    assertThat(cluster.store.contents()).noneMatch(entry -> entry.key().contains("stop-permit"));
    assertPermitted(2);
    cluster.await(cluster.mds.services().maintenance().endStop("server-1"));
    assertRefused(3, StopRefusal.ANOTHER_SERVER, "server-2");
    cluster.await(cluster.mds.services().maintenance().endStop("server-2"));
    cluster.await(cluster.mds.services().maintenance().endStop("server-2"));
    assertPermitted(3);
    assertThat(
            cluster
                .refusal(cluster.mds.services().maintenance().permitStop("server-9", LENGTH))
                .code())
        .isEqualTo(ErrorCode.NOT_FOUND);
  }

  /** Its time is over, and it is still away: what counts then is who is missed. */
  @Test
  void whoIsAwayWithoutAPermitKeepsOthersFromBeingStopped() {
    cluster.stop(cluster.disk(1));
    cluster.run(Duration.ofSeconds(5));
    assertRefused(2, StopRefusal.NO_MAJORITY, "disk-1");
    assertPermitted(1);
  }

  @Test
  void theStatusSaysWhoIsAwayWithAPermit() {
    assertPermitted(1);
    cluster.stop(cluster.disk(1));
    cluster.stop(cluster.disk(2));

    cluster.run(Duration.ofSeconds(20));

    assertThat(cluster.await(cluster.mds.services().inspection().status()).reasons())
        .filteredOn(reason -> reason.code().equals("DISK_OFFLINE"))
        .satisfiesExactly(
            first -> assertThat(first.text()).contains("server-1 has held the stop permit since"),
            second -> assertThat(second.text()).endsWith(" s ago"));
  }

  @Test
  void whatMayBeStoppedIsNotRebuiltMeanwhile() {
    assertPermitted(1);
    cluster.stop(cluster.disk(1));
    for (int i = 0; i < 5; i++) {
      cluster.run(LENGTH.minusSeconds(30));
      assertPermitted(1);
    }
    assertThat(codes()).doesNotContain("REPLICAS_MOVING");
    cluster.run(LENGTH.plusSeconds(5));
    assertThat(codes()).contains("REPLICAS_MOVING");
  }

  @Test
  void aServerThatWasRestartedLeadsAgainOnceNobodyIsToBeStopped() {
    cluster.run(Duration.ofSeconds(75));
    assertThat(leaders()).containsOnly(2);
    assertPermitted(1);
    cluster.stop(cluster.disk(1));
    cluster.chunkservers.copysets.values().forEach(copyset -> copyset.heir = Optional.empty());
    cluster.run(LENGTH.minusSeconds(30));
    assertThat(leaders()).contains(0);
    cluster.restart(cluster.disk(1));
    cluster.run(Duration.ofSeconds(75));
    assertThat(leaders()).containsOnly(2);
  }

  @Test
  void aServerThatMayBeStoppedHandsOverAllThatItLeads() {
    cluster.run(Duration.ofSeconds(75));
    assertPermitted(1);
    cluster.run(Duration.ofSeconds(3));
    assertThat(leaders()).startsWith(0);
    assertThat(leaders().stream().mapToInt(Integer::intValue).sum()).isEqualTo(8);

    cluster.await(cluster.mds.services().maintenance().endStop("server-1"));
    cluster.run(Duration.ofSeconds(75));
    assertThat(leaders()).containsOnly(2);
  }

  @Test
  void aHandOverThatFailedIsTriedAgainLaterWithAnotherMember() {
    cluster.run(Duration.ofSeconds(75));
    FakeChunkservers.FakeCopyset led =
        cluster.chunkservers.copyset(
            cluster.report(cluster.disk(1)).copysets().stream()
                .filter(CopysetReport::leading)
                .findFirst()
                .orElseThrow()
                .copyset()
                .id());
    Optional<ReplicaId> holder = Optional.of(cluster.disk(1).replica());
    assertPermitted(1);
    cluster.run(Duration.ofSeconds(3));
    Optional<ReplicaId> first = led.heir;

    led.heir = holder;
    cluster.run(Duration.ofSeconds(20));
    assertThat(led.heir).isEqualTo(holder);
    cluster.run(Duration.ofSeconds(15));
    assertThat(led.heir).isPresent().isNotIn(holder, first);
  }

  private List<Integer> leaders() {
    return cluster.await(cluster.mds.services().inspection().disks()).stream()
        .map(DiskInfo::leaders)
        .toList();
  }

  private List<String> codes() {
    return cluster.await(cluster.mds.services().inspection().status()).reasons().stream()
        .map(Reason::code)
        .toList();
  }

  /** While a replica changes places both its disks count. */
  @Test
  void rule35DrainsGoOnAndNobodyWaits() {
    for (int disk = 3; disk <= 4; disk++) {
      cluster.await(
          cluster.mds.services().volumes().drain(cluster.disk(disk).id.orElseThrow(), true));
    }
    cluster.addDisk(5, "server-5");
    cluster.addDisk(6, "server-6");
    for (int server = 1; server <= 2; server++) {
      int next = server;
      cluster.until(() -> ask(next) instanceof StopAnswer.Permitted);
      cluster.stop(cluster.disk(server));
      for (int i = 0; i < 20; i++) {
        cluster.run(Duration.ofSeconds(1));
        assertThat(codes()).doesNotContain("COPYSET_NO_QUORUM");
      }
      cluster.restart(cluster.disk(server));
    }
    cluster.until(() -> codes().isEmpty());
  }
}
