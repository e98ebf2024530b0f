package io.kurve.mds;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.core.metadata.ClusterInspection.Health;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metastore.MetaStore.Warning;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class MetastoreWarningsTest {
  private final TestCluster cluster = TestCluster.started(3, 4);

  @ParameterizedTest
  @EnumSource
  void aWarningOfTheStoreIsAStatusReason(Warning.Kind kind) {
    cluster.store.warn(new Warning(kind, "cause", "remedy"));

    ClusterStatus status = cluster.await(cluster.mds.services().inspection().status());

    assertThat(status.health()).isEqualTo(Health.DEGRADED);
    assertThat(status.reasons())
        .containsExactly(new Reason("METASTORE_" + kind, "metadata store", "cause", "remedy"));
  }
}
