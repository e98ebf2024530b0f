package io.kurve.mds;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.core.metastore.MetaStore;
import io.kurve.mds.cluster.ClusterRecord;
import io.kurve.testkit.failure.HaltingFaultHandler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MetastoreOpeningTest {
  @Test
  void aSecondBootstrapNamesTheOptionsThatItIgnores(@TempDir Path folder) throws IOException {
    MetastoreOpening opening =
        new MetastoreOpening(
            new MdsArguments.Metastore.Embedded(folder), TestCluster.CLUSTER, Duration.ZERO);
    MdsArguments.Bootstrap first =
        new MdsArguments.Bootstrap(1, 1, 4, FailureDomain.SERVER, VolumePolicy.STANDARD);
    MdsArguments.Bootstrap second =
        new MdsArguments.Bootstrap(
            3, 3, 8, FailureDomain.ZONE, new VolumePolicy(200, Duration.ZERO));
    try (MetaStore store = opening.open(new HaltingFaultHandler())) {
      opening.check(store, Optional.of(first));
      opening.check(store, Optional.of(second));
      ClusterRecord stored = opening.patiently(() -> ClusterBootstrap.find(store)).orElseThrow();

      assertThat(opening.ignoredOptions(store, stored, first)).isEmpty();
      assertThat(opening.ignoredOptions(store, stored, second))
          .hasSize(6)
          .contains("--replicas 3 (the cluster has 1)", "--overcommit 2.0 (the cluster has 1.0)");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"user=kurve\npassword=", "user=\npassword=secret", "user=kurve", ""})
  void aLoginFileWithoutBothValuesIsRefused(String content, @TempDir Path folder)
      throws IOException {
    Path file = Files.writeString(folder.resolve("login"), content);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));

    assertThatThrownBy(() -> MetastoreOpening.login(Optional.of(file)))
        .isInstanceOf(KurveException.class)
        .hasMessageContaining(file + " does not have the two lines");
  }
}
