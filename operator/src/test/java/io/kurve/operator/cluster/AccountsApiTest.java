package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Namespace;
import io.fabric8.kubernetes.api.model.Pod;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.kubernetes.Owned;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * On OpenShift, the chart lets the account kurve-devices run anything, and kurve-server only what
 * Pod Security calls restricted. The API server judges that here, init containers included.
 */
class AccountsApiTest extends WorldFixture {

  @Test
  void onlyTheAccountForDevicesNeedsPrivileges() {
    world.apply("fileSystems: {metaservers: 1},");
    world.patch(KurveCluster.class, world.name, "{'spec':{'chunkservers':{'nonRoot':true}}}");
    world.settle();
    world.patch(
        Namespace.class,
        world.name,
        "{'metadata':{'labels':{'pod-security.kubernetes.io/enforce':'restricted'}}}");

    List<Pod> unprivileged =
        world.owned().all(Pod.class).stream()
            .filter(pod -> !pod.getSpec().getServiceAccountName().equals("kurve-devices"))
            .toList();
    assertThat(unprivileged)
        .map(pod -> Owned.label(pod, Owned.ROLE))
        .containsOnly("etcd", "mds", "chunkserver", "metaserver");
    for (Pod pod : unprivileged) {
      assertThat(pod.getSpec().getServiceAccountName()).isEqualTo("kurve-server");
      pod.getMetadata().setName(Owned.name(pod) + "-again");
      pod.getMetadata().setResourceVersion(null);
      world.admin.resource(pod).dryRun().create();
    }
  }
}
