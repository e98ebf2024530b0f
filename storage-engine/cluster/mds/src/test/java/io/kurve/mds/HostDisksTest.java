package io.kurve.mds;

import static io.kurve.mds.TestCluster.GIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.metadata.MetadataService;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.Renewal;
import io.kurve.core.metadata.SegmentMapping;
import io.kurve.core.metadata.TakeOver;
import io.kurve.mds.topology.CopysetRecord;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** What the MDS does for a host that has disks on its machine. */
class HostDisksTest {
  private static final Duration WAIT = MetadataService.LOCAL_READ_LEASE.multipliedBy(2);

  private TestCluster cluster = TestCluster.started(3, 6);

  @Test
  void mappingsAndRenewalsNameTheDisksOfTheHost() {
    Opened opened = createAndOpen("server-2");

    assertThat(map(opened, 0).localDisks()).containsExactly(disk(2));
    assertThat(renew(opened, "server-2")).containsExactly(disk(2));

    cluster.disk(2).server = "another";
    cluster.run(Duration.ofSeconds(3));
    assertThat(renew(opened, "server-2")).isEmpty();
  }

  @Test
  void anEarlierClusterFormatAllowsNoLocalReads() {
    cluster = TestCluster.startedInFormatOne(3, 6);
    Opened opened = createAndOpen("server-2");

    assertThat(map(opened, 0).localDisks()).isEmpty();
    assertThat(renew(opened, "server-2")).isEmpty();
  }

  @Test
  void d29ATakeoverWaitsForAHolderThatMayReadLocally() {
    Opened opened = createAndOpen("server-2");
    map(opened, 0);

    assertThat(timeToTakeOver(opened)).as("the takeover's time").isGreaterThanOrEqualTo(WAIT);
  }

  @Test
  void d29ANewLeaderWaitsForEveryHolder() {
    Opened opened = createAndOpen("server-2");
    map(opened, 0);
    cluster.killMdsAndRestart();
    cluster.run(Duration.ofSeconds(5));

    assertThat(timeToTakeOver(opened)).isGreaterThanOrEqualTo(WAIT);
  }

  @Test
  void aMetaserverGetsTheDisksOfTheHostThatItNames() {
    FakeMetaserver metaserver = new FakeMetaserver(cluster, "m-1");
    Opened opened = createAndOpen("m-1");
    assertThat(map(opened, 0).localDisks()).isEmpty();

    metaserver.host = Optional.of("server-2");
    cluster.run(Duration.ofSeconds(1));

    assertThat(map(opened, 0).localDisks()).containsExactly(disk(2));
    assertThat(renew(opened, "m-1")).containsExactly(disk(2));
    assertThat(timeToTakeOver(opened)).isGreaterThanOrEqualTo(WAIT);
  }

  @Test
  void nothingWaitsForAHostWithoutDisksOrForAHoldersOwnClose() {
    Opened remote = createAndOpen("elsewhere");
    map(remote, 0);
    assertThat(timeToTakeOver(remote)).isLessThan(Duration.ofSeconds(1));

    cluster.create("w", GIB);
    Opened local = cluster.open("w", "server-1");
    map(local, 0);
    long begin = cluster.loop.nanoTime();
    cluster.await(metadata().close("server-1", local.attachment()));
    assertThat(Duration.ofNanos(cluster.loop.nanoTime() - begin)).isLessThan(Duration.ofSeconds(1));
  }

  @Test
  void newSegmentsPreferALocalLeaderAmongEquallyEmptyCopysets() {
    Opened opened = createAndOpen("server-3");

    List<Long> copysets =
        LongStream.range(0, 6)
            .mapToObj(index -> map(opened, index).placements().getFirst().copyset().id().value())
            .toList();

    assertThat(copysets).doesNotHaveDuplicates();
    assertThat(copysets.subList(0, 2)).map(this::preferredLeader).containsOnly(disk(3));
  }

  private Opened createAndOpen(String host) {
    cluster.create("v", 6 * GIB);
    return cluster.open("v", host);
  }

  private SegmentMapping map(Opened opened, long index) {
    return cluster.await(
        metadata().segment(opened.volume().id(), opened.attachment(), index, true));
  }

  private Set<ChunkserverId> renew(Opened opened, String host) {
    return cluster
        .await(metadata().renew(new Renewal(host, List.of(opened.attachment()), Map.of())))
        .localDisks();
  }

  private Duration timeToTakeOver(Opened holder) {
    long begin = cluster.loop.nanoTime();
    cluster.await(
        metadata()
            .open(
                "v",
                "next",
                "r",
                AccessMode.EXCLUSIVE,
                TakeOver.from(List.of(holder.attachment()))));
    return Duration.ofNanos(cluster.loop.nanoTime() - begin);
  }

  private ChunkserverId preferredLeader(long copyset) {
    return cluster.exportMetadata().records().stream()
        .filter(CopysetRecord.class::isInstance)
        .map(CopysetRecord.class::cast)
        .filter(record -> record.copyset().id().value() == copyset)
        .findFirst()
        .orElseThrow()
        .preferredLeader();
  }

  private ChunkserverId disk(int number) {
    return cluster.disk(number).id.orElseThrow();
  }

  private MetadataService metadata() {
    return cluster.mds.services().metadata();
  }
}
