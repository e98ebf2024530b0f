package io.kurve.mds;

import static io.kurve.mds.TestCluster.GIB;
import static io.kurve.mds.TestCluster.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.id.MdsTerm;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.backup.CopyExport;
import io.kurve.mds.backup.MetadataCopy;
import io.kurve.mds.cluster.ClusterLimits;
import io.kurve.mds.leadership.TurnLimit;
import io.kurve.protocol.control.MdsServices;
import io.kurve.testkit.LiveHeap;
import io.kurve.testkit.metastore.InMemoryMetaStore.CommitFault;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The MDS on synthetic records: its heap, and the work in one turn of the loop. */
class LargeClusterTest {
  private static final int HEAP_PER_SEGMENT = 260;
  private static final int HEAP_PER_VOLUME = 3000;
  private static final int HEAP_PER_COPYSET = 2000;

  /** A turn may visit all copysets and volumes a few times, but not all pairs or all chunks. */
  private static final int WORK_PER_COPYSET = 20_000;

  private static final long WORK_OF_A_PAGE = 12 * MIB;

  @Test
  void thirtyDisksAnd20TibAreServedInShortTurns() {
    serve(30, 200, 105);
  }

  @Test
  @Tag("long")
  void threeHundredDisksAndOnePibAreServedInShortTurns() {
    serve(300, 10_000, 105);
  }

  @Test
  @Tag("long")
  void aThousandBusyDisksCostFewTransactions() {
    int seconds = 20;
    SyntheticCluster cluster =
        new SyntheticCluster(ClusterLimits.MAX_DISKS, 30, ClusterLimits.MAX_VOLUMES, 16);
    long heapBefore = LiveHeap.bytes();
    cluster.mds.start();
    cluster.await(cluster.mds.inPlace());
    cluster.run(1);
    cluster.runBusy(5);
    measured(cluster, "the load and five busy seconds");

    long mostCommits = 0;
    long commitsBefore = cluster.store.commits();
    for (int second = 0; second < seconds; second++) {
      long before = cluster.store.commits();
      cluster.runBusy(1);
      mostCommits = Math.max(mostCommits, cluster.store.commits() - before);
    }
    double commitsPerSecond = (double) (cluster.store.commits() - commitsBefore) / seconds;
    measured(cluster, seconds + " busy seconds");
    cluster.store.compact(cluster.store.revision());
    long heap = LiveHeap.bytes() - heapBefore;
    System.out.printf(
        "%.1f transactions a second, %d in the busiest second; %d MiB of heap%n",
        commitsPerSecond, mostCommits, heap / MIB);

    assertThat(mostCommits).as("the transactions of one second").isLessThanOrEqualTo(25);
    assertThat(heap).isLessThanOrEqualTo(512 * MIB);
    assertThat(cluster.durableLag()).as("seconds without a durable record").isLessThanOrEqualTo(5);
  }

  private static void serve(int disks, int volumes, int segmentsPerVolume) {
    SyntheticCluster cluster = new SyntheticCluster(disks, volumes, segmentsPerVolume);
    MdsServices services = cluster.mds.services();
    long heapBefore = LiveHeap.bytes();
    cluster.mds.start();
    cluster.await(cluster.mds.inPlace());
    measured(cluster, "the load");
    long heap = LiveHeap.bytes() - heapBefore;
    System.out.printf(
        "%d GiB mapped take %d MiB of heap%n", volumes * segmentsPerVolume, heap / MIB);
    assertThat(heap)
        .isLessThan(
            (long) volumes * (segmentsPerVolume * HEAP_PER_SEGMENT + HEAP_PER_VOLUME)
                + (long) cluster.copysets * HEAP_PER_COPYSET
                + 4 * MIB);
    MdsTerm term = cluster.await(services.inspection().leader()).term();

    cluster.run(2);
    measured(cluster, "the first two seconds");
    cluster.run(5);
    measured(cluster, "five idle seconds");
    cluster.await(cluster.heartbeat(0));
    cluster.loop.takeTurns();
    cluster.await(cluster.heartbeat(1));
    assertThat(measured(cluster, "a heartbeat").mostBytes()).isLessThan(MIB);

    inspect(cluster, volumes);
    useVolumes(cluster, segmentsPerVolume);
    loseATenthOfTheDisks(cluster, disks);
    assertThat(cluster.await(services.inspection().leader()).term()).isEqualTo(term);
  }

  private static void inspect(SyntheticCluster cluster, int volumes) {
    MdsServices services = cluster.mds.services();
    assertThat(cluster.await(services.volumes().list()))
        .hasSize(volumes)
        .allMatch(use -> use.volume().mappedBytes() == use.volume().sizeBytes());
    assertThat(cluster.await(services.spaceUsage().usage()).volumes()).hasSize(volumes);
    measured(cluster, "volume list");
    assertThat(cluster.await(services.inspection().status()).reasons()).hasSizeLessThan(3);
    assertThat(cluster.await(services.inspection().copysets())).hasSize(cluster.copysets);
    measured(cluster, "cluster status");
    assertThat(Scrape.of(cluster.await(cluster.mds.figures())))
        .containsEntry("kurve_volumes{default,active}", (double) volumes);
    measured(cluster, "a scrape");
  }

