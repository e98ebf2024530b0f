package io.kurve.mds;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.Pool;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A pool with one replica gets three. */
final class RaisedReplicasTest {
  private final PoolAdmin admin = PoolAdmin.bootstrapped(1, 1, FailureDomain.SERVER);
  private final TestCluster cluster = admin.cluster;

  private void addDisks(int... slots) {
    IntStream.of(slots).forEach(count -> admin.addDisk(Pool.DEFAULT, "", count));
    admin.awaitCopysets();
  }

  @Test
  void rule64ThePoolKeepsItsCapacityAndIsDegradedUntilAllReplicasVote() {
    addDisks(512);
    long capacity = admin.pool(Pool.DEFAULT).capacityBytes();
    admin.fill(admin.create("old", 2L << 30, Pool.DEFAULT));
    addDisks(512, 512);

    Pool raised = cluster.await(admin.pools().raiseReplicas(Pool.DEFAULT, 3));
    assertThat(raised.capacityBytes()).isEqualTo(capacity);
    assertThat(admin.codes())
        .as("the reasons while replicas are missing")
        .contains("COPYSET_DEGRADED");
    admin.fill(admin.create("rest", raised.availableBytes(), Pool.DEFAULT));
    for (int kill = 0; kill < 8; kill++) {
      cluster.killMdsAndRestart();
      cluster.run(Duration.ofSeconds(kill));
    }
    admin.awaitRest();

    assertThat(cluster.chunkservers.copysets.values())
        .allMatch(copyset -> copyset.membership.voters().size() == 3);
    assertThat(admin.codes()).doesNotContain("COPYSET_DEGRADED", "POOL_OVERCOMMITTED");
    assertThat(refusal(2)).isEqualTo(ErrorCode.INVALID_ARGUMENT);
  }

  @Test
  void tooFewServersOrTooLittleSpaceChangeNothing() {
    addDisks(512);
    admin.create("old", 4L << 30, Pool.DEFAULT);
    addDisks(512);
    assertThat(refusal(3)).isEqualTo(ErrorCode.REFUSED);
    addDisks(128);
    assertThat(refusal(3)).isEqualTo(ErrorCode.NO_SPACE);
    assertThat(refusal(8)).isEqualTo(ErrorCode.INVALID_ARGUMENT);
    assertThat(admin.pool(Pool.DEFAULT).replicas()).isEqualTo(1);
  }

  private ErrorCode refusal(int replicas) {
    return cluster.refusal(admin.pools().raiseReplicas(Pool.DEFAULT, replicas)).code();
  }
}
