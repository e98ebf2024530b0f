package io.kurve.diagnosis.why;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.metadata.ClusterInspection.Reason;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Faults of nodes, disks, etcd and S3. */
class WhyClusterTest extends KubernetesFixture {
  private static final String DISK3 = "disk3 on node3 (cs-3)";
  private static final String S3 =
      "file system pvc-1: S3 at http://s3:8333/files?region=r: GET a/owner ";

  private Reason first() throws IOException {
    return why().problems().getFirst();
  }

  @Test
  void aHealthyClusterHasNoProblem() throws IOException {
    assertThat(why().text()).contains("3 online").endsWith("No problem found.\n");
  }

  @Test
  void disksThatCouldNotBeListedAreAProblem() throws IOException {
    disksAreListed = false;

    assertThat(codes(why())).containsExactly("CHECK_INCOMPLETE");
    assertThat(codes(why("pvc/data"))).containsExactly("CHECK_INCOMPLETE");
  }

  @Test
  void aNodeThatIsOffExplainsItsDiskAndItsPods() throws IOException {
    nodeIsDown(3);
    mdsReports("DISK_OFFLINE", DISK3, "was last seen 50 s ago", "start its chunkserver");
    mdsReports("COPYSET_DEGRADED", "copyset-1", "a replica is missing", "start it");

    assertThat(codes(why())).containsExactly("NODE_DOWN", "COPYSET_DEGRADED");
    assertThat(first().text()).contains("node3 has been down since 2026", "disk3");
    assertThat(why("pvc/data").problems().getFirst().cure())
        .startsWith("power node3 on")
        .doesNotContain("taint");
  }

  @Test
  void theVolumesOfADeadNodeAreReleasedByATaintThatMustGoAgain() throws IOException {
    nodeIsDown(1);
    mdsReports("HOST_SILENT", "node1", "was last seen 50 s ago", "`kurve volume attach NAME`");
    String taint = "`kubectl taint node node1 node.kubernetes.io/out-of-service";
    assertThat(why("pod/app").text())
        .contains("make sure that it is powered off, and run " + taint + "=nodeshutdown:NoExecute`")
        .doesNotContain("volume attach");

    change("Node/node1", "{spec: {taints: [{key: node.kubernetes.io/out-of-service}]}}");
    assertThat(why().text()).doesNotContain(taint);
    change("Node/node1", "{status: {" + READY + "}}");
    assertThat(first().cure()).contains(taint + "-`");
  }

  @Test
  void aNodeWhoseKubeletStillReportsIsNotToBeTainted() throws IOException {
    change(
        "Node/node1",
        "{status: {conditions: [{type: Ready, status: 'False', message: PLEG is not healthy}]}}");

    assertThat(why("pod/app").text())
        .contains("node1 runs, but is not ready: \"PLEG is not healthy\"")
        .doesNotContain("taint");
  }

  @Test
  void aFailedDiskIsRemovedFirstAndItsKurveDiskOnlyOnceItIsEmpty() throws IOException {
    change("KurveDisk/disk3", "{status: {state: Failed}}");
    change("Pod/chunkserver-3", NOT_READY);
    mdsReports(
        "DISK_FAILED", DISK3, "a write failed", "restart it, or run `kurve disk remove cs-3`");
    assertThat(codes(why("pvc/data"))).containsExactly("DISK_FAILED");
    assertThat(first().cure())
        .contains("disk remove cs-3", "`kubectl --namespace sys delete pod chunkserver-3`");

    mdsLists(3, "{draining: true}");
    assertThat(why().text()).doesNotContain("delete kurvedisk");
    mdsLists(3, "{copysets: 0}");
    assertThat(first().cure()).endsWith("`kubectl delete kurvedisk/disk3`");
    mdsPodRuns = false;
    assertThat(why().text()).doesNotContain("delete kurvedisk");
  }

