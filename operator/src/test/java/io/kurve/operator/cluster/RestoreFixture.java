package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.api.KurveRestore.Phase;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;

/** A StorageClass, and the steps of a restore into the claim "data". */
abstract class RestoreFixture extends BackupFixture {

  @BeforeEach
  void createClass() {
    world.create(
        "{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: %s}, provisioner: csi.kurve.io, allowVolumeExpansion: true, mountOptions: [noatime], parameters: {csi.storage.k8s.io/fstype: ext4}}"
            .formatted(world.name));
  }

  void create(String namespace, String spec) {
    world.create(
        "{apiVersion: kurve.io/v1alpha1, kind: KurveRestore, metadata: {name: undo, namespace: %s}, spec: {cluster: %s, objectStore: main, %s}}"
            .formatted(namespace, world.name, spec));
    world.backupPass();
  }

  void find() {
    find("null");
  }

  void find(String keyIdAsJson) {
    find(keyIdAsJson, 2L << 30, Map.of("kurve.io/storage-class", world.name));
  }

  void find(String keyIdAsJson, long sizeBytes, Map<String, String> labels) {
    succeed(
        job("list"),
        """
        {"backups":[{"id":"0001","name":"old@nightly","state":"complete","taken":"2030-01-30T02:00:00Z",\
        "key_id":%s,"size_bytes":%d,"file_system":"xfs","labels":%s}]}
        """
            .formatted(
                keyIdAsJson, sizeBytes, world.admin.getKubernetesSerialization().asJson(labels)));
    world.backupPass();
  }

  Job job(String verb) {
    return jobs().stream()
        .filter(job -> arguments(job).get(1).equals(verb))
        .findFirst()
        .orElseThrow();
  }

  void addVolume(String name) {
    world.engine.volumes.put(name, world.engine.made(new NewVolume(name, 2L << 30, 512, false)));
  }

  KurveRestore restore(String namespace) {
    return world
        .admin
        .resources(KurveRestore.class)
        .inNamespace(namespace)
        .withName("undo")
        .require();
  }

  String message(String namespace, Phase expected) {
    KurveRestore.Status status = restore(namespace).getStatus();
    assertThat(status.phase()).as(status.toString()).isEqualTo(expected);
    return status.conditions().getFirst().message();
  }

  /** No controller removes the finalizer of a deleted claim here. */
  Optional<PersistentVolumeClaim> claim() {
    return Optional.ofNullable(
            world.admin.persistentVolumeClaims().inNamespace(tenant).withName("data").get())
        .filter(claim -> !claim.isMarkedForDeletion());
  }
}
