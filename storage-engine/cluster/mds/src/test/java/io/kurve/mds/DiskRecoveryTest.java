package io.kurve.mds;

import static io.kurve.mds.TestCluster.GIB;
import static io.kurve.mds.TestCluster.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.metadata.DiskCopies.CopyStatus;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.SavedClaim;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.mds.backup.CopyImport;
import io.kurve.mds.record.Keys;
import io.kurve.mds.recovery.DiskRecoveryOrder;
import io.kurve.testkit.metastore.InMemoryMetaStore;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** An MDS fills an empty metadata store from the disks. */
final class DiskRecoveryTest {
  private TestCluster cluster = TestCluster.started(3, 4);

  private void createAndCopy(String name) {
    cluster.create(name, 16 * MIB);
    cluster.awaitCurrentCopies();
  }

  private void loseStore() {
    cluster.cutMdsOff();
    cluster.store = new InMemoryMetaStore(cluster.loop);
  }

  private void start(boolean acceptLoss, String... lost) {
    cluster.cutMdsOff();
    cluster
        .replaceMds()
        .startFromDisks(new DiskRecoveryOrder(TestCluster.CLUSTER, Set.of(lost), acceptLoss));
  }

  private String reasonsLater() {
    cluster.run(Duration.ofSeconds(40));
    return cluster.status().reasons().toString();
  }

  private List<String> recoveredVolumes() {
    assertThat(reasonsLater()).doesNotContain("METASTORE");
    return cluster.await(cluster.mds.services().volumes().list()).stream()
        .map(use -> use.volume().name())
        .toList();
  }

  /** Disk 1 stops with a copy that lacks the volume "new". */
  private void outdateFirstDisk() {
    createAndCopy("old");
    cluster.stop(cluster.disk(1));
    createAndCopy("new");
    loseStore();
    cluster.restart(cluster.disk(1));
  }

  @Test
  void volumesAndLaterWritesReturnTwiceInARow() {
    SnapshotUser user = new SnapshotUser(cluster);
    Volume named = user.volume("named", GIB, "data", 0);
    cluster.awaitCurrentCopies();
    Volume late = user.volume("late", GIB, "data", 0);

    for (int round = 0; round < 2; round++) {
      loseStore();
      start(false);
      assertThat(recoveredVolumes())
          .containsExactlyInAnyOrder(named.name(), "recovered-" + late.id().value());
      assertThat(user.records("segment")).isEqualTo(2);
      cluster.awaitCurrentCopies();
    }
    assertThat(cluster.create("next", 16 * MIB).id()).isGreaterThan(late.id());
  }

  @Test
  void rule58AStaleDiskThatStartsFirstWaitsForTheOthers() {
    outdateFirstDisk();
    cluster.stop(cluster.disk(2));
    cluster.stop(cluster.disk(3));

    start(true);
    assertThat(reasonsLater())
        .as("the recovery waits")
        .contains("METASTORE_RECOVERING", "waiting for disk-2", "disk-3");
    assertThat(cluster.refusal(cluster.mds.services().volumes().list()).code())
        .isEqualTo(ErrorCode.UNAVAILABLE);

    cluster.restart(cluster.disk(2));
    cluster.restart(cluster.disk(3));
    assertThat(recoveredVolumes()).containsExactlyInAnyOrder("old", "new");
  }

  @Test
  void rule58ADamagedCopyIsSkippedButAnUnreachableCopyIsAwaited() {
    outdateFirstDisk();
    cluster.chunkservers.copies.failing.put(cluster.disk(2).store, ErrorCode.BAD_STORE);
    cluster.chunkservers.copies.failing.put(cluster.disk(3).store, ErrorCode.UNAVAILABLE);

    start(false);
    assertThat(reasonsLater()).contains("METASTORE_RECOVERING");

    cluster.chunkservers.copies.failing.remove(cluster.disk(3).store);
    assertThat(recoveredVolumes()).containsExactlyInAnyOrder("old", "new");
  }