  @Test
  void aChunkserverThatCrashesIsExplainedByItsLastLine() throws IOException {
    change("Pod/chunkserver-3", NOT_READY);
    change(
        "Pod/chunkserver-3",
        "{status: {containerStatuses: [{state: {waiting: {reason: CrashLoopBackOff}}, lastState: {terminated: {message: \"starting\\nOutOfMemoryError\"}}}]}}");
    mdsReports("DISK_OFFLINE", DISK3, "was last seen 50 s ago", "start its chunkserver");

    assertThat(codes(why())).containsExactly("DISK_OFFLINE");
    assertThat(first().text()).endsWith("pod chunkserver-3 is not ready: \"OutOfMemoryError\"");
    assertThat(first().cure()).contains("logs chunkserver-3 --container kurve --previous");
  }

  @ParameterizedTest
  @CsvSource({
    "OOMKilled, 137, for lack of memory, memory request",
    "Error, 137, its process was killed, kernel log",
    "Unknown, 255, CrashLoopBackOff, describe pod chunkserver-3"
  })
  void aKilledChunkserverIsNotExplainedByItsLastLine(
      String reason, int exitCode, String cause, String remedy) throws IOException {
    change("Pod/chunkserver-3", NOT_READY);
    change(
        "Pod/chunkserver-3",
        "{status: {containerStatuses: [{state: {waiting: {reason: CrashLoopBackOff}}, lastState: {terminated: {reason: %s, exitCode: %d, message: unrelated}}}]}}"
            .formatted(reason, exitCode));
    mdsReports("DISK_OFFLINE", DISK3, "was last seen 50 s ago", "start its chunkserver");

    assertThat(first().text()).contains(cause).doesNotContain("unrelated");
    assertThat(first().cure()).contains(remedy);
  }

  @Test
  void aSlowDiskConcernsOnlyTheClaimsOfItsPool() throws IOException {
    mdsReports("DISK_SLOW", DISK3, "is slow", "run `kurve disk remove cs-3`");
    assertThat(codes(why("pvc/data"))).containsExactly("DISK_SLOW");
    change("KurveDisk/disk3", "{status: {claim: {pool: hdd}}}");
    assertThat(codes(why("pvc/data"))).isEmpty();
    assertThat(codes(why())).containsExactly("DISK_SLOW");
  }

  @Test
  void withSeveralClustersARemedyNamesItsOwn() throws IOException {
    add("KurveCluster", "second", "{status: {clusterId: c2}}");
    mdsReports("DISK_SLOW", DISK3, "is slow", "run `kurve disk remove cs-3`");
    assertThat(why("pvc/data").problems())
        .singleElement()
        .extracting(Reason::cure)
        .isEqualTo("run `kurve disk remove cs-3 --cluster kurve`");
  }

  @Test
  void aFullCacheDiskConcernsOnlyTheClaimsOnItsNode() throws IOException {
    mdsReports("CACHE_DISK_FULL", "node1", "is full", "free space");
    mdsReports("CACHE_DISK_FULL", "node2", "is full", "free space");
    assertThat(why("pvc/data").problems()).extracting(Reason::object).containsExactly("node1");
  }

  private void etcdLosesItsMajority() {
    for (int n = 1; n <= 3; n++) {
      change("Pod/etcd-" + n, NOT_READY);
      change("Pod/mds-" + n, NOT_READY);
    }
    mdsReports("MDS_UNREACHABLE", "MDS", "none is serving", "try again");
  }

  @Test
  void etcdMembersThatRunWithoutAMajorityAreRestarted() throws IOException {
    etcdLosesItsMajority();
    assertThat(codes(why("pvc/data"))).containsExactly("METASTORE_NO_QUORUM");
    assertThat(first().cure())
        .endsWith(
            "`kubectl --namespace sys delete pods --selector kurve.io/cluster=kurve,kurve.io/role=etcd`");
  }

