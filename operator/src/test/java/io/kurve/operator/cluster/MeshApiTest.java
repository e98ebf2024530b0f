package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.apps.DaemonSet;
import io.kurve.operator.Helm;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.Mesh;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.reconcile.ClusterSecret;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class MeshApiTest extends WorldFixture {

  /** The chart could not be installed beside a cluster of another mesh. */
  @AfterEach
  void deleteCluster() {
    world.patch(KurveCluster.class, world.name, "{'metadata':{'finalizers':null}}");
    world.admin.resource(world.cluster()).delete();
  }

  @Test
  void aClusterWithSidecarsGetsItsServicesAndNamesAPodWithoutAProxy() {
    world.restartOperatorIn(Optional.of(Mesh.Sidecar));
    world.apply("mesh: Sidecar,");
    world.passes(2);
    assertThat(world.cluster().getStatus().message()).contains("has no native sidecar");

    world.admission = World::injectProxy;
    world
        .owned()
        .all(Pod.class)
        .forEach(pod -> world.admin.resource(pod).withGracePeriod(0).delete());
    world.settle();

    assertThat(world.owned().all(Service.class))
        .filteredOn(service -> service.getSpec().getClusterIP().equals("None"))
        .map(service -> Owned.label(service, Owned.ROLE))
        .containsExactlyInAnyOrder("chunkserver", "metaserver", "disk-agent", "claim-agent");
    for (String change : List.of("{'mesh':'Ambient'}", "{'mesh':null}")) {
      assertThatThrownBy(() -> world.change(change))
          .hasMessageContaining("mesh can't be added, changed or removed");
    }
  }

  @Test
  void aNewClusterWaitsUntilTheChartMatches() {
    world.apply("mesh: Ambient,");
    world.passes(1);

    assertThat(world.condition(Condition.READY).reason()).isEqualTo(Reason.Refused);
    assertThat(world.cluster().getStatus().message())
        .startsWith("spec.mesh is Ambient, but the chart's value mesh is unset");
    assertThat(world.owned().all(DaemonSet.class)).isEmpty();
    assertThat(ClusterSecret.find(world.context, world.name)).isEmpty();

    world.restartOperatorIn(Optional.of(Mesh.Ambient));
    world.settle();
  }

  @Test
  void anExistingClusterKeepsItsPodsWhenTheChartChanges() throws Exception {
    ready();
    List<String> pods = world.podUids();
    assertThat(
            Helm.helm(
                    "install " + Helm.RELEASE + " --dry-run=server --skip-crds --set mesh=Sidecar")
                .output())
        .contains("which can't be changed");

    world.restartOperatorIn(Optional.of(Mesh.Sidecar));
    world.passes(2);
    assertThat(world.cluster().getStatus().message()).startsWith("spec.mesh is unset");
    assertThat(world.condition(Condition.READY).holds()).isTrue();

    world.restartOperatorIn(Optional.empty());
    world.settle();
    assertThat(world.podUids()).isEqualTo(pods);
  }
}
