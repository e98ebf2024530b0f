package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.PodRole;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A cluster whose etcd somebody else runs. */
@Tag("long")
class ExternalEtcdApiTest extends WorldFixture {

  private static final String PLAIN = "etcd: {external: {endpoints: ['a:2379']}},";

  @Test
  void theMdsStartsOnceItsSecretsAreUsableAndNoEtcdRuns() {
    world.apply(
        "etcd: {external: {endpoints: ['a:1', 'b:2'], caSecret: tls, clientCertSecret: tls,"
            + " loginSecret: login, keyPrefix: /team/}},");
    assertWaits("tls of spec.etcd.external does not exist");
    secret("tls", "ca.crt: c, tls.crt: c, tls.key: BEGIN RSA PRIVATE KEY");
    assertWaits("PKCS 8");
    secret("tls", "ca.crt: c, tls.crt: c, tls.key: BEGIN PRIVATE KEY");
    secret("login", "username: u");
    assertWaits("has no password");

    secret("login", "username: u, password: p");
    world.kubernetesActs();
    world.reconciliation();
    assertThat(world.condition(ClusterConditions.METASTORE_READY).reason())
        .isEqualTo(Reason.MdsUnreachable);

    world.settle();
    assertThat(world.condition(ClusterConditions.METASTORE_READY).holds()).isTrue();
    assertThat(world.owned().of(StatefulSet.class, PodRole.ETCD)).isEmpty();
    assertThat(world.owned().of(PersistentVolume.class, PodRole.ETCD)).isEmpty();
    assertThat(world.secretKeys())
        .containsExactlyInAnyOrder("cluster-id", "cluster.key", "shape", "restored-claims");
    assertThat(world.pods(PodRole.MDS).getFirst().getSpec().getContainers().getFirst().getArgs())
        .containsSequence("--metastore", "etcd:a:1,b:2", "--etcd-prefix", "/team/")
        .contains("--etcd-ca", "--etcd-cert", "--etcd-key", "--etcd-login");
  }

  @Test
  void onlyTheWayToTheMetadataCanChange() {
    world.apply(PLAIN);

    assertRefused("null", "can't be added or removed");
    assertRefused("{'external':null}", "can't be added or removed");
    assertRefused("{'external':{'keyPrefix':'other/'}}", "keyPrefix can't be changed");
    assertRefused("{'external':{'endpoints':['https://a:2379']}}", "without a scheme");
    assertRefused("{'external':{'clientCertSecret':'tls'}}", "needs caSecret");
    assertRefused("{'dataDir':'/data'}", "only one of");
    patchEtcd("{'external':{'endpoints':['b:2379']}}");
    world.passes(2);
    assertThat(world.owned().of(StatefulSet.class, PodRole.MDS)).hasSize(1);
  }

  @Test
  void aClusterWithItsOwnEtcdCannotSwitchNotEvenByBeingAppliedAgain() {
    world.apply();
    world.reconciliation();
    assertRefused("{'external':{'endpoints':['a:2379']}}", "can't be added or removed");

    world.admin.resource(world.cluster()).delete();
    world.reconciliation();
    world.apply(PLAIN);
    assertWaits("was retained with etcd.members 3");
  }

  private void assertWaits(String why) {
    world.reconciliation();
    assertThat(world.condition(Condition.READY).message()).contains(why);
    assertThat(world.owned().all(StatefulSet.class)).isEmpty();
  }

  private void assertRefused(String etcd, String why) {
    assertThatThrownBy(() -> patchEtcd(etcd)).hasMessageContaining(why);
  }

  private void patchEtcd(String etcd) {
    world.patch(KurveCluster.class, world.name, "{'spec':{'etcd':" + etcd + "}}");
  }

  private void secret(String name, String data) {
    world.admin.secrets().inNamespace(world.name).withName(name).delete();
    world.create(
        "{apiVersion: v1, kind: Secret, metadata: {name: %s, namespace: %s}, stringData: {%s}}"
            .formatted(name, world.name, data));
  }
}
