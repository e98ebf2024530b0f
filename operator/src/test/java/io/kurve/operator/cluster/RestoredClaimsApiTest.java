package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.kurve.operator.Helm;
import io.kurve.operator.api.KurveRestore.Phase;
import io.kurve.operator.backup.BackupLabels;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An application's manifests apply to its restored claim. Every backup has a volume of 112Mi. */
@Tag("long")
class RestoredClaimsApiTest extends RestoreFixture {

  private static final String SOURCE = "source: {claim: data}";

  /** Without server-side apply, Helm 4 patches as Helm 3 does. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void helmAdoptsTheClaimAndCanChangeItLater(boolean serverSide) throws Exception {
    String install =
        "upgrade --install shop ../e2e/application --namespace %s --server-side=%s --set claims.data.class=%s"
            .formatted(tenant, serverSide, world.name);
    Helm.succeed(install);
    PersistentVolumeClaim old = claim().orElseThrow();
    patch(old, "{'metadata':{'finalizers':null}}");
    world.admin.resource(old).delete();
    // Helm's record of the release is lost with the namespace.
    world.admin.secrets().inNamespace(tenant).delete();

    start(SOURCE, BackupLabels.of(old));
    finish();

    assertThat(claim().orElseThrow().getMetadata().getAnnotations())
        .isEqualTo(old.getMetadata().getAnnotations());
    Helm.succeed(install);
    Helm.succeed(install + ",version=two,claims.data.size=1G");
    assertThat(request(claim().orElseThrow())).isEqualTo("1G");
    assertThat(claim().orElseThrow().getMetadata().getLabels())
        .containsEntry("app.kubernetes.io/version", "two");
  }

  /** With 1.5Gi, the claim was expanded after its snapshot. */
  @ParameterizedTest
  @CsvSource({"110M, 110M", "0.1Gi, 107374182400m", "110e6, 110e6", "1.5Gi, 112Mi"})
  void aManifestWithImmutableFieldsAppliesAgain(String size, String restoredRequest) {
    world.dying = true;
    start(SOURCE, labelsFor(size));
    finish();

    assertThat(request(claim().orElseThrow())).isEqualTo(restoredRequest);
    world.admin.resource(manifest(size)).fieldManager("application").serverSideApply();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aManifestWithAnAttributesClassAppliesToThePendingClaim(boolean classExists) {
    if (classExists) {
      world.create(
          "{apiVersion: storage.k8s.io/v1, kind: VolumeAttributesClass, metadata: {name: %s}, driverName: csi.kurve.io, parameters: {iops: '500'}}"
              .formatted(world.name));
    }
    PersistentVolumeClaim manifest = manifest("110M");
    manifest.getSpec().setVolumeAttributesClassName(world.name);
    start(SOURCE, BackupLabels.of(world.admin.resource(manifest).dryRun().create()));

    world.admin.resource(manifest).fieldManager("application").serverSideApply();
    finish();

    assertThat(world.engine.rateLimits).isEqualTo(classExists ? List.of("500 IOPS") : List.of());
    PersistentVolume volume =
        world
            .admin
            .persistentVolumes()
            .withName(claim().orElseThrow().getSpec().getVolumeName())
            .require();
    assertThat(volume.getSpec().getVolumeAttributesClassName())
        .isEqualTo(classExists ? world.name : null);
  }

  @Test
  void theRestoreNamesTheClaimsThatSharedTheOriginal() {
    start(
        SOURCE,
        Map.of("kurve.io/storage-class", world.name, "kurve.io/shared-with", "a/files:b/files"));

    assertThat(bind()).contains("no longer shares its file system with a/files, b/files");
  }

  @Test
  void aCopyWithAnotherNameGetsTheSizeButNotTheLabels() {
    start("source: {claim: live}, target: {claim: data}", labelsFor("100Mi"));

    assertThat(request(claim().orElseThrow())).isEqualTo("100Mi");
    assertThat(claim().orElseThrow().getMetadata().getLabels()).isEmpty();
  }

  @Test
  void aBackupOfAnEarlierReleaseTakesItsRequestFromTheRestore() {
    Map<String, String> labels = Map.of("kurve.io/storage-class", world.name);
    for (String size : List.of("96Mi", "113Mi")) {
      start(SOURCE + ", target: {size: " + size + "}", labels);
      assertThat(message(tenant, Phase.Failed)).contains(size + " does not round up to the 112Mi");
      world.admin.resource(restore(tenant)).delete();
    }

    start(SOURCE + ", target: {size: 100Mi}", labels);
    finish();

    assertThat(request(claim().orElseThrow())).isEqualTo("100Mi");
  }

  private PersistentVolumeClaim manifest(String size) {
    return world
        .admin
        .getKubernetesSerialization()
        .unmarshal(
            """
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {name: data, namespace: %s, labels: {app: shop}}
            spec:
              storageClassName: %s
              accessModes: [ReadWriteOnce]
              resources: {requests: {storage: "%s"}, limits: {storage: 2Gi}}
              selector: {matchLabels: {tier: fast}}
              dataSource: {apiGroup: snapshot.storage.k8s.io, kind: VolumeSnapshot, name: gone}
            """
                .formatted(tenant, world.name, size),
            PersistentVolumeClaim.class);
  }

  private Map<String, String> labelsFor(String size) {
    return BackupLabels.of(world.admin.resource(manifest(size)).dryRun().create());
  }

  private void start(String spec, Map<String, String> labels) {
    create(tenant, spec);
    find("null", 112L << 20, labels);
  }

  private void finish() {
    assertThat(bind()).endsWith("is restored and bound");
  }

  /** Ends the copy, binds the claim as Kubernetes would, and returns the final message. */
  private String bind() {
    String name = claim().orElseThrow().getSpec().getVolumeName();
    addVolume(name);
    succeed(job("restore"), "");
    world.backupPass();
    PersistentVolume volume = world.admin.persistentVolumes().withName(name).require();
    assertThat(volume.getSpec().getCapacity().get("storage")).hasToString("112Mi");
    PersistentVolumeClaim claim = claim().orElseThrow();
    claim.getStatus().setPhase("Bound");
    claim.getStatus().setCapacity(volume.getSpec().getCapacity());
    world.admin.resource(claim).updateStatus();
    world.backupPass();
    return message(tenant, Phase.Completed);
  }

  private static String request(PersistentVolumeClaim claim) {
    return String.valueOf(claim.getSpec().getResources().getRequests().get("storage"));
  }
}
