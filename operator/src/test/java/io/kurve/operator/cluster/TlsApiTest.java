package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kurve.core.security.TlsFiles;
import io.kurve.core.security.TlsMode;
import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.Reason;
import io.kurve.operator.api.TlsStep;
import io.kurve.operator.api.TlsSummary;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.reconcile.Secrets;
import io.kurve.pki.CertificateAuthority;
import io.kurve.pki.CertificateFacts;
import io.kurve.protocol.control.ClusterContact;
import io.kurve.protocol.handshake.ClusterKey;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The Secrets and pods of a cluster with TLS. TlsModelTest has the processes that lag. */
class TlsApiTest extends WorldFixture {
  private static final String SMALL = "etcd: {members: 1}, mds: {replicas: 1}, ";
  private static final int MAX_RECONCILIATIONS = 60;

  @Test
  void ruleS7ANewClusterUsesTlsAndItsWorkersHoldNeitherTheKeyNorAnAdministratorsCertificate() {
    world.apply(SMALL);
    world.settle();

    assertThat(step()).isEqualTo(TlsStep.Optional);
    assertThat(world.condition(ClusterConditions.TLS_UP_TO_DATE).message())
        .contains("still gives full access");
    assertThat(tlsAndKeySecretsOf(PodRole.VOLUME_HOST)).containsOnly("tls-node");
    assertThat(tlsAndKeySecretsOf(PodRole.DISK_AGENT)).containsOnly("tls-disk-agent");
    assertThat(tlsAndKeySecretsOf(PodRole.KEEPER)).isEmpty();
    assertThat(tlsAndKeySecretsOf(PodRole.CHUNKSERVER)).containsOnly("secret", "tls-chunkserver");
    assertThat(Stream.of(PodRole.values()).flatMap(role -> tlsAndKeySecretsOf(role).stream()))
        .doesNotContain("tls-state", "tls-admin");
    assertThat(
            world
                .pods(PodRole.VOLUME_HOST)
                .getFirst()
                .getSpec()
                .getContainers()
                .getFirst()
                .getArgs())
        .containsSequence("--tls-dir", "/etc/kurve-tls")
        .doesNotContain("--key-file", "/tmp/cluster.key");
    assertThat(nodeContact().key()).isEmpty();
    assertThat(nodeContact().tls().orElseThrow().certificate()).isEqualTo(certificate("node"));
    assertThat(
            contact(DriverContacts.ADMIN_SECRET, "." + world.name + ".admin")
                .tls()
                .orElseThrow()
                .certificate())
        .isEqualTo(certificate("admin"));
  }

  @Test
  @Tag("long")
  void ruleS4AClusterSwitchesOverWhileTheOperatorDiesAfterEachWriteAndBack() {
    world.apply(SMALL + "tls: {mode: Disabled},");
    world.settle();
    ClusterContact plain = nodeContact();
    assertThat(world.cluster().getStatus().tls()).isNull();
    assertThat(tlsSecrets()).isEmpty();
    world.dying = true;

    world.change("{'tls':{'mode':'Required'}}");
    assertThat(stepsUntilSettled())
        .containsSubsequence(TlsStep.Accepting, TlsStep.Dialing, TlsStep.Required);
    assertThat(tlsAndKeySecretsOf(PodRole.VOLUME_HOST)).containsOnly("tls-node");
    assertThat(nodeContact().tls().orElseThrow().mode()).isEqualTo(TlsMode.REQUIRED);

    world.dying = false;
    world.engine.hasEncryptedVolumes = true;
    world.change("{'tls':{'mode':'Disabled'}}");
    world.passes(1);
    assertThat(world.condition(ClusterConditions.TLS_UP_TO_DATE).reason())
        .isEqualTo(Reason.Refused);

    world.engine.hasEncryptedVolumes = false;
    assertThat(stepsUntilSettled())
        .containsExactly(TlsStep.Optional, TlsStep.Dialing, TlsStep.Accepting, TlsStep.Disabled);
    assertThat(tlsSecrets()).isEmpty();
    assertThat(nodeContact()).isEqualTo(plain);
    assertThat(texts(DriverContacts.ADMIN_SECRET)).isEmpty();
  }

  @Test
  @Tag("long")
  void anImageWithoutTlsStopsTheSwitchBeforeAnyVolumeHost() {
    world.apply(SMALL + "tls: {mode: Disabled},");
    world.settle();
    List<Pod> hosts = world.pods(PodRole.VOLUME_HOST);
    world.broken = pod -> pod.contains("-mds-");

    world.change("{'tls':{'mode':'Required'}}");
    world.passes(3);

    assertThat(tlsAndKeySecretsOf(PodRole.MDS)).contains("tls-mds");
    assertThat(world.pods(PodRole.VOLUME_HOST)).isEqualTo(hosts);
  }

