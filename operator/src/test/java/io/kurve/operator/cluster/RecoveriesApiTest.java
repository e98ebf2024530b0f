package io.kurve.operator.cluster;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Tag;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.reconcile.ClusterSecret;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.metadata.ClusterInspection;
import io.kurve.operator.api.Condition;

/** Recoveries of a cluster that has served in this Kubernetes. */
@Tag("long")
class RecoveriesApiTest extends WorldFixture {
  @Test
  void rule60ALossThatWasPermittedEarlierIsNotPermittedAtTheNextOutage() {
    ready();
    annotate("'kurve.io/lost-disks':'cs-1','kurve.io/accept-loss':'true'");
    world.passes(1);

    orderDuringAnOutage();
    assertThat(mdsOptions()).isEqualTo("--from-disks");
    assertThat(world.condition(Condition.READY).message()).endsWith("lost-disks-spent-");

    annotate("'kurve.io/lost-disks-spent':null,'kurve.io/accept-loss':null");
    world.passes(1);
    assertThat(mdsOptions()).isEqualTo("--from-disks --lost cs-1");
    annotate("'kurve.io/accept-loss':'true'");
    world.passes(1);
    assertThat(mdsOptions()).isEqualTo("--from-disks --lost cs-1 --accept-loss");
  }

  private void orderDuringAnOutage() {
    world.engine.mdsRuns = () -> false;
    annotate("'kurve.io/recover-from-disks':'%s'".formatted(world.cluster().getStatus().clusterId()));
    world.passes(3);
  }

  private void annotate(String entries) {
    world.patch(KurveCluster.class, world.name, "{'metadata':{'annotations':{" + entries + "}}}");
  }

  private String mdsOptions() {
    return ClusterSecret.find(world.context, world.name).orElseThrow().text("from-disks");
  }
}
