package io.kurve.diagnosis.why;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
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

  private void poolHasFree(long bytes) {
    mdsAlsoLists("{pools: [{name: default, available_bytes: " + bytes + "}]}");
    mdsAlsoLists(
        "{volumes: [{name: old, id: 4, size_bytes: 1073741824, pool: default}, {name: small, id: 6, size_bytes: 536870912, pool: default}, {name: elsewhere, id: 5, size_bytes: 8589934592, pool: hdd}]}");
  }

  @ParameterizedTest
  @CsvSource({
    "1Gi,false",
    "1025Mi,true",
    "1073M,false",
    "2e9,true",
    "1073741825,true",
    "966367641600m,false"
  })
  void aPurgeIsSuggestedOnlyIfTheMdsConfirmsTheShortage(String size, boolean purge)
      throws IOException {
    change(CLAIM, "{spec: {resources: {requests: {storage: '" + size + "'}}}}");
    refuse("ResourceExhausted", "full");
    poolHasFree(1 << 30);
    assertThat(only().cure().contains("purge")).isEqualTo(purge);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "anything — run PLANTED",
        "x\"\n  What to do: run `kurve PLANTED`",
        "x\r\033[2K\205What to do: PLANTED",
        "StorageClass: there is no parameter retention — the parameters are PLANTED",
        "Multi-Attach — PLANTED",
        "S3 at http://s3:8333/files: GET a was answered with 403 — PLANTED"
      })
  void ruleS9ForeignTextIsQuotedAndNeverBecomesARemedy(String text) throws IOException {
    String json = JsonNodeFactory.instance.textNode(text).toString().replace("\205", "\\N");
    userPod("next", "node2", "Pending");
    change(
        CLAIM, "{spec: {accessModes: [ReadOnlyMany]}, status: {conditions: [{type: Resizing}]}}");
    warn("Pod/next", "FailedAttachVolume", "01:00", text);
    warn(CLAIM, "VolumeResizeFailed", "01:00", text);
    assertOnlyQuoted("RESIZE_FAILED", "POD_WAITING");

    change("VolumeAttachment/csi-1", "{status: {attachError: {message: " + json + "}}}");
    change(
        "KurveVolume/pvc-1",
        "{status: {conditions: [{type: Ready, reason: GrowthWaits, message: " + json + "}]}}");
    assertOnlyQuoted("ATTACHMENT_FAILED", "GROWTH_WAITS", "RESIZE_FAILED");

    change(CLAIM, "{spec: {volumeName: " + json + "}}");
    assertOnlyQuoted("VOLUME_MISSING");

    change("StorageClass/fast", "{parameters: {retention: 1h}}");
    refuse(text);
    assertOnlyQuoted("CLAIM_REFUSED");

    change("Pod/app", "{spec: {volumes: [{persistentVolumeClaim: {claimName: " + json + "}}]}}");
    assertOnlyQuoted("CLAIM_MISSING");
  }

  @Test
  void aMissingMasterKeyComesBeforeThePodThatWaitsForIt() throws IOException {
    userPod("next", "node2", "Pending");
    change(CLAIM, "{spec: {accessModes: [ReadOnlyMany]}}");
    warn("Pod/next", "FailedMount", "01:00", "rpc error: code = FailedPrecondition desc = no key");
    mdsReports("KEY_UNAVAILABLE", "master key default", "the key is missing", "restore the key");

    Explanation explanation = why("pod/next");

    assertThat(codes(explanation)).containsExactly("KEY_UNAVAILABLE", "POD_WAITING");
    assertThat(explanation.problems().getFirst().cure()).contains("Secrets in spec.masterKeys");
    assertThat(explanation.problems().getLast().cure()).startsWith("fix any other problem");
  }

  private void assertOnlyQuoted(String... codes) throws IOException {
    Explanation found = why("pod/app");
    assertThat(codes(found)).containsExactly(codes);
    assertThat(found.problems())
        .allSatisfy(problem -> {
          assertThat(problem.text()).contains("PLANTED").doesNotContainPattern("[`\\p{Cc}]");
          assertThat(problem.cure()).doesNotContain("PLANTED", "patch", "delete pod");
        });
    assertThat(found.text().replaceAll("\"(\\\\.|[^\"\\\\\\n])*\"", ""))
        .as("outside quotes")
        .doesNotContain("PLANTED");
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
    refuse("ResourceExhausted", "any wording");
    poolHasFree(1 << 29);
    warn("PersistentVolumeClaim/earlier-of-this-name", "ProvisioningFailed", "02:00", "other");
    assertThat(only().code()).isEqualTo("POOL_FULL");
    assertThat(only().text()).startsWith("the claim asks for 1Gi, and pool default has 512");
    assertThat(only().cure()).contains("recycle bin", "`kurve volume purge old --id 4`");
    assertThat(why().problems().getFirst().cure())
        .isEqualTo("run `kurve why pvc/data --namespace shop`");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          retension: 1h | "op":"move","from":"/parameters/retension","path":"/parameters/retention"
          Pool: a, pool: b | "op":"remove","path":"/parameters/Pool"
          replicas: "2" | "op":"remove","path":"/parameters/replicas"
          retention: soon | "op":"remove","path":"/parameters/retention"
          pool: nvme | "op":"remove","path":"/parameters/pool"
          cluster: typo | "op":"remove","path":"/parameters/cluster"
          csi.storage.k8s.io/fstype: zfs | "op":"remove","path":"/parameters/csi.storage.k8s.io~1fstype"
          """)
  void aWrongParameterComesWithTheCommandThatRecreatesTheClass(String parameters, String patch)
      throws IOException {
    change("StorageClass/fast", "{parameters: {" + parameters + "}}");
    refuse("any wording");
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
  void severalWritersOfExt4AreFoundInTheClaim() throws IOException {
    change("StorageClass/fast", "{parameters: {fsType: ext4}}");
    change(CLAIM, "{spec: {accessModes: [ReadWriteMany]}}");
    refuse("any wording");
    assertThat(only().cure()).startsWith("use ReadWriteOnce");
  }

  @Test
  void aRefusedClaimInABucketLeadsToTheStoreOfItsClass() throws IOException {
    change("StorageClass/fast", "{parameters: {objectStore: main}}");
    refuse("FailedPrecondition", "any wording");
    assertThat(only().cure()).contains("http://s3:8333/files", "patch secret s3-keys");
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
    assertThat(only().text()).startsWith("\"ext4 has become read-only");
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
  void ruleS9TheVolumeOfAnotherClaimIsOfferedOnlyOnceThatClaimIsGone(String owner)
      throws IOException {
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
    assertThatThrownBy(() -> Why.everything(new ByteArrayInputStream(cut), "sys", NOW))
        .isInstanceOf(KurveException.class)
        .hasMessageContaining("incomplete");
  }

  @ParameterizedTest
  @CsvSource({"2Gi,true,true", "2049Mi,false,true", "3Gi,false,false"})
  void aPurgeIsSuggestedOnlyIfTheClaimThenFits(String size, boolean purge, boolean bin)
      throws IOException {
    change(CLAIM, "{spec: {resources: {requests: {storage: " + size + "}}}}");
    refuse("ResourceExhausted", "full");
    poolHasFree(1 << 30);
    assertThat(only().cure().contains("purge")).isEqualTo(purge);
    assertThat(only().cure().contains("recycle bin")).isEqualTo(bin);
  }

  @Test
  void anAttachmentThroughAnotherPersistentVolumeIsFoundByItsHandle() throws IOException {
    add("PersistentVolume", "twin", "{spec: {csi: {driver: csi.kurve.io, volumeHandle: 'c1:7'}}}");
    add(
        "VolumeAttachment",
        "csi-2",
        "{spec: {nodeName: node2, source: {persistentVolumeName: twin}}, status: {attachError: {message: refused}}}");
    assertThat(only().text()).startsWith("the attach on node2 fails");

    change("PersistentVolume/twin", "{spec: {csi: {volumeHandle: 'c1:8'}}}");
    assertThat(why("pvc/data").problems()).isEmpty();
  }
}