  private static void useVolumes(SyntheticCluster cluster, int segments) {
    MdsServices services = cluster.mds.services();
    cluster.store.failNext(CommitFault.UNKNOWN_APPLIED, _ -> true);
    cluster.await(services.volumes().resize("volume-0", (segments + 1) * GIB));
    assertThat(
            cluster
                .await(
                    services
                        .metadata()
                        .segment(
                            SyntheticCluster.volume(0),
                            SyntheticCluster.attachment(0),
                            segments,
                            true))
                .segment())
        .isPresent();
    measured(cluster, "a resize with an unknown outcome, and a new segment");

    cluster.commands.clear();
    cluster.await(services.metadata().close("host", SyntheticCluster.attachment(1)));
    cluster.await(services.volumes().delete(SyntheticCluster.volume(1), Optional.empty()));
    int copysets = Math.min(cluster.copysets, segments * Geometry.CHUNKS_PER_SEGMENT);
    assertThat(cluster.commands)
        .containsEntry("grant", copysets)
        .containsEntry("purgeVolume", copysets);
    measured(cluster, "a detach and a purge");
  }

  private static void loseATenthOfTheDisks(SyntheticCluster cluster, int disks) {
    MdsServices services = cluster.mds.services();
    IntStream.range(0, disks / 10).forEach(disk -> cluster.silentDisks.add(disk * 10));
    cluster.run(20);
    assertThat(cluster.commands.get("createCopyset")).isGreaterThan(disks * 8 / 10);
    assertThat(cluster.await(services.inspection().status()).reasons())
        .extracting(Reason::code)
        .contains("REPLICAS_MOVING");
    measured(cluster, "20 seconds in which a rebuild starts");
  }

  @Test
  @Tag("long")
  void twentyTibAreRecoveredInShortTurns() {
    int volumes = 200;
    int segments = 105;
    SyntheticCluster cluster = new SyntheticCluster(30, volumes, segments);
    cluster.beginRecovery(30);
    cluster.mds.start();
    cluster.await(cluster.mds.inPlace());
    for (int second = 0; second < 60 && cluster.isRecovering(); second++) {
      cluster.run(1);
    }

    assertThat(cluster.isRecovering()).isFalse();
    measured(cluster, "the recovery");
    assertThat(cluster.commands)
        .containsEntry("contents", 2 * cluster.copysets)
        .containsEntry("grant", volumes * cluster.copysets);
    for (int volume = 0; volume < volumes; volume++) {
      for (int index = 0; index < segments; index++) {
        assertThat(cluster.stores(cluster.segment(volume, index))).isTrue();
      }
    }
  }

  @Test
  void anExportIsImportedIntoAnEmbeddedStore(@TempDir Path folder) throws IOException {
    exportAndImport(folder, 30, 100);
  }

  @Test
  @Tag("long")
  void anExportOfOnePibIsImportedIntoAnEmbeddedStore(@TempDir Path folder) throws IOException {
    exportAndImport(folder, 300, 10_000);
  }

  private static void exportAndImport(Path folder, int disks, int volumes) throws IOException {
    Path file = folder.resolve("export");
    int records = export(new SyntheticCluster(disks, volumes, 105), file);
    List<String> store =
        List.of(
            "--data-dir",
            folder.resolve("store").toString(),
            "--cluster-id",
            TestCluster.CLUSTER.toString());
    long begin = System.nanoTime();
    assertThat(MetadataFiles.importFrom(store, file).records()).isEqualTo(records);
    long imported = System.nanoTime();
    MetadataFiles.Summary again = MetadataFiles.exportTo(store, folder.resolve("again"));
    System.out.printf(
        "%d records in %d MiB: imported in %d ms; opened and exported in %d ms%n",
        records,
        Files.size(file) / MIB,
        (imported - begin) / 1_000_000,
        (System.nanoTime() - imported) / 1_000_000);
    assertThat(again.volumes()).isEqualTo(volumes);
    assertThat(again.records()).as("with the record of revisions").isEqualTo(records + 1);
  }

  private static int export(SyntheticCluster cluster, Path file) throws IOException {
    long heapBefore = LiveHeap.bytes();
    MetadataCopy copy =
        cluster.await(
            CopyExport.read(
                cluster.store.connect(), Tables.codec(), cluster.loop, TestCluster.BIRTH));
    assertThat(LiveHeap.bytes() - heapBefore)
        .as("the copy shares the store's values")
        .isLessThan(copy.records().size() * 100L + 4 * MIB);
    try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(file))) {
      copy.write(out);
    }
    measured(cluster, "the export");
    return copy.records().size();
  }

  private static MeasuredLoop.Turns measured(SyntheticCluster cluster, String what) {
    MeasuredLoop.Turns turns = cluster.loop.takeTurns();
    System.out.printf("%s: %s%n", what, turns);
    assertThat(turns.mostCalls()).as(what).isLessThanOrEqualTo(2 * TurnLimit.CALLS_PER_TURN);
    assertThat(turns.mostBytes())
        .as(what)
        .isLessThan(WORK_OF_A_PAGE + (long) cluster.copysets * WORK_PER_COPYSET);
    return turns;
  }
}
