package io.kurve.mds;

import static io.kurve.mds.TestCluster.GIB;
import static io.kurve.mds.TestCluster.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.metadata.FileSystems.NewFileSystem;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.SharedFileSystem.CacheMode;
import io.kurve.core.metadata.TakeOver;
import io.kurve.core.metadata.Volume;
import io.kurve.testkit.LiveHeap;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A copyset can be without a quorum for days. The MDS's heap must not grow meanwhile. */
@Tag("long")
class HeldUpFenceHeapTest {
  private static final int WARM_UP_ROUNDS = 100;
  private static final int ROUNDS = 2000;

  /** One callback left by each request or tick would add at least 5 MB. */
  private static final long MAX_GROWTH_BYTES = 2 * MIB;

  private final TestCluster cluster = TestCluster.started(3, 4);

  @Test
  void aFileSystemsFailoverWaitsWithoutGrowth() {
    FakeMetaserver first = new FakeMetaserver(cluster, "m-1");
    NewFileSystem wanted =
        new NewFileSystem("home", 256 * MIB, Optional.empty(), CacheMode.THROUGH, Optional.empty());
    cluster.await(cluster.mds.services().fileSystems().createFileSystem("home", wanted));
    FakeMetaserver second = new FakeMetaserver(cluster, "m-2");
    loseQuorum();
    first.paused = true;

    long growth = growthBytes(() -> cluster.run(Duration.ofSeconds(5)));

    assertThat(growth).isLessThan(MAX_GROWTH_BYTES);
    assertThat(second.assignments).isEmpty();
    cluster.restart(cluster.disk(1));
    cluster.until(() -> !second.open.isEmpty());
  }

  @Test
  void repeatedFencesAndTakeoversLeaveNothingBehind() {
    Volume volume = cluster.create("v", GIB);
    Opened old = cluster.open("v", "host-1");
    cluster.await(
        cluster.mds.services().metadata().segment(volume.id(), old.attachment(), 0, true));
    loseQuorum();
    TakeOver fromOld = TakeOver.from(List.of(old.attachment()));
    Supplier<CompletionStage<Opened>> takeOver =
        () ->
            cluster
                .mds
                .services()
                .metadata()
                .open("v", "host-2", "r", AccessMode.EXCLUSIVE, fromOld);

    long growth =
        growthBytes(() -> {
          assertThat(cluster.refusal(takeOver.get()).code()).isEqualTo(ErrorCode.UNAVAILABLE);
          assertThat(
                  cluster.refusal(cluster.mds.services().volumes().fence(old.attachment())).code())
              .isEqualTo(ErrorCode.UNAVAILABLE);
        });

    assertThat(growth).isLessThan(MAX_GROWTH_BYTES);
    cluster.restart(cluster.disk(1));
    cluster.run(Duration.ofSeconds(15));
    assertThat(cluster.await(takeOver.get()).attachment()).isNotEqualTo(old.attachment());
  }

  private void loseQuorum() {
    cluster.stop(cluster.disk(1));
    cluster.stop(cluster.disk(2));
  }

  private long growthBytes(Runnable round) {
    long before = heapAfter(WARM_UP_ROUNDS, round);
    long growth = heapAfter(ROUNDS, round) - before;
    System.out.println("the heap grew by " + growth + " bytes");
    return growth;
  }

  private long heapAfter(int rounds, Runnable round) {
    for (int i = 0; i < rounds; i++) {
      round.run();
    }
    // These histories belong to the fakes, not to the MDS.
    cluster.chunkservers.log.clear();
    cluster.store.compact(cluster.store.revision());
    return LiveHeap.bytes();
  }
}
