package io.kurve.cli.why;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ClusterInspection.Reason;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Faults of a claim, its class, its volume and its pods. */
class WhyClaimTest extends KubernetesFixture {
  private static final String CLAIM = "PersistentVolumeClaim/data";

  private Reason only() throws IOException {
    assertThat(why("pvc/data").problems()).hasSize(1);
    return why("pvc/data").problems().getFirst();
  }

  @Test
  void aHealthyClaimIsFollowedToItsDisks() throws IOException {
    assertThat(why("pvc/data").text())
        .isEqualTo(
            """
            KIND        NAME          STATE
            claim       data          Bound, 1Gi, ReadWriteOnce, StorageClass fast
            volume      pvc-1         BlockVolume, 1Gi: all replicas are available
            attachment  node1         attached
            node        node1         ready
            pod         app           Running
            cluster     kurve         ok
            disks       pool default  3 online

            No problem found.
            """);
    assertThat(why("pod/app").steps()).hasSameElementsAs(why("pvc/data").steps());
  }

  @Test
  void aFullPoolIsExplainedByTheLatestEvent() throws IOException {
    warn(CLAIM, "ProvisioningFailed", "00:30", "context deadline exceeded");
    refuse("KurveCluster kurve has 1 GiB free: it does not fit — `kubectl kurve volume purge old`");
    warn("PersistentVolumeClaim/earlier-of-this-name", "ProvisioningFailed", "02:00", "other");
    assertThat(only())
        .isEqualTo(
            new Reason(
                "POOL_FULL",
                "pvc/data",
                "KurveCluster kurve has 1 GiB free: it does not fit",
                "`kubectl kurve volume purge old`"));
    assertThat(why().problems().getFirst().cure())
        .isEqualTo("run `kurve why pvc/data --namespace shop`");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          retension: 1h | StorageClass: there is no parameter retension — the parameters are pool, retention | "op":"move","from":"/parameters/retension","path":"/parameters/retention"
          Pool: a, pool: b | StorageClass: there is no parameter Pool — the parameters are pool, retention | "op":"remove","path":"/parameters/Pool"
          replicas: "2" | StorageClass: there is no parameter replicas — the parameters are pool, retention | "op":"remove","path":"/parameters/replicas"
          retention: soon | StorageClass: retention: not a duration — use 24h | "op":"remove","path":"/parameters/retention"
          pool: nvme | KurveCluster kurve has no pool nvme; it has default — correct it | "op":"remove","path":"/parameters/pool"
          cluster: typo | there is no KurveCluster typo — apply one | "op":"remove","path":"/parameters/cluster"
          csi.storage.k8s.io/fstype: zfs | the file system zfs is not supported — use ext4 | "op":"remove","path":"/parameters/csi.storage.k8s.io~1fstype"
          """)
  void aWrongParameterComesWithTheCommandThatRecreatesTheClass(
      String parameters, String refusal, String patch) throws IOException {
    change("StorageClass/fast", "{parameters: {" + parameters + "}}");
    refuse(refusal);
    assertThat(only().code()).isEqualTo("WRONG_PARAMETER");
    assertThat(only().cure())
        .contains(
            "`kubectl patch storageclass fast --type json --patch '[{"
                + patch
                + "}]' --dry-run=client");

    change("StorageClass/fast", "{metadata: {creationTimestamp: '2026-01-01T01:00:01Z'}}");
    assertThat(only().code()).isEqualTo("CLAIM_PENDING");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          cluster: kurve | there is no KurveCluster kurve
          pool: nvme | KurveCluster kurve has no pool nvme; it has default
          objectStore: main | KurveCluster kurve has no object store main; it has none
          """)
  void aParameterThatTheDriverDoesNotKnowYetIsNotToBeRemoved(String parameter, String refusal)
      throws IOException {
    change("KurveCluster/kurve", "{spec: {pools: [{name: nvme}]}}");
    change("StorageClass/fast", "{parameters: {" + parameter + "}}");
    refuse(refusal);
    assertThat(only().code()).isEqualTo("CLAIM_REFUSED");
  }

  @Test
  void aRefusalThatIsNotAboutTheClassIsPassedOn() throws IOException {
    change("StorageClass/fast", "{parameters: {fsType: ext4}}");
    refuse("ext4 and xfs are corrupted when several nodes write to them — use ReadWriteOnce");
    assertThat(only().cure()).isEqualTo("use ReadWriteOnce");
  }

  @Test
  void aWrongKeyIsFoundInTheEventOfANewClaim() throws IOException {
    refuse(
        "S3 at http://s3:8333/files: LIST a/ was answered with 403 InvalidAccessKeyId — correct it");
    assertThat(only().code()).isEqualTo("OBJECT_STORE_DENIED");
  }

  @Test
  void aClaimThatWaitsForItsPodOrBelongsToAnotherDriverHasNoProblem() throws IOException {
    change(CLAIM, "{spec: {volumeName: null}, status: {phase: Pending}}");
    change("StorageClass/fast", "{volumeBindingMode: WaitForFirstConsumer}");
    assertThat(why("pvc/data").text()).contains("created when a pod is scheduled", "No problem");
    change("StorageClass/fast", "{volumeBindingMode: Immediate, provisioner: other}");
    assertThat(why("pvc/data").text()).contains("not Kurve's", "No problem");
    assertThat(codes(why())).isEmpty();
  }

