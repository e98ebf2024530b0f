package io.kurve.mds;

import static io.kurve.mds.TestCluster.GIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.metastore.Entry;
import io.kurve.core.metastore.Transaction;
import io.kurve.mds.leadership.MdsPorts;
import io.kurve.mds.leadership.Timings;
import io.kurve.mds.record.Keys;
import io.kurve.mds.repair.RepairPolicy;
import io.kurve.testkit.metastore.InMemoryMetaStore;
import io.kurve.testkit.metastore.InMemoryMetaStore.CommitFault;
import io.kurve.testkit.security.FakeMasterKeys;
import io.kurve.testkit.time.SeededRandom;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class StandbyTest {
  private static final HostAndPort FIRST = new HostAndPort("mds-1", 7400);
  private static final HostAndPort SECOND = new HostAndPort("mds-2", 7400);

  private final TestCluster cluster = TestCluster.started(3, 4);
  private final InMemoryMetaStore.Session session = cluster.store.connect();
  private final Mds standby =
      new Mds(
          new MdsPorts(
              cluster.loop,
              session,
              new CutCommands(cluster.chunkservers),
              new SeededRandom(8),
              () -> TestCluster.BIRTH.plusNanos(cluster.loop.nanoTime()),
              cluster.faults,
              new ChunkserverAddresses(),
              new FakeMasterKeys(),
              () -> false),
          Timings.standard(),
          RepairPolicy.standard(),
          SECOND,
          (_, _, _) -> {});

  @BeforeEach
  void start() {
    standby.start();
    cluster.run(Duration.ofSeconds(2));
  }

  @Test
  void aStandbyIsReadyAndNamesTheLeaderToAllWhoAskIt() {
    assertThat(standby.notReady()).isEmpty();
    assertThat(standby.inPlace().toCompletableFuture()).isCompleted();
    KurveException refusal = cluster.refusal(standby.services().volumes().list());
    assertThat(refusal.code()).isEqualTo(ErrorCode.NOT_LEADER);
    assertThat(refusal.leader()).contains(FIRST);
    assertThat(refusal.text()).contains("mds-2:7400 is not the leader; the leader is mds-1:7400");
    assertThat(cluster.await(cluster.mds.services().inspection().leader()).address())
        .isEqualTo(FIRST);
  }

  @Test
  void onlyTheLeaderExportsTheClustersFigures() {
    Mds old = cluster.mds;
    assertThat(cluster.await(old.figures())).isPresent();
    assertThat(cluster.await(standby.figures())).isEmpty();

    cluster.mds = standby;
    cluster.await(old.stop());
    cluster.until(() -> cluster.await(standby.figures()).isPresent());

    assertThat(cluster.await(old.figures())).isEmpty();
  }

  @Test
  void aStandbyThatDoesNotReachTheStoreIsNotReadyAndNamesNobody() {
    session.cutOff(true);
    cluster.run(Duration.ofSeconds(2));
    assertThat(standby.notReady()).contains("waits for its election");
    KurveException refusal = cluster.refusal(standby.services().volumes().list());
    assertThat(refusal.code()).isEqualTo(ErrorCode.NOT_LEADER);
    assertThat(refusal.leader()).isEmpty();
  }

  @Test
  void whenALeaderStopsTheNextOneServesAtOnceAndKnowsAll() {
    Volume made = cluster.create("v", GIB);
    Mds old = cluster.mds;
    cluster.mds = standby;
    long begin = cluster.loop.nanoTime();
    cluster.await(old.stop());
    cluster.until(() -> standby.notReady().isEmpty());
    cluster.until(() ->
        cluster
            .await(standby.services().volumes().list().handle((list, failure) -> failure == null))
            .booleanValue());
    assertThat(Duration.ofNanos(cluster.loop.nanoTime() - begin)).isLessThan(Duration.ofSeconds(2));
    assertThat(cluster.await(standby.services().volumes().info("v")).volume().id())
        .isEqualTo(made.id());
    KurveException refusal = cluster.refusal(old.services().volumes().list());
    assertThat(refusal.code()).isEqualTo(ErrorCode.NOT_LEADER);
    assertThat(refusal.leader()).contains(SECOND);
  }

  @Test
  void whenALeaderIsKilledTheNextOneServesWithinEightSeconds() {
    cluster.create("v", GIB);
    cluster.cutMdsOff();
    cluster.mds = standby;
    long begin = cluster.loop.nanoTime();
    cluster.until(() ->
        cluster
            .await(standby.services().volumes().list().handle((list, failure) -> failure == null))
            .booleanValue());
    assertThat(Duration.ofNanos(cluster.loop.nanoTime() - begin)).isLessThan(Duration.ofSeconds(8));
  }

  @Test
  void aSlowStoreCausesFewElectionsAndAKilledLeaderIsSoonReplacedAfterwards() {
    Mds first = cluster.mds;
    cluster.mds = standby;
    cluster.await(first.stop());
    Set<Long> terms = new HashSet<>();
    for (int i = 0; i < 12; i++) {
      session.cutOff(true);
      cluster.run(Duration.ofSeconds(4));
      session.cutOff(false);
      cluster.run(Duration.ofSeconds(2));
      terms.add(cluster.await(session.leader(Keys.ELECTION)).orElseThrow().createRevision());
    }
    assertThat(terms).hasSizeLessThanOrEqualTo(3);

    cluster.run(Duration.ofSeconds(35));
    assertThat(standby.notReady()).isEmpty();
    session.cutOff(true);
    cluster.run(Duration.ofSeconds(4));
    assertThat(cluster.await(cluster.store.connect().leader(Keys.ELECTION))).isEmpty();
  }

  /** As one of an older version, which can't read what a newer one has written. */
  @Test
  void aLeaderThatCantReadTheMetadataStoreLeavesItToAnother() {
    cluster.create("v", GIB);
    Mds older = cluster.mds;
    Entry readable = cluster.await(session.get(Keys.CLUSTER)).orElseThrow();
    put(readable.key(), Bytes.ofText("unreadable"));
    // So that the older one is elected again, and reads all records.
    session.cutOff(true);
    cluster.store.failNext(CommitFault.UNKNOWN_APPLIED, _ -> true);
    var _ = older.services().volumes().create("request", new NewVolume("w", GIB, 512, false));
    cluster.run(Duration.ofSeconds(1));
    cluster.until(
        () -> cluster.refusal(older.services().volumes().list()).code() == ErrorCode.BAD_STORE);
    session.cutOff(false);
    put(readable.key(), readable.value());
    cluster.mds = standby;
    cluster.run(Duration.ofSeconds(15));
    assertThat(cluster.await(standby.services().volumes().info("v")).volume().name())
        .isEqualTo("v");
    assertThat(cluster.refusal(older.services().volumes().list()).leader()).contains(SECOND);
  }

  private void put(String key, Bytes value) {
    cluster.await(
        session.commit(new Transaction(List.of(), List.of(new Transaction.Put(key, value)))));
  }

  @Test
  void nobodyHasMoreThanOneLease() {
    session.cutOff(true);
    cluster.run(Duration.ofMillis(2600));
    session.cutOff(false);
    for (int i = 0; i < 300; i++) {
      cluster.run(Duration.ofMillis(20));
      assertThat(cluster.store.leases()).isLessThanOrEqualTo(2);
    }
    assertThat(cluster.store.leases()).isEqualTo(2);
  }
}