  @Test
  @Tag("long")
  void anEvictedPodDoesNotHoldUpTheSwitch() {
    world.apply(SMALL + "tls: {mode: Disabled},");
    world.settle();
    Pod evicted = world.pods(PodRole.MDS).getFirst();
    evicted.setMetadata(
        new ObjectMetaBuilder()
            .withName("evicted")
            .withNamespace(world.name)
            .withLabels(Map.of(Owned.CLUSTER, world.name, Owned.ROLE, PodRole.METASERVER.label()))
            .build());

    world.change("{'tls':{'mode':'Optional'}}");
    for (int i = 0; i < MAX_RECONCILIATIONS && step() != TlsStep.Dialing; i++) {
      // It deletes the pods that no workload has.
      world.kubernetesActs();
      Pod stored = world.admin.resource(evicted).create();
      stored.getStatus().setPhase("Failed");
      world.admin.resource(stored).updateStatus();
      world.later = world.later.plusMinutes(3);
      var _ = world.reconciliation();
    }

    assertThat(step()).isEqualTo(TlsStep.Dialing);
  }

  @Test
  @Tag("long")
  void theControllerKeepsItsCertificateUntilItHasTheClusterKey() {
    world.apply(SMALL);
    world.passes(1);
    ClusterContact plain =
        new ClusterContact(nodeContact().cluster(), ClusterKey.draw(), nodeContact().mds());
    world.forbidden = request -> request.matches("PATCH .*/" + DriverContacts.SECRET);

    assertThatThrownBy(() -> DriverContacts.tell(world.context, world.name, plain, plain))
        .isInstanceOf(KubernetesClientException.class);

    assertThat(texts(DriverContacts.ADMIN_SECRET)).hasSize(1);
  }

  @Test
  @Tag("long")
  void ruleS5TheCaIsReplacedAndExpiredCertificatesAreRenewedWithoutRestartsOrAnMds() {
    CertificateAuthority own = CertificateAuthority.create("the user's", Instant.now());
    world.apply(SMALL + "tls: {mode: Required, caSecret: ca},");
    world.passes(1);
    assertThat(world.condition(Condition.READY).message()).contains("Secret ca");
    assertThat(world.owned().all(StatefulSet.class)).isEmpty();

    Secret secret = new Secret().toBuilder().withNewMetadata().withName("ca").endMetadata().build();
    secret.setStringData(Map.of("tls.crt", own.certificatePem(), "tls.key", own.keyPem()));
    world.admin.secrets().inNamespace(world.name).resource(secret).create();
    world.settle();
    List<String> pods = world.podUids();
    assertThat(own.signed(certificate("mds"))).isTrue();
    assertThat(texts(world.name + "-tls-state")).doesNotContainKey("ca.key");

    assertThatThrownBy(() -> world.change("{'tls':{'caGeneration':1}}"))
        .hasMessageContaining("only a new CA in that Secret revokes");

    world.change("{'tls':{'caSecret':null}}");
    assertThat(stepsUntilSettled()).containsExactly(TlsStep.Required);
    assertThat(own.signed(certificate("mds"))).isFalse();
    assertThat(
            CertificateFacts.ofBundle(
                texts(world.name + "-tls-mds").getOrDefault(TlsFiles.AUTHORITIES, "")))
        .hasSize(1)
        .doesNotContain(own.facts());

    world.engine.mdsRuns = () -> false;
    String valid = certificate("node");
    world.later = Duration.ofDays(400);
    world.passes(1);
    assertThat(certificate("node")).as("by a wrong clock").isEqualTo(valid);

    world.later = Duration.ZERO;
    world.admin.secrets().inNamespace(world.name).withName(world.name + "-tls-node").delete();
    world.passes(1);
    assertThat(certificate("node")).isNotEqualTo(valid);
    assertThat(nodeContact().tls().orElseThrow().certificate()).isEqualTo(certificate("node"));
    assertThat(world.podUids()).isEqualTo(pods);
  }

  private Set<TlsStep> stepsUntilSettled() {
    Set<TlsStep> steps = new LinkedHashSet<>();
    for (int i = 0; i < MAX_RECONCILIATIONS; i++) {
      boolean settled = world.reconciliation();
      steps.add(step());
      if (settled) {
        return steps;
      }
      world.kubernetesActs();
      world.later = world.later.plusMinutes(3);
    }
    throw new AssertionError("it does not settle: " + world.cluster().getStatus());
  }

  private TlsStep step() {
    return Optional.ofNullable(world.cluster().getStatus().tls())
        .map(TlsSummary::step)
        .orElse(TlsStep.Disabled);
  }

  /** Without the cluster's name. */
  private List<String> tlsAndKeySecretsOf(PodRole role) {
    return world.pods(role).stream()
        .map(Pod::getSpec)
        .flatMap(pod -> pod.getVolumes().stream())
        .flatMap(volume -> Stream.ofNullable(volume.getSecret()))
        .map(secret -> secret.getSecretName().replace(world.name + "-", ""))
        .filter(name -> name.equals("secret") || name.startsWith("tls-"))
        .toList();
  }

  private List<String> tlsSecrets() {
    return world.owned().all(Secret.class).stream()
        .map(Owned::name)
        .filter(name -> name.startsWith(world.name + "-tls-"))
        .toList();
  }

  private ClusterContact nodeContact() {
    return contact(DriverContacts.SECRET, world.name);
  }

  private ClusterContact contact(String secret, String file) {
    return ClusterContact.parse(texts(secret).getOrDefault(file, ""), file);
  }

  private String certificate(String role) {
    return texts(world.name + "-tls-" + role).getOrDefault(TlsFiles.CERTIFICATE, "");
  }

  private Map<String, String> texts(String secret) {
    return Secrets.texts(world.admin.secrets().inNamespace(world.name).withName(secret).require());
  }
}