  @Test
  void aMissingClassOrClaimIsNamed() throws IOException {
    change(CLAIM, "{spec: {volumeName: null, storageClassName: fats}}");
    assertThat(only().text()).startsWith("there is no StorageClass fats");
    assertThat(only().cure()).endsWith(": fast");
    change("Pod/app", "{spec: {volumes: [{name: tmp, ephemeral: {}}]}}");
    assertThat(why("pod/app").problems()).extracting(Reason::object).containsExactly("pvc/app-tmp");
  }

  @Test
  void aFailedFileSystemIsFreedByDeletingOnlyThePodsThatHaveItMounted() throws IOException {
    userPod("next", "node1", "Pending");
    userPod("done", "node1", "Succeeded");
    change(
        "KurveVolume/pvc-1",
        "{status: {conditions: [{type: Ready, reason: FileSystemFailed, message: ext4 has become read-only — delete the pods}]}}");
    assertThat(only().text()).isEqualTo("ext4 has become read-only");
    assertThat(only().cure()).contains("`kubectl --namespace shop delete pod app`");
    assertThat(codes(why())).containsExactly("FILE_SYSTEM_FAILED");
  }

  @Test
  void aMountThatIsReadOnlyByRequestSaysWhoAsked() throws IOException {
    change("Pod/app", "{spec: {containers: [{volumeMounts: [{name: v, readOnly: true}]}]}}");
    assertThat(why("pvc/data").text())
        .contains("read-only, as readOnly in the pod's spec asks", "No problem");
  }

  @Test
  void aPodThatWaitsForTheVolumeOfAnotherIsToldWhich() throws IOException {
    userPod("next", "node2", "Pending");
    warn("Pod/next", "FailedAttachVolume", "01:00", "Multi-Attach error for volume pvc-1");
    assertThat(only().cure()).endsWith("`kubectl --namespace shop delete pod app`");

    change(
        "Pod/next", "{status: {containerStatuses: [{state: {waiting: {reason: ErrImagePull}}}]}}");
    assertThat(codes(why("pod/next"))).as("the mount has succeeded since").isEmpty();
  }

  @Test
  void onlyTheVolumeHostOfTheClaimsNodeMatters() throws IOException {
    change("Pod/volume-host-1", NOT_READY);
    change("Pod/volume-host-2", NOT_READY);
    assertThat(only().object()).isEqualTo("volume-host-1");
  }

  @Test
  void aFailedAttachAFailedResizeAndABlockedDeletionAreReported() throws IOException {
    change(
        "VolumeAttachment/csi-1",
        "{status: {attachError: {message: node1 has 50 volumes — move pods}}}");
    change(CLAIM, "{metadata: {deletionTimestamp: now}, status: {conditions: [{type: Resizing}]}}");
    warn(CLAIM, "VolumeResizeFailed", "01:00", "larger than the pool — ask for less");
    assertThat(codes(why("pvc/data")))
        .containsExactly("ATTACHMENT_FAILED", "CLAIM_IN_USE", "RESIZE_FAILED");
  }

  @Test
  void aClaimThatIsBeingDeletedSaysFirstHowToKeepItsData() throws IOException {
    change(CLAIM, "{metadata: {deletionTimestamp: now}}");
    assertThat(only().cure()).containsSubsequence("patch pv pvc-1", "Retain", "delete pod app");

    change("PersistentVolume/pvc-1", "{spec: {persistentVolumeReclaimPolicy: Retain}}");
    assertThat(only().cure()).startsWith("to let the claim go");
  }

  @Test
  void aVolumeThatIsStillBeingRestoredIsNotToBeBoundByHand() throws IOException {
    change(CLAIM, "{spec: {volumeName: restored}, status: {phase: Pending}}");
    assertThat(only().cure()).contains("get kurverestores").doesNotContain("handle");

    change(CLAIM, "{status: {phase: Lost}}");
    assertThat(only().cure()).startsWith("create it with the handle");
  }

  @ParameterizedTest
  @ValueSource(strings = {"namespace: bank", "name: other", "uid: earlier"})
  void theVolumeOfAnotherClaimIsOfferedOnlyOnceThatClaimIsGone(String owner) throws IOException {
    change(
        "PersistentVolume/pvc-1",
        "{spec: {persistentVolumeReclaimPolicy: Retain, claimRef: {" + owner + "}}}");
    assertThat(only().code()).isEqualTo("VOLUME_TAKEN");
    assertThat(only().cure()).doesNotContain("`");

    change("PersistentVolume/pvc-1", "{status: {phase: Released}}");
    assertThat(only().cure())
        .endsWith("{\"namespace\": \"shop\", \"name\": \"data\", \"uid\": null}}}'`");
  }

  @Test
  void anUnknownObjectAndInputThatWasCutOffAreRefused() {
    assertThatThrownBy(() -> why("pvc/nobody")).hasMessageContaining("shop has no pvc/nobody");
    byte[] cut = "{\"items\": [{\"kind\": \"Node\"},".getBytes(StandardCharsets.UTF_8);
    assertThatThrownBy(() -> Why.everything(new ByteArrayInputStream(cut), "sys"))
        .isInstanceOf(KurveException.class)
        .hasMessageContaining("incomplete");
  }
}
