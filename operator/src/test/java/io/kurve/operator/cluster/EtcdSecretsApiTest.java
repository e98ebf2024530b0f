package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.Pods;
import io.kurve.operator.reconcile.ClusterSecret;
import io.kurve.operator.reconcile.Secrets;
import io.kurve.pki.CertificateAuthority;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The Secrets with the certificates of a cluster's own etcd. */
class EtcdSecretsApiTest extends WorldFixture {
  private static final String MEMBER = "-etcd-member-certificate";
  private static final String CLIENT = "-etcd-client-certificate";

  @Test
  void ruleS6TheSharedCertificateIsRetiredMemberByMemberOnceTheFormatIsRaised() {
    CertificateAuthority shared = CertificateAuthority.create("shared", Instant.now());
    world.engine.format = ClusterFormat.WITH_POOLS;
    world.apply("mds: {replicas: 1},");
    ClusterSecret.create(world.context, world.cluster());
    Secret earlier = secret("-secret").require();
    earlier.setStringData(Map.of("etcd.crt", shared.certificatePem(), "etcd.key", shared.keyPem()));
    world.admin.resource(earlier).update();
    world.settle();
    assertThat(files(MEMBER)).containsEntry("tls.key", shared.keyPem());
    assertThat(world.secretKeys()).as("an earlier operator needs it").contains("etcd.key");

    world.change("{'formatVersion':3}");
    world.settle();
    for (int i = 0; i < 40 && !world.reconciliation(); i++) {
      assertThat(world.pods(PodRole.ETCD)).filteredOn(Pods::isReady).hasSizeGreaterThan(1);
      world.kubernetesActs();
    }

    assertThat(world.reconciliation()).isTrue();
    assertThat(world.secretKeys()).doesNotContain("etcd.crt", "etcd.key");
    assertThat(List.of(files(MEMBER), files(CLIENT)))
        .map(files -> files.get("ca.crt"))
        .containsOnly(files("-etcd-authority").get("ca.crt"));
  }

  @Test
  @Tag("long")
  void ruleS7OnlyEtcdAndTheMdsMountItsKeysAndRenewalsRestartOnlyTheMds() {
    ready();
    assertThat(rolesThatMount("-etcd-authority")).isEmpty();
    assertThat(rolesThatMount(MEMBER)).containsOnly("etcd");
    assertThat(rolesThatMount(CLIENT)).containsOnly("mds");
    assertThat(world.secretKeys()).doesNotContain("etcd.key");
    Map<String, String> before = files(MEMBER);
    List<String> members = uids(PodRole.ETCD);
    List<String> servers = uids(PodRole.MDS);

    List.of(MEMBER, CLIENT).forEach(name -> secret(name).delete());
    world.settle();

    assertThat(files(MEMBER)).isNotEqualTo(before);
    assertThat(uids(PodRole.ETCD)).isEqualTo(members);
    assertThat(uids(PodRole.MDS)).doesNotContainAnyElementsOf(servers);

    List.of("-etcd-authority", MEMBER, CLIENT).forEach(name -> secret(name).delete());
    world.reconciliation();
    assertThat(world.pods(PodRole.ETCD))
        .as("they trust none of the new certificates")
        .noneMatch(Pods::isReady);
  }

  @Test
  @Tag("long")
  void aWrongClockChangesNoCertificateAndRestartsNoMember() {
    ready();
    List<String> names = List.of("-etcd-authority", MEMBER, CLIENT);
    List<Map<String, String>> before = names.stream().map(this::files).toList();
    List<String> members = uids(PodRole.ETCD);

    for (int days : List.of(-2, 130, 4000)) {
      world.later = Duration.ofDays(days);
      world.passes(3);
      assertThat(names.stream().map(this::files).toList()).isEqualTo(before);
      assertThat(uids(PodRole.ETCD)).isEqualTo(members);
    }
  }

  private Resource<Secret> secret(String suffix) {
    return world.admin.secrets().inNamespace(world.name).withName(world.name + suffix);
  }

  private Map<String, String> files(String suffix) {
    return Secrets.texts(secret(suffix).require());
  }

  private List<String> uids(PodRole role) {
    return world.pods(role).stream().map(pod -> pod.getMetadata().getUid()).toList();
  }

  private List<String> rolesThatMount(String suffix) {
    return world.owned().all(Pod.class).stream()
        .filter(pod -> pod.getSpec().getVolumes().toString().contains(world.name + suffix))
        .map(pod -> Owned.label(pod, Owned.ROLE))
        .toList();
  }
}
