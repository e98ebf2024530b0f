package io.kurve.mds;

import static io.kurve.mds.TestCluster.GIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metastore.Transaction;
import io.kurve.mds.backup.CopyExport;
import io.kurve.mds.backup.CopyImport;
import io.kurve.mds.backup.MetadataCopy;
import io.kurve.testkit.metastore.InMemoryMetaStore;
import io.kurve.testkit.metastore.InMemoryMetaStore.CommitFault;
import io.kurve.testkit.volume.VolumeFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** Export, a store that is emptied, import. */
class MetadataCopyingTest {
  private final TestCluster cluster = TestCluster.started(3, 4);

  private MetadataCopy export() {
    return cluster.await(
        CopyExport.read(cluster.store.connect(), Tables.codec(), cluster.loop, TestCluster.BIRTH));
  }

  private void loseStore() {
    cluster.cutMdsOff();
    cluster.store = new InMemoryMetaStore(cluster.loop);
  }

  private void importInto(InMemoryMetaStore store, MetadataCopy copy) {
    cluster.await(CopyImport.run(store.connect(), copy));
  }

  private List<String> codes() {
    return cluster.await(cluster.mds.services().inspection().status()).reasons().stream()
        .map(Reason::code)
        .toList();
  }

  private SegmentMap segment(Volume volume, Opened opened, long index) {
    return cluster
        .await(
            cluster
                .mds
                .services()
                .metadata()
                .segment(volume.id(), opened.attachment(), index, true))
        .segment()
        .orElseThrow();
  }

  @Test
  void aClusterGoesOnFromTheNewestCopyAsIfNothingHadHappened() {
    Volume volume = cluster.create("v", 4 * GIB);
    Opened opened = cluster.open("v", "host-1");
    List<SegmentMap> before = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      before.add(segment(volume, opened, i));
    }
    cluster.cutMdsOff();
    cluster.run(Duration.ofSeconds(4));
    MetadataCopy copy = export();
    long term = cluster.disk(1).seen.term().value();
    for (int losses = 0; losses < 2; losses++) {
      loseStore();
      importInto(cluster.store, copy);
      cluster.restartMds();
      cluster.run(Duration.ofSeconds(3));
      assertThat(codes()).isEmpty();
      for (int i = 0; i < 3; i++) {
        assertThat(segment(volume, opened, i)).isEqualTo(before.get(i));
      }
      assertThat(cluster.disk(1).seen.term().value()).isGreaterThan(term);
      term = cluster.disk(1).seen.term().value();
      Volume next = cluster.create("next-" + losses, GIB);
      assertThat(next.id().value()).isGreaterThan(before.getLast().chunk(63).value());
      cluster.cutMdsOff();
      cluster.run(Duration.ofSeconds(4));
      copy = export();
    }
  }

  @Test
  void rule23ACopyThatIsOlderByOneTransactionIsNoticed() {
    cluster.run(Duration.ofSeconds(10));
    MetadataCopy copy = export();
    cluster.until(() -> cluster.disk(1).seen.metastoreRevision() > copy.revision());
    loseStore();
    importInto(cluster.store, copy);
    cluster.restartMds();
    cluster.run(Duration.ofSeconds(3));
    assertThat(codes()).containsExactly("METASTORE_BEHIND");
    assertThat(
            cluster
                .refusal(
                    cluster.mds.services().volumes().create("r", VolumeFixture.request("w", GIB)))
                .text())
        .contains("copy of revision " + copy.revision());
  }

  @Test
  void onlyAnEmptyStoreTakesACopy() {
    MetadataCopy copy = export();
    assertThat(cluster.refusal(CopyImport.run(cluster.store.connect(), copy)).text())
        .contains("not empty");
    assertThat(codes()).isEmpty();
    assertThat(export().records()).containsAll(copy.records());
  }

  @Test
  void anImportThatBreaksOffServesNobodyAndIsBegunAnew() {
    Volume volume = cluster.create("v", 4 * GIB);
    Opened opened = cluster.open("v", "host-1");
    SegmentMap mapped = segment(volume, opened, 3);
    cluster.cutMdsOff();
    cluster.run(Duration.ofSeconds(4));
    MetadataCopy copy = export();
    loseStore();
    for (String step : List.of("kurve/volume/", "kurve/cluster")) {
      cluster.store.failNext(CommitFault.UNKNOWN_NOT_APPLIED, writes(step));
      assertThat(cluster.refusal(CopyImport.run(cluster.store.connect(), copy)).code())
          .isEqualTo(ErrorCode.UNKNOWN_OUTCOME);
      assertThat(cluster.await(ClusterBootstrap.find(cluster.store.connect()))).isEmpty();
      assertThat(
              cluster
                  .refusal(
                      ClusterBootstrap.bootstrap(
                          cluster.store.connect(), copy.cluster(), cluster.policy))
                  .code())
          .isEqualTo(ErrorCode.REFUSED);
    }
    importInto(cluster.store, copy);
    cluster.restartMds();
    cluster.run(Duration.ofSeconds(3));
    assertThat(codes()).isEmpty();
    assertThat(segment(volume, opened, 3)).isEqualTo(mapped);
  }

  private static Predicate<Transaction> writes(String key) {
    return transaction ->
        transaction.writes().stream().anyMatch(write -> write.key().startsWith(key));
  }

  @Test
  void manyRecordsTakeManyTransactions() {
    for (int i = 0; i < 250; i++) {
      cluster.create("v" + i, 16 << 20);
    }
    MetadataCopy copy = export();
    InMemoryMetaStore other = new InMemoryMetaStore(cluster.loop);
    importInto(other, copy);
    MetadataCopy again =
        cluster.await(
            CopyExport.read(other.connect(), Tables.codec(), cluster.loop, TestCluster.BIRTH));
    assertThat(again.records()).containsAll(copy.records());
    assertThat(again.revision()).isGreaterThan(copy.revision());
  }
}
