package io.kurve.operator.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.ClusterInspection;
import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.core.metadata.ClusterInspection.Health;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Finding;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class VerdictsTest {
  private static Finding healthy(boolean firstMetaservers, String... codes) {
    return Verdicts.healthy(
        Finding.good("ready"),
        Optional.of(Finding.not(Reason.MetaserversStarting, "0 of 2 metaservers are ready")),
        firstMetaservers,
        Optional.of(
            new ClusterStatus(
                new ClusterId(new UUID(0, 0)),
                Health.DEGRADED,
                Stream.of(codes)
                    .map(code -> new ClusterInspection.Reason(code, "", "", ""))
                    .toList(),
                0,
                0)),
        List.of());
  }

  @Test
  void onlyTheStartOfTheFirstMetaserversIsNoWarning() {
    Finding first = healthy(true, "FILE_SYSTEM_UNSERVED");
    assertThat(first.reason().warns()).isFalse();
    assertThat(first.message()).contains("waiting for the metaservers to start", "0 of 2");

    assertThat(healthy(false, "FILE_SYSTEM_UNSERVED").reason()).isEqualTo(Reason.Degraded);
    assertThat(healthy(true, "FILE_SYSTEM_UNSERVED", "DISK_OFFLINE").message())
        .startsWith("DISK_OFFLINE");
  }
}
