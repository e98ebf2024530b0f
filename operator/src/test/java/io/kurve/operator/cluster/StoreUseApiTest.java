package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PodSpec;
import io.kurve.operator.api.KurveRestore.Phase;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.reconcile.Secrets;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Who gets a store's keys, and who may restore from it. */
class StoreUseApiTest extends RestoreFixture {

  @Test
  @Tag("long")
  void ruleS7OnlyJobsMountTheKeysOfAStoreForBackups() {
    world.create(
        "{apiVersion: v1, kind: Secret, metadata: {name: s3, namespace: %s}, stringData: {AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: for-backups}}"
            .formatted(world.name));
    changeStore("'credentialsSecret':'s3','use':'Backups'");
    create(tenant, "source: {claim: data}");

    assertThat(mountedBy(podOf(job("list")))).contains("for-backups");
    assertThat(mountedBy(world.pods(PodRole.VOLUME_HOST).getFirst().getSpec()))
        .isNotEmpty()
        .doesNotContain("for-backups");
  }

  @Test
  @Tag("long")
  void aStoreLimitsWhoRestoresFromItAndWhat() {
    changeStore("'restoreNamespaces':['bank-*']");
    create(tenant, "source: {claim: data}");
    assertThat(message(tenant, Phase.Failed)).contains("may not restore from object store main");
    world.admin.resource(restore(tenant)).delete();

    changeStore("'restoreNamespaces':['*-shop'],'use':'FileSystems'");
    create(tenant, "source: {claim: data}");
    assertThat(message(tenant, Phase.Waiting)).contains("is not for backups");
    assertThat(jobs()).isEmpty();

    changeStore("'restoreNamespaces':[]");
    create(world.name, "source: {claim: data}");
    assertThat(message(world.name, Phase.Restoring)).contains("looking for the backup");
    assertThat(jobs()).hasSize(1);
  }

  @Test
  void ruleS10ARestoreStartsBehindAnotherNamespacesBacklog() {
    for (int i = 0; i < 6; i++) {
      world.create(
          "{apiVersion: kurve.io/v1alpha1, kind: KurveRestore, metadata: {name: r%1$d, namespace: %2$s}, spec: {cluster: %3$s, objectStore: main, source: {claim: c%1$d}}}"
              .formatted(i, tenant, world.name));
    }
    world.backupPass();
    assertThat(jobs()).hasSize(3);

    create(world.name, "source: {claim: data}");

    assertThat(message(world.name, Phase.Restoring)).contains("looking for the backup");
  }

  private void changeStore(String fields) {
    world.change(
        "{'objectStores':[{'name':'main','endpoint':'http://s3.test','bucket':'backups',%s}]}"
            .formatted(fields));
    world.reconciliation();
  }

  /** All values of the Secrets that the pod's kubelet can read. */
  private List<String> mountedBy(PodSpec pod) {
    return pod.getVolumes().stream()
        .flatMap(volume -> Stream.ofNullable(volume.getSecret()))
        .flatMap(source ->
            Stream.ofNullable(
                world
                    .admin
                    .secrets()
                    .inNamespace(world.name)
                    .withName(source.getSecretName())
                    .get()))
        .flatMap(secret -> Secrets.texts(secret).values().stream())
        .toList();
  }
}
