package io.kurve.operator.platform;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ContainerPort;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.PodTemplateSpec;
import io.fabric8.kubernetes.api.model.Service;
import io.kurve.operator.kubernetes.PodRole;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What a service mesh reads from Kurve's pods and Services. */
final class MeshHelmTest {

  @Test
  void everyPodOptsOut() throws Exception {
    Map<String, PodTemplateSpec> pods = new Installation("operator.annotations.own=x").pods();

    assertThat(pods.keySet())
        .containsAll(Stream.of(PodRole.values()).map(PodRole::label).toList())
        .contains("operator", "csi-controller", "csi-node", "test");
    assertThat(pods)
        .allSatisfy((_, pod) -> {
          assertThat(pod.getMetadata().getLabels())
              .containsEntry("sidecar.istio.io/inject", "false")
              .containsEntry("istio.io/dataplane-mode", "none");
          assertThat(pod.getMetadata().getAnnotations())
              .containsEntry("linkerd.io/inject", "disabled");
        });
  }

  @Test
  void aWorkloadsValuesWin() throws Exception {
    Installation installation =
        new Installation(
            "operator.labels.istio\\.io/dataplane-mode=ambient,operator.annotations.linkerd\\.io/inject=enabled");

    ObjectMeta operator = Objects.requireNonNull(installation.pods().get("operator")).getMetadata();
    assertThat(operator.getLabels()).containsEntry("istio.io/dataplane-mode", "ambient");
    assertThat(operator.getAnnotations()).containsEntry("linkerd.io/inject", "enabled");
  }

  @Test
  void everyPortHasANameAndEveryServiceItsProtocol() throws Exception {
    Installation installation = new Installation("image=k:1");

    assertThat(installation.all(Service.class))
        .flatMap(service -> service.getSpec().getPorts())
        .map(port -> port.getName() + " " + port.getPort() + " " + port.getAppProtocol())
        .containsExactly("client 2379 https", "peer 2380 https", "control 7400 tcp");
    assertThat(installation.pods().values())
        .flatMap(pod -> pod.getSpec().getContainers().getFirst().getPorts())
        .allSatisfy(port -> assertThat(port.getName()).isNotEmpty())
        .map(ContainerPort::getContainerPort)
        .containsOnly(2379, 2380, 2381, 7400, 7401, 7410, 7411, 7412, 7420, 7430, 7440, 7450, 7451);
  }
}
