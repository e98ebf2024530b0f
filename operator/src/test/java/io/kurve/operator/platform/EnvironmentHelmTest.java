package io.kurve.operator.platform;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PodTemplateSpec;
import io.fabric8.kubernetes.api.model.SecretKeySelector;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Which pods get the variables that users set. */
final class EnvironmentHelmTest {

  @Test
  void aWorkloadsVariableOverridesTheCommonOne() throws Exception {
    Installation installation =
        new Installation(
            "env[0].name=KURVE_JAVA_FLAGS,env[0].value=-Xmx300m,operator.env[0].name=KURVE_JAVA_FLAGS,operator.env[0].value=-Xmx1g");

    assertThat(values(installation, "KURVE_JAVA_FLAGS"))
        .containsExactly(
            "csi-controller -Xmx300m", "csi-node -Xmx300m", "operator -Xmx1g", "test -Xmx300m");
    assertThat(values(installation, "KURVE_TELEMETRY_FILES"))
        .contains("csi-node /etc/kurve-telemetry/defaults");
  }

  @Test
  void theValuesOfAnOlderChartHaveNoVariables() throws Exception {
    assertThat(values(new Installation("env=null,operator.env=null"), "KURVE_JAVA_FLAGS"))
        .isEmpty();
  }

  @Test
  void onlyThePodsThatCallS3GetTheProxy() throws Exception {
    Installation installation =
        new Installation(
            "cluster.spec.proxy.url=http://p.test:3128",
            "proxy: {url: 'http://p.test:3128', noProxy: [s3.test]}");

    assertThat(values(installation, "HTTPS_PROXY"))
        .containsExactly(
            "backup http://p.test:3128",
            "mds http://p.test:3128",
            "metaserver http://p.test:3128",
            "volume-host http://p.test:3128")
        .isEqualTo(values(installation, "HTTP_PROXY"));
    assertThat(values(installation, "NO_PROXY"))
        .hasSize(4)
        .allMatch(value -> value.endsWith(",.svc,.cluster.local,s3.test"));
  }

  @Test
  void everyPodThatDialsAServiceHasItsAddressWithoutDns() throws Exception {
    Installation installation = new Installation("image=k:1");
    List<String> roles =
        List.of(
            "backup",
            "chunkserver",
            "csi-controller",
            "csi-node",
            "mds",
            "metaserver",
            "operator",
            "volume-host");

    assertThat(values(installation, "KURVE_HOSTS_DIR"))
        .isEqualTo(roles.stream().map(role -> role + " /etc/kurve-hosts").toList());
    for (String role : roles) {
      PodTemplateSpec pod = Objects.requireNonNull(installation.pods().get(role));
      assertThat(pod.getSpec().getContainers().getFirst().getVolumeMounts())
          .filteredOn(mount -> mount.getMountPath().equals("/etc/kurve-hosts"))
          .map(mount -> mount.getName())
          .containsExactly("kurve-hosts");
      assertThat(pod.getSpec().getVolumes())
          .filteredOn(volume -> volume.getName().equals("kurve-hosts"))
          .map(volume -> volume.getConfigMap())
          .singleElement()
          .matches(source -> source.getName().equals("kurve-hosts") && source.getOptional());
    }
  }

  @Test
  void aVolumeHostStartsWithoutTheProxysSecret() throws Exception {
    PodTemplateSpec host =
        Objects.requireNonNull(
            new Installation("image=k:1", "proxy: {urlSecret: login}").pods().get("volume-host"));

    assertThat(host.getSpec().getContainers().getFirst().getEnv())
        .filteredOn(variable -> variable.getName().equals("HTTPS_PROXY"))
        .map(variable -> variable.getValueFrom().getSecretKeyRef())
        .containsExactly(new SecretKeySelector("url", "login", true));
  }

  /** Each as "ROLE VALUE". */
  private static List<String> values(Installation installation, String name) {
    return installation.pods().entrySet().stream()
        .flatMap(pod ->
            pod.getValue().getSpec().getContainers().stream()
                .flatMap(container -> container.getEnv().stream())
                .filter(variable -> variable.getName().equals(name))
                .map(variable -> pod.getKey() + " " + variable.getValue()))
        .toList();
  }
}