  @Test
  void rule58AnMdsThatIsKilledAtAnyTransactionIsSucceeded() {
    for (int transaction = 1; transaction <= 12; transaction++) {
      cluster = TestCluster.started(3, 4);
      createAndCopy("v");
      loseStore();
      AtomicInteger left = new AtomicInteger(transaction);
      cluster.store.failNext(
          InMemoryMetaStore.CommitFault.UNKNOWN_APPLIED,
          _ -> {
            if (left.decrementAndGet() == 0) {
              cluster.cutMdsOff();
            }
            return false;
          });
      start(false);
      cluster.until(() -> left.get() <= 0);

      start(false);
      assertThat(recoveredVolumes()).as("killed at %d", transaction).containsExactly("v");
    }
  }

  @Test
  void aLostDiskIsGivenUpButALostMajorityOnlyIfTheLossIsAccepted() {
    createAndCopy("v");
    loseStore();
    cluster.stop(cluster.disk(2));
    cluster.stop(cluster.disk(3));

    start(false, "disk-2", cluster.disk(3).id.orElseThrow().toString());
    assertThat(reasonsLater()).contains("no majority", "--accept-loss");

    cluster.restart(cluster.disk(2));
    assertThat(recoveredVolumes()).containsExactly("v");
    cluster.restart(cluster.disk(3));
    cluster.until(() -> cluster.disk(3).unconfirmed.isPresent());
    assertThat(cluster.disk(2).unconfirmed).isEmpty();
  }

  @Test
  void rule58OptionsThatAreLeftFromARecoveryPermitNoLossInLaterOnes() {
    createAndCopy("v");
    String second = cluster.disk(2).id.orElseThrow().toString();
    String[] leftover = {second, "disk-3"};
    loseStore();
    start(true, leftover);
    assertThat(recoveredVolumes()).containsExactly("v");
    cluster.awaitCurrentCopies();
    loseStore();
    start(false);
    assertThat(recoveredVolumes()).containsExactly("v");
    cluster.awaitCurrentCopies();
    loseStore();
    cluster.stop(cluster.disk(2));
    cluster.stop(cluster.disk(3));

    start(true, leftover);
    assertThat(reasonsLater()).contains("waiting for disk-2", "disk-3 (", "ignored");

    String remedy = cluster.status().reasons().getFirst().cure();
    String[] lost = remedy.substring(remedy.lastIndexOf(' ') + 1).split(",");
    long number = Long.parseLong(lost[0].substring((second + "@").length()));
    start(true, lost);
    assertThat(reasonsLater()).contains("no majority", "--accept-loss-for " + number);
    startAccepting(number - 1, lost);
    assertThat(reasonsLater()).contains("no majority");
    startAccepting(number, second + "@0", lost[1]);
    assertThat(reasonsLater()).contains("waiting for disk-2");

    startAccepting(number, lost);
    assertThat(reasonsLater()).contains("a leader of");
  }

  private void startAccepting(long occasion, String... lost) {
    cluster.cutMdsOff();
    cluster
        .replaceMds()
        .startFromDisks(
            new DiskRecoveryOrder(
                TestCluster.CLUSTER, Set.of(lost), false, OptionalLong.of(occasion)));
  }

  @Test
  void rule58ALeftoverBootstrapOnAnEmptyStoreLosesNothing() {
    new SnapshotUser(cluster).volume("v", GIB, "data", 0);
    cluster.awaitCurrentCopies();
    loseStore();
    cluster.replaceMds();
    cluster.bootstrap(3, 4);
    cluster.startMds();
    assertThat(reasonsLater()).contains("METASTORE_BEHIND");

    loseStore();
    start(false);

    assertThat(recoveredVolumes()).containsExactly("v");
    assertThat(new SnapshotUser(cluster).read("v", 0)).containsExactly("data");
  }

  @Test
  void oneDiskIsEnoughWithTheRecoveryOfItsCopysets() {
    createAndCopy("v");
    loseStore();
    cluster.stop(cluster.disk(2));
    cluster.stop(cluster.disk(3));

    start(true, "disk-2", "disk-3");
    assertThat(reasonsLater()).contains("a leader of");
    cluster.await(cluster.mds.services().recovery().recoverCopysets(Set.of(), true));

    assertThat(recoveredVolumes()).containsExactly("v");
  }

