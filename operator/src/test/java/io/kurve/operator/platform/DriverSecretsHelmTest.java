package io.kurve.operator.platform;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PodTemplateSpec;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A kubelet can read every Secret that one of its pods names. */
class DriverSecretsHelmTest {

  @Test
  void ruleS7OnlyTheControllerNamesTheAdministratorsCertificates() throws Exception {
    Map<String, PodTemplateSpec> pods = new Installation("image=k:1").pods();

    assertThat(contacts(Objects.requireNonNull(pods.get("csi-node"))))
        .containsExactly("kurve-clusters");
    assertThat(contacts(Objects.requireNonNull(pods.get("csi-controller"))))
        .containsExactly("kurve-clusters", "kurve-clusters-admin");
  }

  /** The operator looks for this volume before it takes the cluster key from the driver. */
  private static List<String> contacts(PodTemplateSpec pod) {
    return pod.getSpec().getVolumes().stream()
        .filter(volume -> volume.getName().equals("contacts"))
        .flatMap(volume -> volume.getProjected().getSources().stream())
        .flatMap(source -> Stream.ofNullable(source.getSecret()))
        .map(secret -> secret.getName())
        .toList();
  }
}
