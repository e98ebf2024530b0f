package io.kurve.operator.platform;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServiceAccount;
import io.fabric8.kubernetes.api.model.Taint;
import io.kurve.operator.Helm;
import io.kurve.operator.api.ClusterSpec;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Placing;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What quotas, taints, network policies and slow nodes ask of Kurve's pods. */
final class ClusterPoliciesHelmTest {
  @Test
  void everyContainerCanGetLimits() throws Exception {
    Installation installation =
        new Installation(
            Stream.of("operator", "csi.controller", "csi.node", "csi.sidecars", "test")
                .map(value -> value + ".resources.limits.cpu=2")
                .collect(Collectors.joining(",")),
            Stream.of(ClusterSpec.Roles.class.getRecordComponents())
                .map(role -> role.getName() + ": {resources: {limits: {cpu: 2}}}")
                .collect(Collectors.joining(", ", "roles: {", "}")));

    assertThat(containers(installation))
        .hasSizeGreaterThan(15)
        .allSatisfy(container ->
            assertThat(container.getResources().getLimits())
                .as(container.getName())
                .containsKey("cpu"));
  }

  @Test
  void theDefaultsSuitSlowNodesFullDisksAndEks() throws Exception {
    Installation installation = new Installation("mesh=Sidecar", "mesh: Sidecar");

    assertThat(containers(installation))
        .filteredOn(container -> container.getLivenessProbe() != null)
        .isNotEmpty()
        .allSatisfy(container -> assertThat(container.getStartupProbe()).isNotNull());
    assertThat(installation.pods())
        .extractingByKeys("chunkserver", "etcd")
        .allMatch(pod ->
            new Placing(Map.of(), pod.getSpec().getTolerations())
                .tolerates(
                    new Taint("NoSchedule", "node.kubernetes.io/disk-pressure", null, null)));
    assertThat(installation.all(Service.class))
        .isNotEmpty()
        .allSatisfy(service ->
            assertThat(service.getSpec().getSelector())
                .containsEntry("app.kubernetes.io/name", "kurve"));
  }

  @Test
  void theAccountsThatCallS3GetTheAnnotations() throws Exception {
    assertThat(new Installation("serviceAccounts.annotations.role=r").all(ServiceAccount.class))
        .filteredOn(account -> account.getMetadata().getAnnotations().containsKey("role"))
        .map(Owned::name)
        .containsExactlyInAnyOrder("kurve-server", "kurve-mds", "kurve-devices");
  }

  @ParameterizedTest
  @CsvSource({
    "p:v6.3.0, true",
    "mirror:5000/p:v10.0.1-eks, true",
    "p:latest, false",
    "p:v6.2.0, false",
    "p:v5.3.0@sha256:0, false",
    "p@sha256:0, false"
  })
  void anOlderProvisionerDoesNotGetTheFlagOfTheSweep(String image, boolean sweeps)
      throws Exception {
    assertThat(
            Helm.render(
                    "csi.sidecars.provisioner="
                        + image
                        + " --api-versions snapshot.storage.k8s.io/v1")
                .toString()
                .contains("--snapshot-orphan-sweep-interval"))
        .isEqualTo(sweeps);
  }

  private static List<Container> containers(Installation installation) {
    return installation.pods().values().stream()
        .flatMap(pod ->
            Stream.concat(
                pod.getSpec().getInitContainers().stream(), pod.getSpec().getContainers().stream()))
        .toList();
  }
}