  @Test
  void aCopyOfSeveralPiecesReturnsCompletely() {
    cluster = TestCluster.started(3, 4, new VolumePolicy(1000, Duration.ZERO));
    List<String> names = IntStream.range(0, 3500).mapToObj("v%060d"::formatted).toList();
    names.forEach(name -> cluster.create(name, 16 * MIB));
    cluster.awaitCurrentCopies();
    assertThat(cluster.chunkservers.copies.stored.values()).allMatch(pieces -> pieces.size() > 1);

    loseStore();
    start(false);

    assertThat(recoveredVolumes().stream().sorted().toList()).isEqualTo(names);
  }

  @Test
  void theStatusAsksForALookAtTheRecoveredRecycleBin() {
    Volume deleted = cluster.create("deleted", 16 * MIB);
    cluster.await(
        cluster.mds.services().volumes().delete(deleted.id(), Optional.of(Duration.ofDays(1))));
    cluster.awaitCurrentCopies();
    loseStore();

    start(false);

    assertThat(reasonsLater())
        .contains("CLOCK_JUMPED", "`kurve volume list --deleted`")
        .doesNotContain("correct the clock");
    cluster.await(cluster.mds.services().volumes().confirmClock());
    assertThat(cluster.status().reasons()).isEmpty();
  }

  @Test
  void aStoreWithItsClusterIsUsedAsItIs() {
    cluster.awaitCurrentCopies();
    cluster.create("uncopied", 16 * MIB);
    start(false);
    assertThat(recoveredVolumes()).containsExactly("uncopied");
  }

  @Test
  void rule60AStandbyDropsItsOrderOnceTheStoreHoldsTheCluster() {
    createAndCopy("v");
    Mds leader = cluster.mds;
    cluster.replaceMds().startFromDisks(new DiskRecoveryOrder(TestCluster.CLUSTER, Set.of(), true));
    cluster.run(Duration.ofSeconds(3));

    cluster.deleteAllRecords();
    leader.close();
    cluster.run(Duration.ofSeconds(40));

    assertThat(cluster.await(CopyImport.holdsCluster(cluster.session))).isFalse();
  }

  @Test
  void disksWithoutACopyLeaveTheStoreEmpty() {
    cluster = TestCluster.startedInFormatOne(3, 4);
    loseStore();
    start(false);
    assertThat(reasonsLater()).contains("holds an intact copy", "kurve metadata import");
    assertThat(cluster.store.contents()).noneMatch(entry -> entry.key().startsWith(Keys.ALL));
  }

  @Test
  void theRecordsOfClaimsReturnAndARepeatedCallChangesNothing() {
    List<SavedClaim> claims =
        Stream.of("a", "b", "c")
            .map(name -> new SavedClaim(SavedClaim.Kind.VOLUME, "shop", name, "stamp", false, "{}"))
            .toList();
    Provisioning mds = cluster.mds.services().provisioning();
    cluster.await(mds.saveClaims(claims, List.of()));
    cluster.await(mds.saveClaims(List.of(), List.of("volume/shop/b")));
    cluster.run(Duration.ofSeconds(10));
    assertThat(cluster.status().metadataCopies().current())
        .as("a new leader waits for the operator")
        .isFalse();
    cluster.awaitCurrentCopies();
    cluster.await(mds.saveClaims(claims.subList(0, 1), List.of("volume/shop/b")));
    assertThat(cluster.refusal(mds.saveClaims(claims, List.of("volume/shop/a"))).code())
        .isEqualTo(ErrorCode.INVALID_ARGUMENT);
    assertThat(cluster.status().metadataCopies()).isEqualTo(new CopyStatus(3, true, 2));

    loseStore();
    start(false);
    assertThat(reasonsLater()).doesNotContain("METASTORE");
    assertThat(cluster.await(cluster.mds.services().provisioning().savedClaims("volume/shop/b", 9)))
        .containsExactly(claims.getLast());
  }
}
