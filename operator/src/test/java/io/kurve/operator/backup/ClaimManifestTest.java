package io.kurve.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClaimManifestTest {

  private final KubernetesSerialization json = new KubernetesSerialization();
  private final PersistentVolumeClaim claim =
      json.unmarshal(
          """
          apiVersion: v1
          kind: PersistentVolumeClaim
          metadata:
            name: data
            namespace: shop
            finalizers: [kubernetes.io/pvc-protection]
            ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: db, uid: "1"}]
            labels: {app.kubernetes.io/managed-by: Helm, empty: ""}
            annotations:
              meta.helm.sh/release-name: shop
              meta.helm.sh/release-namespace: shop
              note: "größer, ${claim} = $(HOME)\\n"
              pv.kubernetes.io/bind-completed: "yes"
              volume.kubernetes.io/selected-node: node1
              volume.beta.kubernetes.io/storage-provisioner: csi.kurve.io
              volume.beta.kubernetes.io/storage-class: old
          spec:
            volumeName: pvc-1
            resources: {requests: {storage: 100Mi}, limits: {storage: 1Gi}}
            dataSource: {kind: PersistentVolumeClaim, name: seed}
          """,
          PersistentVolumeClaim.class);

  private static ClaimManifest read(Map<String, String> labels) {
    return ClaimManifest.of(
        new FoundBackup("1", "v@s", "complete", null, null, "", 0, null, labels, null, null));
  }

  private PersistentVolumeClaim restore(Map<String, String> labels) {
    return restore(read(labels));
  }

  private PersistentVolumeClaim restore(ClaimManifest manifest) {
    ObjectNode bare =
        JsonNodeFactory.instance
            .objectNode()
            .put("apiVersion", "v1")
            .put("kind", "PersistentVolumeClaim");
    bare.putObject("metadata").put("namespace", "rescue").put("name", "data");
    bare.putObject("spec").put("storageClassName", "new");
    return json.convertValue(manifest.complete(bare), PersistentVolumeClaim.class);
  }

  @Test
  void theApplicationsFieldsReturnButNotOwnersOrTheBinding() {
    PersistentVolumeClaim restored = restore(ClaimManifest.backupLabels(claim));

    assertThat(restored.getMetadata().getLabels()).isEqualTo(claim.getMetadata().getLabels());
    assertThat(restored.getMetadata().getAnnotations())
        .isEqualTo(
            Map.of(
                "meta.helm.sh/release-name", "shop",
                "meta.helm.sh/release-namespace", "rescue",
                "note", "größer, ${claim} = $(HOME)\n",
                "volume.beta.kubernetes.io/storage-class", "new"));
    assertThat(restored.getMetadata().getOwnerReferences()).isEmpty();
    assertThat(restored.getMetadata().getFinalizers()).isEmpty();
    assertThat(restored.getSpec())
        .isEqualTo(claim.getSpec().edit().withVolumeName(null).withStorageClassName("new").build());
    assertThat(ClaimManifest.remarkOn(restored)).isEmpty();
  }

  /** The label stands for a backup of an earlier release. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aDataVolumeMayAdoptItsRestoredClaim(boolean hasOwner) {
    if (hasOwner) {
      claim.getMetadata().getOwnerReferences().getFirst().setKind("DataVolume");
    } else {
      claim.getMetadata().getLabels().put("app", "containerized-data-importer");
    }

    assertThat(restore(ClaimManifest.backupLabels(claim)).getMetadata().getAnnotations())
        .containsEntry("cdi.kubevirt.io/allowClaimAdoption", "true")
        .containsEntry("cdi.kubevirt.io/storage.populatedFor", "data");
  }

  @Test
  void kurvesOwnAnnotationsDoNotReturn() {
    claim.getMetadata().getAnnotations().put("kurve.io/accept-loss", "true");

    assertThat(restore(ClaimManifest.backupLabels(claim)).getMetadata().getAnnotations())
        .doesNotContainKey("kurve.io/accept-loss");
  }

  @Test
  void aClassThatOnlyTheOldAnnotationNamesIsRecorded() {
    claim.getSpec().setVolumeMode("Filesystem");

    assertThat(BackupLabels.of(claim)).containsEntry("kurve.io/storage-class", "old");
  }

  @Test
  void anAnnotationThatDoesNotFitIsOmittedAndReported() {
    byte[] noise = new byte[100_000];
    new Random(1).nextBytes(noise);
    claim.getMetadata().getAnnotations().put("huge", HexFormat.of().formatHex(noise));
    claim.getMetadata().getAnnotations().put("long", HexFormat.of().formatHex(noise, 0, 700));

    Map<String, String> labels = ClaimManifest.backupLabels(claim);

    assertThat(labels.values())
        .hasSizeBetween(2, 6)
        .allMatch(value -> value.matches("[\\w-]{1,317}"));
    assertThat(restore(labels).getMetadata().getAnnotations())
        .containsKeys("note", "long")
        .doesNotContainKey("huge");
    assertThat(ClaimManifest.remarkOn(restore(labels))).contains("no space for 1 of");
  }

  @Test
  void theSizeAndHelmsMarksOutrankAnyNumberOfLabels() {
    new Random(1)
        .ints(2000)
        .forEach(number -> claim.getMetadata().getLabels().put("a" + number, ""));

    Map<String, String> labels = ClaimManifest.backupLabels(claim);

    assertThat(read(labels).requestedSize()).hasValue("100Mi");
    assertThat(restore(labels).getMetadata().getLabels())
        .containsKey("app.kubernetes.io/managed-by");
    assertThat(restore(labels).getMetadata().getAnnotations())
        .containsKeys("meta.helm.sh/release-name", "meta.helm.sh/release-namespace");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "x", "not.base64", "eJyrVs"})
  void missingOrMalformedLabelsGiveABareClaim(String value) {
    Map<String, String> labels = Map.of("kurve.io/manifest-v1-0", value);

    assertThat(read(labels).requestedSize()).isEmpty();
    assertThat(restore(labels).getMetadata().getAnnotations()).isEmpty();
  }

  @Test
  void version1StaysReadable() throws IOException {
    Map<String, String> labels =
        Files.readAllLines(Path.of("src/test/resources/golden/claim-manifest-v1.txt")).stream()
            .map(line -> line.split("=", 2))
            .collect(Collectors.toMap(label -> label[0], label -> label[1]));

    assertThat(restore(labels)).isEqualTo(restore(ClaimManifest.backupLabels(claim)));
  }

  @Test
  void aCopyInAnotherNamespaceLosesOnlyWhatToolsPruneBy() {
    claim.getMetadata().getAnnotations().put("argocd.argoproj.io/sync-options", "Prune=false");
    PersistentVolumeClaim untracked = restore(ClaimManifest.backupLabels(claim));
    claim.getMetadata().getLabels().put("app.kubernetes.io/instance", "shop");
    claim.getMetadata().getLabels().put("kustomize.toolkit.fluxcd.io/name", "shop");
    claim.getMetadata().getAnnotations().put("argocd.argoproj.io/tracking-id", "shop");
    ClaimManifest tracked = read(ClaimManifest.backupLabels(claim));

    assertThat(restore(tracked.withoutTracking())).isEqualTo(untracked);
    assertThat(restore(tracked).getMetadata().getLabels())
        .isEqualTo(claim.getMetadata().getLabels());
  }
}
