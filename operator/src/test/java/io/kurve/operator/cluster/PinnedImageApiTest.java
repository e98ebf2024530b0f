package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Which commands the Jobs of a cluster get while its {@code spec.image} changes (ADR 225). */
@Tag("long")
class PinnedImageApiTest extends BackupFixture {
  private boolean supportsBatches() {
    try (ClusterAccess access = new Clusters(world.context).access(world.name).orElseThrow()) {
      return access.supportsBatches();
    }
  }

  @Test
  void aPinnedImageGetsBatchesOnlyIfItsOwnMdsReportsThem() {
    world.change("{'image':'mirror.test/kurve:new'}");
    world.settle();
    assertThat(supportsBatches()).as("with the same release from a mirror").isTrue();

    // The MDS goes on reporting batches until its pods are replaced.
    useOlderImage();
    assertThat(supportsBatches()).as("before the StatefulSet has changed").isFalse();
    world.reconciliation();
    assertThat(supportsBatches()).as("before Kubernetes has seen the change").isFalse();
    world.kubernetesActs();
    assertThat(supportsBatches()).as("before the pods are replaced").isFalse();
    world.engine.supportsBatches = false;
    world.settle();
    assertThat(supportsBatches()).as("with the older image").isFalse();

    world.change("{'image':'mirror.test/kurve:new'}");
    assertThat(supportsBatches()).as("before the upgrade's roll").isFalse();
    world.change("{'image':null}");
    assertThat(supportsBatches()).as("with the operator's image, during the roll").isTrue();
  }
}
