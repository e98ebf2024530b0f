package io.kurve.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.kurve.core.object.Bucket;
import io.kurve.operator.kubernetes.BackupLocation;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class CommandsTest {
  @Test
  void pruningCountsOnlyTheBackupsOfOneClaim() {
    PersistentVolumeClaim claim =
        new PersistentVolumeClaimBuilder()
            .withNewMetadata()
            .withNamespace("shop")
            .withName("data")
            .endMetadata()
            .build();
    Commands commands =
        new Commands(
            BackupLocation.of(Bucket.parse("https://s3.example/backups")), Optional.empty());

    assertThat(commands.prune(BackupKind.VOLUME, "v@s", "nightly", claim, 3))
        .startsWith("backup", "prune", "v")
        .contains(
            "--label=kurve.io/schedule=nightly",
            "--label=kurve.io/namespace=shop",
            "--label=kurve.io/claim=data",
            "--keep=3");
  }
}
