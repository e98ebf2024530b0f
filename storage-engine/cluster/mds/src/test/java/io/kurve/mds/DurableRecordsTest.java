package io.kurve.mds;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.id.CopysetKey;
import io.kurve.core.metastore.Entry;
import io.kurve.mds.record.Keys;
import io.kurve.mds.topology.DurableRecord;
import io.kurve.testkit.metastore.InMemoryMetaStore.CommitFault;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** When the MDS stores the disks' durable indexes, and in how many transactions. */
final class DurableRecordsTest {
  private static final Duration MAX_DELAY = Duration.ofMillis(100);

  @Test
  void rule11DueRecordsShareTransactionsAndWaitAtMost100Milliseconds() {
    TestCluster cluster = withDueRecords(12, 20);

    reportFromAll(cluster);

    assertThat(cluster.disks.values()).allSatisfy(disk -> assertCurrent(cluster, disk));
    assertThat(recordsPerTransaction(cluster)).containsExactlyInAnyOrder(10L, 2L);
  }

  @Test
  void disksWithManyReplicasGetSmallerTransactions() {
    TestCluster cluster = withDueRecords(4, 240);

    reportFromAll(cluster);

    assertThat(recordsPerTransaction(cluster)).containsExactlyInAnyOrder(3L, 1L);
  }

  @Test
  void rule11ALostBatchIsWrittenAgain() {
    TestCluster cluster = withDueRecords(3, 4);
    cluster.store.failNext(CommitFault.UNKNOWN_NOT_APPLIED, _ -> true);

    reportFromAll(cluster);

    assertThat(cluster.disks.values()).allSatisfy(disk -> assertCurrent(cluster, disk));
  }

  @Test
  void rule11ARestartIsStoredAtOnceAndAWaitingBatchDoesNotUndoIt() {
    TestCluster cluster = withDueRecords(3, 4);
    TestCluster.Disk disk = cluster.disk(1);
    report(cluster, disk);
    restart(cluster, disk);
    long registration = cluster.store.revision();

    report(cluster, disk);
    assertThat(stored(cluster, disk).generation()).isEqualTo(disk.start().generation());
    report(cluster, disk);
    DurableRecord started = stored(cluster, disk);
    assertThat(started.seenRevision()).isGreaterThanOrEqualTo(registration);

    cluster.run(MAX_DELAY);
    assertThat(stored(cluster, disk)).isEqualTo(started);
  }

  @Test
  void rule11ADiskThatRestartsWhileItsBatchWaitsKeepsItsLastReportOnRecord() {
    TestCluster cluster = withDueRecords(3, 4);
    TestCluster.Disk disk = cluster.disk(1);
    Map<CopysetKey, Long> older = Map.copyOf(disk.durable);
    report(cluster, disk);
    restart(cluster, disk);
    cluster.run(MAX_DELAY);
    cluster.killMdsAndRestart();

    disk.durable.putAll(older);
    restart(cluster, disk);

    assertThat(disk.unconfirmed).hasValueSatisfying(why -> assertThat(why).contains("durable"));
  }

  /** The disks send only the heartbeats that the test asks for. */
  private static TestCluster withDueRecords(int disks, int copysets) {
    TestCluster cluster = TestCluster.started(disks, copysets);
    cluster.disks.values().forEach(disk -> disk.stopped = true);
    cluster.run(Duration.ofSeconds(5));
    return cluster;
  }

  private static void reportFromAll(TestCluster cluster) {
    cluster.disks.values().forEach(disk -> report(cluster, disk));
    cluster.run(MAX_DELAY);
  }

  /** No time passes. */
  private static void report(TestCluster cluster, TestCluster.Disk disk) {
    var reply = cluster.heartbeat(disk);
    cluster.loop.runUntilIdle();
    assertThat(reply).isCompleted();
  }

  /** No time passes. */
  private static void restart(TestCluster cluster, TestCluster.Disk disk) {
    disk.generation++;
    disk.startId++;
    var registration = cluster.register(disk);
    cluster.loop.runUntilIdle();
    assertThat(registration).isCompleted();
  }

  private static void assertCurrent(TestCluster cluster, TestCluster.Disk disk) {
    assertThat(stored(cluster, disk).durableIndexes()).isNotEmpty().isEqualTo(disk.durable);
  }

  private static DurableRecord stored(TestCluster cluster, TestCluster.Disk disk) {
    Entry entry = entry(cluster, disk);
    return (DurableRecord) Tables.codec().decode(entry.key(), entry.value());
  }

  private static Collection<Long> recordsPerTransaction(TestCluster cluster) {
    return cluster.disks.values().stream()
        .map(disk -> entry(cluster, disk))
        .collect(Collectors.groupingBy(Entry::modifyRevision, Collectors.counting()))
        .values();
  }

  private static Entry entry(TestCluster cluster, TestCluster.Disk disk) {
    String key = Keys.of("durable", disk.id.orElseThrow().value());
    return cluster.store.contents().stream()
        .filter(entry -> entry.key().equals(key))
        .findFirst()
        .orElseThrow();
  }
}
