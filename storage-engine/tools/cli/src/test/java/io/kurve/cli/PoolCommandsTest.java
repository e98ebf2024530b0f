package io.kurve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.metadata.ClusterInspection.Health;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.Pool;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PoolCommandsTest extends CommandLineFixture {
  @ParameterizedTest
  @CsvSource({"1, 1, 0", "1, 2, 1", "3, 3, 0"})
  void theStatusWarnsOfOneReplicaOnSeveralServers(int replicas, int servers, int notices)
      throws Exception {
    ((FakePools) fake.pools())
        .add(
            new Pool(
                "fast", replicas, FailureDomain.SERVER, servers, 4, 16, 0, Health.OK, 0, 0, 0));

    assertThat(cluster("cluster", "status", "-o", "json")).isZero();

    assertThat(json().get("notices").findValuesAsText("code"))
        .filteredOn("SINGLE_REPLICA_SPREAD"::equals)
        .hasSize(notices);
  }

  @Test
  void theSnapshotReserveIsSetAndBadValuesChangeNothing() throws Exception {
    assertThat(cluster("pool", "create", "ssd")).isZero();
    assertThat(cluster("pool", "set", "ssd", "--snapshot-reserve", "100", "-o", "json")).isZero();
    assertThat(json().get("snapshot_reserve_percent").asInt()).isEqualTo(100);

    assertThat(cluster("pool", "set", "ssd")).isEqualTo(2);
    assertThat(cluster("pool", "set", "ssd", "--snapshot-reserve=101")).isEqualTo(2);
    assertThat(cluster("pool", "set", "ssd", "--snapshot-reserve=-1", "--failure-domain=zone"))
        .isEqualTo(2);

    assertThat(cluster("pool", "list")).isZero();
    assertThat(printed()).containsPattern("ssd .* server .* 100 %");
  }
}
