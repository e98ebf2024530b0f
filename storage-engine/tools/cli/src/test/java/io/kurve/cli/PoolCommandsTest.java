package io.kurve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PoolCommandsTest extends CommandLineFixture {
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
