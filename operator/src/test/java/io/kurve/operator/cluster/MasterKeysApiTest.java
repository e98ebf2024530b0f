package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.kurve.core.security.MasterKeyName;
import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.KurveRestore.Phase;
import io.kurve.operator.api.KurveVolume;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code spec.masterKeys}, and the resources that name a key. */
@Tag("long")
class MasterKeysApiTest extends RestoreFixture {
  private static final String KEYS =
      "{'tls':{'mode':'Required'},'masterKeys':[{'name':'a','secret':'keys-of-a'},{'name':'v','vault':{'address':'https://vault.test','role':'kurve'}}]}";

  @Test
  void ruleS7OnlyTheMdsMountsMasterKeysAndAWipeLeavesTheirSecret() {
    world.change(KEYS);
    world.reconciliation();
    assertThat(world.condition(ClusterConditions.MASTER_KEYS_READY).reason())
        .isEqualTo(Reason.MasterKeyUnusable);
    world.create(
        "{apiVersion: v1, kind: Secret, metadata: {name: keys-of-a, namespace: %s}, stringData: {a.1: %s}}"
            .formatted(world.name, "ab".repeat(32)));
    world.reconciliation();
    world.later = Duration.ofMinutes(3);
    world.settle();

    assertThat(world.owned().all(Pod.class))
        .filteredOn(pod -> pod.getSpec().getVolumes().toString().contains("keys-of-a"))
        .isNotEmpty()
        .allSatisfy(pod -> {
          assertThat(Owned.label(pod, Owned.ROLE)).isEqualTo("mds");
          assertThat(pod.getSpec().getServiceAccountName()).isEqualTo("kurve-mds");
          assertThat(pod.getSpec().getContainers().getFirst().getArgs()).contains("--master-keys");
          assertThat(pod.getMetadata().getAnnotations().get("vault.kurve.io/v"))
              .contains("address=https://vault.test\n", "kubernetes-role=kurve\n");
        });

    world.change("{'deletionPolicy':'Wipe','confirmWipe':'" + world.name + "'}");
    world.admin.resource(world.cluster()).delete();
    world.settle();
    assertThat(world.owned().of(StatefulSet.class, PodRole.MDS)).isEmpty();
    assertThat(world.admin.secrets().inNamespace(world.name).withName("keys-of-a").get())
        .isNotNull();
  }

  @Test
  void aRestoreUsesTheKeyOfItsClassAndNeedsConsentForPlaintext() {
    Map<String, String> labels =
        Map.of("kurve.io/storage-class", world.name, "kurve.io/master-key", "old");
    create(tenant, "encryptionKeySecret: key, source: {claim: data}");
    find("\"0123\"", 2L << 30, labels);
    assertThat(message(tenant, Phase.Failed)).contains("target.allowPlaintext");
    assertThat(claim()).isEmpty();
    world.admin.resource(restore(tenant)).delete();
    world.backupPass();

    world.create(
        "{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: %s-a}, provisioner: csi.kurve.io, parameters: {masterKey: a}}"
            .formatted(world.name));
    create(
        tenant,
        "encryptionKeySecret: key, source: {claim: data}, target: {storageClassName: %s-a}"
            .formatted(world.name));
    find("\"0123\"", 2L << 30, labels);
    assertThat(message(tenant, Phase.Waiting)).contains("has no master key a");
    world.change(KEYS);
    world.backupPass();
    assertThat(arguments(job("restore"))).contains("--master-key=a");
  }

  @Test
  void aKeyCannotMoveBetweenASecretAndVault() {
    world.change(KEYS);
    String vault = "'vault':{'address':'https://other.test','role':'kurve'}";

    for (String moved : List.of("'name':'a'," + vault, "'name':'v','secret':'keys-of-v'")) {
      assertThatThrownBy(() -> world.change("{'masterKeys':[{%s}]}".formatted(moved)))
          .hasMessageContaining("add a key with a new name");
    }

    world.change(
        "{'masterKeys':[{'name':'b',%s},{'name':'v',%s},{'name':'a','secret':'copy'}]}"
            .formatted(vault, vault));
    assertThat(world.cluster().getSpec().masterKeys()).hasSize(3);
  }

  @Test
  void aKurveVolumeGetsItsKeyForLife() {
    String name = world.name + "-volume";
    world.create(
        "{apiVersion: kurve.io/v1alpha1, kind: KurveVolume, metadata: {name: %s}, spec: {pool: %s, size: 32Mi, masterKey: a}}"
            .formatted(name, world.name));
    world.userVolumes().reconcile(name);

    assertThat(world.engine.volumes.values())
        .singleElement()
        .satisfies(made -> assertThat(made.volume().masterKey()).contains(new MasterKeyName("a")));
    assertThatThrownBy(() -> world.patch(KurveVolume.class, name, "{'spec':{'masterKey':null}}"))
        .hasMessageContaining("masterKey can't be changed");
  }

  @Test
  void aKeyInUseStaysAfterARollbackOfTheSpecUntilItsVolumesAreGone() {
    world.create(
        "{apiVersion: v1, kind: Secret, metadata: {name: the-keys, namespace: %s}, stringData: {default.1: %s}}"
            .formatted(world.name, "ab".repeat(32)));
    world.change(
        "{'tls':{'mode':'Required'},'masterKeys':[{'name':'default','secret':'the-keys'}]}");
    world.passes(2);
    world.later = Duration.ofMinutes(3);
    world.settle();
    world.engine.hasEncryptedVolumes = true;
    List<String> pods = world.podUids();

    world.change("{'tls':null,'masterKeys':null}");
    world.restartOperatorIn(Optional.empty());
    world.passes(3);

    assertThat(world.podUids()).isEqualTo(pods);
    assertThat(world.condition(ClusterConditions.MASTER_KEYS_READY).holds()).isFalse();
    assertThat(world.cluster().getStatus().message())
        .contains("master key default is not in spec.masterKeys");
    assertThat(world.condition(ClusterConditions.TLS_UP_TO_DATE).message())
        .isEqualTo("all connections use TLS");

    world.engine.hasEncryptedVolumes = false;
    world.passes(1);
    world.settle();
    assertThat(world.pods(PodRole.MDS))
        .hasSize(3)
        .noneMatch(pod -> pod.getSpec().getVolumes().toString().contains("the-keys"));
  }
}