  @Test
  void etcdMembersThatCannotRunAreNamedInstead() throws IOException {
    etcdLosesItsMajority();
    nodeIsDown(3);
    change("Node/node1", "{spec: {unschedulable: true}}");
    change("Pod/etcd-1", "{spec: {nodeName: null}}");
    mdsPodRuns = false;

    assertThat(codes(why())).containsExactly("METASTORE_NO_QUORUM", "NODE_DOWN");
    assertThat(first().cure())
        .contains("`kubectl uncordon node1`", "power node3 on")
        .doesNotContain("delete");

    String id = "c1c2c3c4-0000-4000-8000-000000000001";
    change("KurveCluster/kurve", "{status: {formatVersion: 4, clusterId: " + id + "}}");
    assertThat(first().cure()).contains("recover-from-disks=" + id + "`, but only if");
  }

  @Test
  void anEtcdThatHasLostItsDataIsNotToBeRestarted() throws IOException {
    etcdLosesItsMajority();
    change(
        "KurveCluster/kurve",
        "{status: {conditions: [{type: Ready, reason: MetastoreLost, message: no data — restore it}]}}");
    assertThat(first().code()).isEqualTo("METASTORE_LOST");
    assertThat(first().cure()).startsWith("restore the volumes of etcd");
    assertThat(why().text()).doesNotContain("delete pods");

    String id = "c1c2c3c4-0000-4000-8000-000000000001";
    change("KurveCluster/kurve", "{status: {formatVersion: 4, clusterId: " + id + "}}");
    assertThat(first().cure()).contains("kurvecluster/kurve kurve.io/recover-from-disks=" + id);
    change(
        "KurveCluster/kurve",
        "{metadata: {annotations: {kurve.io/recover-from-disks: " + id + "}}}");
    assertThat(first().cure()).contains("kurve.io/recover-from-disks- ");
  }

  @Test
  void anExternalEtcdIsTheFirstSuspect() throws IOException {
    change("KurveCluster/kurve", "{spec: {etcd: {external: {}}}}");
    etcdLosesItsMajority();
    assertThat(first().cure()).startsWith("check that your etcd has a majority");
  }

  @Test
  void aDrainThatWaitsForTheNodesPodsIsNotToldToWaitForReplicas() throws IOException {
    add(
        "PodDisruptionBudget",
        "kurve-chunkserver",
        "{metadata: {namespace: sys, labels: {kurve.io/holds-sole-server: 'true'}}, status: {disruptionsAllowed: 0}}");
    change("Node/node1", "{spec: {unschedulable: true}}");
    assertThat(first().text()).contains("leaves after the pods that use volumes");
  }

  @Test
  void aDrainThatWaitsForAnotherIsToldWhichNodeToUncordon() throws IOException {
    add(
        "PodDisruptionBudget",
        "kurve-chunkserver",
        "{metadata: {namespace: sys}, status: {disruptionsAllowed: 0}}");
    change("Node/node1", "{spec: {unschedulable: true}}");
    change("Pod/chunkserver-1", "{spec: {nodeName: null}}");
    change("Pod/chunkserver-1", NOT_READY);
    assertThat(codes(why())).doesNotContain("DRAIN_BLOCKED");

    change("Node/node2", "{spec: {unschedulable: true}}");
    assertThat(first().text()).startsWith("a drain of node node2 can't evict pod chunkserver-2");
    assertThat(first().cure()).contains("`kubectl uncordon node1`");
  }

  @Test
  void aBucketThatIsDownIsNamedAsInTheSpec() throws IOException {
    mdsReports("OBJECT_STORE_UNAVAILABLE", "pvc-1", "any wording", "check it");
    mdsAlsoLists("{file_systems: [{name: pvc-1, s3: 'http://s3:8333/files?region=r'}]}");
    Reason problem = why("pvc/data").problems().getFirst();
    assertThat(problem.text()).startsWith("object store main is unavailable");
    assertThat(problem.cure()).startsWith("start the S3 server at http://s3:8333/");
  }

  @Test
  void aWrongKeyLeadsToItsSecretAndConcernsOnlyItsFileSystems() throws IOException {
    mdsReports(
        "OBJECT_STORE_DENIED",
        "pvc-2",
        S3 + "was answered with 403 SignatureDoesNotMatch",
        "check them");
    assertThat(first().cure())
        .contains("`kubectl --namespace sys patch secret s3-keys --patch", "AWS_SESSION_TOKEN: ");
    assertThat(codes(why("pvc/data"))).isEmpty();
  }

