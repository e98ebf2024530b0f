package io.kurve.mds;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.ChunkId;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.ScrubPolicy;
import io.kurve.core.metadata.ScrubStatus;
import io.kurve.core.metadata.ScrubSteps.Damage;
import io.kurve.core.metadata.Scrubbing;
import io.kurve.core.metadata.Volume;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ScrubTest {
  private TestCluster cluster = TestCluster.started(3, 2);
  private final List<ChunkAddress> chunks = new ArrayList<>();

  /** Alternating between the two copysets. */
  private void fill(int count) {
    Volume volume = cluster.create("data", 4 * TestCluster.GIB);
    List<FakeChunkservers.FakeCopyset> copysets =
        List.copyOf(cluster.chunkservers.copysets.values());
    for (int index = 0; index < count; index++) {
      chunks.add(new ChunkAddress(volume.id(), index, new ChunkId(1000 + index)));
      copysets.get(index % 2).chunks.add(chunks.getLast());
    }
    cluster.disks.values().forEach(disk -> disk.slotsUsed = count);
  }

  private Scrubbing scrub() {
    return cluster.mds.services().scrubbing();
  }

  private FakeScrub fake() {
    return cluster.chunkservers.scrub;
  }

  private FakeScrub.Place place(int disk, int chunk) {
    return new FakeScrub.Place(cluster.disk(disk).replica().chunkserver(), chunks.get(chunk));
  }

  private ScrubStatus status() {
    return cluster.await(scrub().scrubStatus());
  }

  private ScrubStatus.OfDisk disk(int number) {
    return status().disks().get(number - 1);
  }

  private List<Reason> reasons() {
    return cluster.await(cluster.mds.services().inspection().status()).reasons();
  }

  private void runPass() {
    cluster.await(scrub().startScrub());
    awaitIdle();
  }

  private void awaitIdle() {
    cluster.until(() -> status().disks().stream().allMatch(disk -> disk.pass().isEmpty()));
  }

  private static ScrubPolicy.Change interval(Duration interval) {
    return new ScrubPolicy.Change(Optional.of(interval), Optional.empty());
  }

  private static ScrubPolicy.Change rate(long mebibytes) {
    return new ScrubPolicy.Change(Optional.empty(), Optional.of(mebibytes * TestCluster.MIB));
  }

  @Test
  void everyChunkOfEveryReplicaIsVerifiedOnceAWeek() {
    fill(40);
    cluster.wallOffset = Duration.ofDays(7).minusMinutes(2);
    cluster.run(Duration.ofMinutes(1));
    assertThat(fake().verified).isEmpty();

    cluster.run(Duration.ofMinutes(3));
    assertThat(fake().verified.values()).hasSize(120).containsOnly(1);
    assertThat(disk(1).nextStart().orElseThrow())
        .isCloseTo(TestCluster.BIRTH.plus(Duration.ofDays(14)), within(10, ChronoUnit.SECONDS));

    cluster.wallOffset = Duration.ofDays(14);
    cluster.run(Duration.ofMinutes(1));
    assertThat(fake().verified.values()).containsOnly(2);
    assertThat(reasons()).isEmpty();
  }

  @Test
  void theRateLimitsEachDiskAndChangesDuringAPass() {
    fill(200);
    cluster.await(scrub().changeScrubPolicy(rate(4)));
    cluster.await(scrub().startScrub());
    cluster.run(Duration.ofSeconds(39));
    assertThat(disk(1).counts().readBytes()).isEqualTo(160 * TestCluster.MIB);
    assertThat(disk(1).pass()).contains(new ScrubStatus.Pass(5, Optional.empty()));

    cluster.await(scrub().changeScrubPolicy(rate(160)));
    cluster.run(Duration.ofSeconds(10));
    assertThat(disk(1).counts().readBytes() / TestCluster.MIB).isBetween(1400L, 1920L);
  }

  @Test
  void aPassEndsAlthoughTheMdsAndTheDisksRestartAllTheTime() {
    fill(200);
    cluster.await(scrub().startScrub());
    for (int restart = 0; restart < 10 && disk(1).lastFinished().isEmpty(); restart++) {
      cluster.run(Duration.ofSeconds(30));
      cluster.disks.values().forEach(cluster::restart);
      cluster.killMdsAndRestart();
    }

    assertThat(disk(1).lastFinished()).isPresent();
    awaitIdle();
    assertThat(fake().verified).hasSize(600);
    assertThat(Collections.max(fake().verified.values())).isLessThanOrEqualTo(2);
  }

  @Test
  void aRequestDuringAPassHasEverythingVerifiedAfterIt() {
    fill(20);
    cluster.await(scrub().startScrub());
    cluster.until(() -> fake().verified.containsKey(place(1, 0)));
    fake().repairable.add(place(1, 0));

    runPass();

    assertThat(disk(1).counts().repairedBlocks()).isEqualTo(1);
  }

  @Test
  void withoutAnIntervalAScheduledPassPausesAndARequestedOneRuns() {
    fill(40);
    cluster.wallOffset = Duration.ofDays(8);
    cluster.until(() -> !fake().verified.isEmpty());
    cluster.await(scrub().changeScrubPolicy(interval(Duration.ZERO)));
    cluster.run(Duration.ofMinutes(1));
    assertThat(fake().verified).hasSizeLessThan(12);
    assertThat(disk(1).pass().flatMap(ScrubStatus.Pass::waitsFor))
        .contains("scheduled scrubs are turned off");

    runPass();

    assertThat(fake().verified).hasSize(120);
    assertThat(disk(1).nextStart()).isEmpty();
  }

  @Test
  void aDiskThatIsDownAndAReplicaThatLagsHoldUpNothingElse() {
    fill(8);
    cluster.stop(cluster.disk(3));
    fake().catchingUp.add(cluster.chunkservers.copysets.keySet().iterator().next());
    cluster.await(scrub().changeScrubPolicy(interval(Duration.ofMinutes(1))));
    cluster.run(Duration.ofMinutes(3));

    assertThat(fake().verified).hasSize(8).containsKeys(place(1, 7), place(2, 7));
    assertThat(disk(1).pass().flatMap(ScrubStatus.Pass::waitsFor))
        .contains("the replica is catching up");
    assertThat(disk(3).pass().flatMap(ScrubStatus.Pass::waitsFor))
        .contains("its chunkserver is down");
    assertThat(status().notices()).extracting(Reason::code).contains("SCRUB_OVERDUE");
  }

  @Test
  void aReplicaWithoutPeersIsVerifiedAndItsComparisonsCountAsSkipped() {
    fill(8);
    cluster.stop(cluster.disk(2));
    cluster.stop(cluster.disk(3));
    cluster.await(scrub().startScrub());

    cluster.until(() -> disk(1).lastFinished().isPresent());

    assertThat(fake().verified).hasSize(8);
    assertThat(disk(1).counts().skippedComparisons()).isPositive();
  }

  @Test
  void aRepairIsANoticeForAWeekAndTheClusterStaysHealthy() {
    fill(4);
    fake().repairable.add(place(2, 1));

    runPass();

    assertThat(reasons()).isEmpty();
    assertThat(status().notices())
        .singleElement()
        .satisfies(notice -> {
          assertThat(notice.code()).isEqualTo("BLOCKS_REPAIRED");
          assertThat(notice.text()).contains("disk-2", "1 damaged block");
        });
    cluster.wallOffset = Duration.ofDays(8);
    assertThat(status().notices()).isEmpty();
  }

  @Test
  void unrepairedBlocksNameTheirVolumeOutliveTheMdsAndEndByThemselves() {
    fill(4);
    fake().damage.put(place(1, 2), new Damage(chunks.get(2), 3, 1));
    runPass();
    cluster.run(Duration.ofSeconds(2));
    cluster.killMdsAndRestart();
    cluster.run(Duration.ofMinutes(3));

    assertThat(reasons())
        .extracting(Reason::code)
        .containsExactly("BLOCKS_LOST", "BLOCKS_UNREPAIRED");
    assertThat(reasons().getFirst().text())
        .contains(
            "3 blocks are damaged on every replica", "data (in the 16 MiB from offset 32 MiB)");

    fake().damage.clear();
    cluster.run(Duration.ofSeconds(65));
    assertThat(reasons()).isEmpty();
  }

  @Test
  void theListOfFindingsIsBounded() {
    fill(300);
    for (int chunk = 0; chunk < 300; chunk++) {
      fake().damage.put(place(1, chunk), new Damage(chunks.get(chunk), 1, 0));
    }
    cluster.await(scrub().changeScrubPolicy(rate(1024)));

    runPass();

    assertThat(disk(1).counts().lostBlocks()).isEqualTo(256);
    assertThat(reasons())
        .extracting(Reason::code)
        .contains("BLOCKS_LOST", "SCRUB_FINDINGS_UNLISTED");

    fake().damage.clear();
    fake().verified.clear();
    cluster.await(scrub().changeScrubPolicy(rate(64)));
    cluster.await(scrub().startScrub());
    cluster.until(() -> fake().verified.containsKey(place(1, 100)));
    assertThat(reasons()).extracting(Reason::code).contains("SCRUB_FINDINGS_UNLISTED");
    awaitIdle();
    assertThat(reasons()).isEmpty();
  }

  @Test
  void rule52ADifferenceIsReportedForTheMinorityAndNothingIsMoved() {
    fill(40);
    fake().digests.put(place(2, 38), 5L);

    runPass();
    cluster.run(Duration.ofMinutes(3));

    assertThat(reasons())
        .singleElement()
        .satisfies(reason -> {
          assertThat(reason.code()).isEqualTo("REPLICAS_DIFFER");
          assertThat(reason.text())
              .contains("disk-2", "from the majority", "data (in the 16 MiB from offset 608 MiB)");
        });
    assertThat(cluster.chunkservers.log).allMatch(line -> line.startsWith("mark"));

    fake().digests.put(place(3, 38), 6L);
    runPass();
    assertThat(reasons())
        .hasSize(3)
        .allMatch(reason -> reason.text().contains("no majority agrees"));

    fake().digests.clear();
    cluster.run(Duration.ofSeconds(65));
    assertThat(reasons()).isEmpty();
  }

  @Test
  void inFormatOneBlocksAreRepairedAndNothingNewIsStoredOrLogged() {
    cluster = TestCluster.startedInFormatOne(3, 2);
    fill(4);
    fake().repairable.add(place(1, 3));

    runPass();
    cluster.run(Duration.ofSeconds(20));

    assertThat(disk(1).counts().repairedBlocks()).isEqualTo(1);
    assertThat(status().comparesReplicas()).isFalse();
    assertThat(cluster.chunkservers.log).isEmpty();
    assertThat(cluster.store.contents()).noneMatch(entry -> entry.key().contains("scrub"));
    assertThat(cluster.refusal(scrub().changeScrubPolicy(rate(8))).cure())
        .contains("kurve cluster upgrade");
    assertThat(cluster.await(scrub().changeScrubPolicy(rate(32)))).isEqualTo(ScrubPolicy.STANDARD);

    cluster.await(cluster.mds.services().formatUpgrade().upgradeFormat(2));
    cluster.run(Duration.ofSeconds(2));
    cluster.killMdsAndRestart();
    runPass();
    assertThat(fake().verified.values()).hasSize(12).containsOnly(2);
  }

  @Test
  void aChunkserverOfTheOldReleaseIsSentNothing() {
    cluster = TestCluster.startedInFormatOne(3, 2);
    fill(4);
    cluster.disk(3).format = ClusterFormat.FIRST;
    cluster.run(Duration.ofSeconds(2));

    cluster.await(scrub().startScrub());
    cluster.run(Duration.ofSeconds(20));

    assertThat(fake().verified).hasSize(8).doesNotContainKey(place(3, 0));
  }

  @Test
  void theMetricsSumTheFindingsUp() {
    fill(4);
    fake().repairable.add(place(1, 0));
    fake().damage.put(place(2, 1), new Damage(chunks.get(1), 2, 3));
    runPass();

    assertThat(Scrape.of(cluster))
        .containsEntry("kurve_scrub_repaired_blocks", 1.0)
        .containsEntry("kurve_scrub_damaged_blocks{lost}", 2.0)
        .containsEntry("kurve_scrub_active_disks", 0.0);
  }

  @Test
  void theMetricsFollowAPass() {
    fill(4);
    String progress = "kurve_scrub_progress_ratio{1,disk-1,server-1}";
    String lastPass = "kurve_scrub_last_pass_timestamp_seconds{1,disk-1,server-1}";

    cluster.await(scrub().startScrub());
    assertThat(Scrape.of(cluster)).containsEntry(progress, 0.0).containsEntry(lastPass, 0.0);

    cluster.run(Duration.ofSeconds(20));
    assertThat(Scrape.of(cluster))
        .containsEntry(progress, 1.0)
        .hasEntrySatisfying(
            lastPass,
            time -> assertThat(time).isGreaterThan((double) TestCluster.BIRTH.getEpochSecond()));
  }
}
