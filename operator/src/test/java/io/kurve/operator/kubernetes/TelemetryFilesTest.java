package io.kurve.operator.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kurve.core.id.ClusterId;
import io.kurve.core.telemetry.SettingsFile;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.TlsStep;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class TelemetryFilesTest {
  private static final String SETTINGS =
      "logging: {level: warn, format: json, roles: {volumeHost: debug}},"
          + " tracing: {endpoint: 'http://collector:4318', sampleOneIn: 0}";

  private static Manifests manifests(String settings) {
    KubernetesSerialization yaml = new KubernetesSerialization();
    KurveCluster cluster =
        yaml.unmarshal(
            """
            apiVersion: kurve.io/v1alpha1
            kind: KurveCluster
            metadata: {name: main}
            spec: {etcd: {members: 1}, mds: {replicas: 1}, chunkservers: {}, failureDomainLabel: rack, %s}
            """
                .formatted(settings),
            KurveCluster.class);
    return new Manifests(
        new Templates(yaml),
        cluster,
        new ClusterId(new UUID(1, 2)),
        "ns",
        "image",
        TlsStep.Disabled,
        3,
        List.of());
  }

  private static List<JsonNode> servers(Manifests manifests) {
    return List.of(
        manifests.mds(),
        manifests.metaservers(),
        manifests.daemonSet(PodRole.VOLUME_HOST),
        manifests.daemonSet(PodRole.KEEPER),
        manifests.diskAgents(Optional.empty()));
  }

  @Test
  void aFileHasOnlyWhatTheSpecSetsAndARolesLevelWins() {
    JsonNode files = manifests(SETTINGS).telemetry().get("data");

    String rest =
        "KURVE_LOG_FORMAT=json\nOTEL_EXPORTER_OTLP_ENDPOINT=http://collector:4318\nKURVE_TRACE_ONE_IN=0\n";
    assertThat(files.get("chunkserver").asText()).isEqualTo("KURVE_LOG=warn\n" + rest);
    assertThat(files.get("volume-host").asText()).isEqualTo("KURVE_LOG=debug\n" + rest);
    assertThat(manifests("").telemetry().get("data"))
        .isNotEmpty()
        .allMatch(file -> file.asText().isEmpty());
  }

  @Test
  void everyServerReadsItsRolesFileAndNoSettingChangesAPod() {
    Manifests manifests = manifests(SETTINGS);

    assertThat(servers(manifests))
        .isEqualTo(servers(manifests("")))
        .allSatisfy(server -> {
          String role = server.at("/metadata/labels").get(Owned.ROLE).asText();
          assertThat(manifests.telemetry().get("data").has(role)).isTrue();
          assertThat(server.toString())
              .contains(
                  SettingsFile.VARIABLE, "defaults:/etc/kurve-telemetry/" + role, "main-telemetry");
        });
    assertThat(manifests.etcd().toString()).doesNotContain("telemetry");
  }
}