  @Test
  void aPodThatKubernetesRefusesIsNamedWithTheReason() throws IOException {
    add(
        "DaemonSet",
        "hosts",
        "{metadata: {namespace: sys, labels: {kurve.io/cluster: kurve}}, spec: {selector: {matchLabels: {kurve.io/role: volume-host}}}, status: {desiredNumberScheduled: 4}}");
    assertThat(first().text()).isEqualTo("DaemonSet hosts has 3 of 4 pods");

    warn("DaemonSet/hosts", "FailedCreate", "01:00", "violates PodSecurity");
    assertThat(codes(why())).containsExactly("POD_REFUSED");
    assertThat(why().text())
        .contains(
            "violates PodSecurity", "namespace sys pod-security.kubernetes.io/enforce=privileged");
    assertThat(codes(why("pvc/data"))).isEmpty();
    change("Pod/volume-host-1", "{spec: {nodeName: node2}}");
    assertThat(codes(why("pvc/data"))).containsExactly("POD_REFUSED");

    add(
        "Event",
        "later",
        "{type: Normal, reason: SuccessfulCreate, lastTimestamp: '2026-01-01T02:00:00Z', involvedObject: {uid: DaemonSet/hosts}}");
    assertThat(codes(why())).containsExactly("POD_MISSING");
  }

  @Test
  void aRefusedUpdateOfTheChartIsNamedAlthoughTheOldPodsRun() throws IOException {
    add(
        "Deployment",
        "kurve-csi-controller",
        "{metadata: {namespace: sys, labels: {app.kubernetes.io/component: csi-controller}}, spec: {replicas: 1}, status: {conditions: [{type: ReplicaFailure, reason: FailedCreate, message: must specify limits.cpu}]}}");
    assertThat(first().text())
        .contains("Deployment kurve-csi-controller", "must specify limits.cpu");
  }

  @Test
  void withoutTheWorkloadsTheOperatorsConditionCounts() throws IOException {
    change(
        "KurveCluster/kurve",
        "{status: {conditions: [{type: PodsReady, status: 'False', reason: PodNotReady, message: has 2 of 3 pods}]}}");
    assertThat(first().text()).contains("has 2 of 3 pods");
  }

  @Test
  void conditionsWhoseReasonIsOnlyDegradedGetTheirOwnCodes() throws IOException {
    change(
        "KurveCluster/kurve",
        "{status: {conditions: [{type: NodeUpgradesSafe, status: 'True', reason: AsWanted}]}}");
    assertThat(codes(why())).isEmpty();

    change(
        "KurveCluster/kurve",
        "{status: {conditions: [{type: NodeUpgradesSafe, status: 'False', reason: Degraded, message: the disks of node1 hold more}, {type: MeshMatches, status: 'False', reason: Degraded, message: no sidecar}]}}");
    assertThat(codes(why())).containsExactly("NODE_UPGRADES_UNSAFE", "SIDECAR_MISSING");
    assertThat(first().text()).contains("the disks of node1 hold more");
    assertThat(first().cure()).contains("automatic node upgrades");
    assertThat(codes(why("pvc/data"))).isEmpty();
  }

  @Test
  void aStatusThatNoOperatorUpdatesIsStale() throws IOException {
    add(
        "Lease",
        "kurve-operator",
        "{metadata: {namespace: sys}, spec: {renewTime: '2026-01-01T03:59:20.123456Z'}}");
    assertThat(codes(why())).isEmpty();
    change("Lease/kurve-operator", "{spec: {renewTime: '2026-01-01T03:58:00.123456Z'}}");
    assertThat(codes(why())).containsExactly("STATUS_STALE");
  }

  @Test
  void aPodWithoutANodeIsToldTheLabelThatAnAutoscalerNeeds() throws IOException {
    change("Pod/app", "{spec: {nodeName: null}, status: {phase: Pending}}");
    warn("Pod/app", "FailedScheduling", "01:00", "no nodes");
    assertThat(why("pod/app").text()).contains("csi.kurve.io/attaches=true");
  }
}
