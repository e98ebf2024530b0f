package io.kurve.operator.preflight;

import static io.kurve.operator.preflight.Surveys.disk;
import static io.kurve.operator.preflight.Surveys.facts;
import static io.kurve.operator.preflight.Surveys.folder;
import static io.kurve.operator.preflight.Surveys.node;
import static io.kurve.operator.preflight.Surveys.parse;
import static io.kurve.operator.preflight.Surveys.summary;
import static io.kurve.operator.preflight.Surveys.survey;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.storage.StorageClass;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kurve.core.failure.ExitCode;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskAgent.Kind;
import io.kurve.core.metadata.DiskAgent.Obstacle;
import io.kurve.core.metadata.DiskAgent.ObstacleKind;
import io.kurve.core.metadata.NodeFacts;
import io.kurve.core.metadata.NodeFacts.Folder;
import io.kurve.core.metadata.NodeFacts.KernelModule;
import io.kurve.core.metadata.NodeFacts.ModuleState;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class AssessmentTest {
  private static final List<StorageClass> EKS_CLASSES =
      List.of(
          storageClass("auto", "ebs.csi.eks.amazonaws.com"),
          storageClass("efs", "efs.csi.aws.com"),
          storageClass("gp2", "kubernetes.io/aws-ebs"));

  private static Assessment assess(NodeResult... nodes) {
    return Assessment.of(survey(nodes));
  }

  private static JsonNode spec(Assessment assessment) {
    return parse(assessment.manifest().orElseThrow()).path("spec");
  }

  private static List<String> codes(Assessment assessment) {
    return assessment.problems().stream().map(one -> one.problem().code().name()).toList();
  }

  @Test
  void emptyDisksAreSelectedByTheirExactNames() {
    String odd = "z\\x20\": #\n";
    Assessment found = assess(node("a", disk("x")), node("b", disk("x")), node("c", disk(odd)));
    assertThat(codes(found)).isEmpty();
    assertThat(spec(found).findValuesAsText("byId")).containsExactly("x", odd);
    assertThat(spec(found).at("/tls/mode").asText()).isEqualTo("Required");
    assertThat(spec(found).size()).isEqualTo(2);
  }

  @Test
  void disksThatMayBelongToOthersAreNeverSelected() {
    FoundDisk shared = disk("shared", "naa.1", Kind.LOCAL, Optional.empty());
    Assessment found =
        assess(
            node("a", shared, disk("name", "", Kind.REMOTE, Optional.empty())),
            node("b", shared, disk("part", "", Kind.DERIVED, Optional.empty())),
            node(
                "c",
                disk("name"),
                disk("used", "", Kind.LOCAL, Optional.of(new Obstacle(ObstacleKind.LVM, "LVM")))));
    assertThat(spec(found).has("chunkservers")).isFalse();
    assertThat(found.manifest().orElseThrow())
        .contains("# - byId: \"part\"")
        .doesNotContain("used");
  }

  @Test
  void withTooFewDisksAFolderFitsTheFullestNode() {
    Assessment found =
        assess(node("a", disk("x")), node("b"), new NodeResult.Checked(summary("c"), facts(40)));
    assertThat(spec(found).at("/storage/folder/size").asText()).isEqualTo("5Gi");
    assertThat(spec(found).findValuesAsText("byId")).containsExactly("x");
    assertThat(found.exit()).isEqualTo(ExitCode.OK);
  }

  @Test
  void theFilesOfAllReplicasFitIntoOneFileSystem() {
    // Each node can spare 60 GiB.
    assertThat(spec(assess(node("a"))).at("/storage/folder/size").asText()).isEqualTo("30Gi");
    assertThat(spec(assess(node("a"), node("b"), node("c"))).at("/storage/folder/size").asText())
        .isEqualTo("15Gi");
  }

  @Test
  void aNodeNearEvictionGetsNoFolder() {
    Assessment found =
        assess(node("a"), node("b"), new NodeResult.Checked(summary("c"), facts(21)));
    assertThat(codes(found)).containsExactly("NO_STORAGE", "FOLDER_UNSUITABLE");
    assertThat(found.manifest()).isEmpty();
  }

  @Test
  void aNodeThatIsDownDoesNotLowerTheReplicas() {
    NodeSummary down =
        NodeSummary.of(
            new KubernetesSerialization()
                .unmarshal(
                    """
                    apiVersion: v1
                    kind: Node
                    metadata: {name: c}
                    spec: {taints: [{key: node.kubernetes.io/unreachable, effect: NoSchedule}]}
                    status: {allocatable: {cpu: '2', memory: 8Gi}, conditions: [{type: Ready, status: Unknown}]}
                    """,
                    Node.class),
            List.of(),
            Set.of());
    Assessment found =
        assess(
            node("a"),
            node("b"),
            new NodeResult.Unchecked(down, NodeChecks.reasonToSkip(down).orElseThrow()));
    assertThat(codes(found)).containsExactly("NODE_DOWN");
    assertThat(found.exit()).isEqualTo(ExitCode.UNAVAILABLE);
    assertThat(spec(found).has("pool")).isFalse();
  }

  @Test
  void taintedAndWindowsNodesStoreNothing() {
    NodeSummary windows =
        new NodeSummary("w", "10.0", 0, 0, false, true, false, List.of(), Surveys.ON_PREMISES);
    Assessment found =
        assess(
            node("a", disk("x")),
            new NodeResult.Checked(summary("b", "gpu"), facts(80, disk("y"))),
            new NodeResult.Unchecked(windows, NodeChecks.reasonToSkip(windows).orElseThrow()));
    assertThat(codes(found)).containsExactly("NODE_UNSUPPORTED", "NODE_TAINTED", "NO_REDUNDANCY");
    assertThat(spec(found).findValuesAsText("byId")).containsExactly("x");
    assertThat(spec(found).at("/pool/replicas").asInt()).isEqualTo(1);
    assertThat(found.exit()).isEqualTo(ExitCode.OK);
  }

  @Test
  void everythingThatANodeLacksIsNamed() {
    Assessment found =
        assess(
            node("a"),
            new NodeResult.Checked(
                new NodeSummary(
                    "b",
                    "5.4.0",
                    4000,
                    1L << 30,
                    true,
                    true,
                    false,
                    List.of(),
                    Surveys.ON_PREMISES),
                new NodeFacts(
                    List.of(
                        new KernelModule("fuse", ModuleState.MISSING),
                        new KernelModule("xfs", ModuleState.MISSING)),
                    Optional.of(folder("/data", 1)),
                    new Folder(
                        "/var/lib/kurve", "tmpfs", true, false, 0, 0, Optional.of("in memory")),
                    List.of(),
                    true)));
    assertThat(codes(found))
        .contains(
            "KERNEL_TOO_OLD",
            "MODULE_MISSING",
            "WRONG_KUBELET_DIR",
            "MOUNT_NOT_SHARED",
            "STATE_FOLDER_UNUSABLE",
            "FILE_SYSTEM_MISSING",
            "LOW_MEMORY");
    assertThat(TextReport.of(found))
        .contains("give all kubelets the same --root-dir", "remount,rw /sys");
    assertThat(found.exit()).isEqualTo(ExitCode.UNSUPPORTED);
  }

  @ParameterizedTest
  @CsvSource({
    "940m, PreferNoSchedule, true",
    "1930m, PreferNoSchedule, false",
    "2, PreferNoSchedule, false",
    "940m, NoSchedule, false",
    "0.4, NoSchedule, true"
  })
  void aNodeNeedsTheCpuThatItsPodsRequest(String cpu, String taintEffect, boolean warned) {
    Node node =
        new KubernetesSerialization()
            .unmarshal(
                """
                metadata: {name: a}
                spec: {taints: [{key: gpu, effect: %s}]}
                status: {allocatable: {cpu: '%s', memory: 8Gi}}
                """
                    .formatted(taintEffect, cpu),
                Node.class);
    Assessment found =
        assess(new NodeResult.Checked(NodeSummary.of(node, List.of(), Set.of()), facts(80)));

    assertThat(codes(found).contains("LOW_CPU")).isEqualTo(warned);
  }

  @Test
  void aLargeClusterGetsEachProblemOnceAndAValidList() {
    List<NodeResult> nodes =
        IntStream.range(0, 200)
            .mapToObj(n ->
                node(
                    "n" + n,
                    IntStream.range(0, 6)
                        .mapToObj(d -> disk(n + "-" + d))
                        .toArray(FoundDisk[]::new)))
            .toList();
    Assessment found = Assessment.of(new Survey("/wrong", List.of(), nodes));
    assertThat(TextReport.problems(found))
        .hasLineCount(2)
        .contains("and 190 more", "csi.kubeletDir=/var/lib/kubelet");
    assertThat(spec(found).findValuesAsText("byId")).hasSize(1000);
  }

  @Test
  void theProposalNeverNamesAnExistingCluster() {
    Assessment found =
        Assessment.of(new Survey(Surveys.KUBELET, List.of("kurve", "kurve-2"), List.of(node("a"))));
    assertThat(found.manifest().orElseThrow()).contains("name: kurve-3\n");
    assertThat(codes(found)).contains("CLUSTER_EXISTS");
  }

  @Test
  void cloudNodesGetClaimsInsteadOfTheirBootDisksAndSpotNodesDoNotCount() {
    NodeResult spot = cloudNode("d", "SPOT");
    JsonNode three =
        Surveys.parse(
            Assessment.of(
                    Surveys.survey(
                        cloudNode("a", ""), cloudNode("b", ""), cloudNode("c", ""), spot))
                .manifest()
                .orElseThrow());
    assertThat(three.at("/spec/chunkservers/volumeClaims/storageClassName").asText())
        .isEqualTo("fast");
    assertThat(three.at("/spec/failureDomainLabel").asText()).endsWith("/zone");
    assertThat(three.at("/spec").has("storage")).isFalse();

    assertThat(
            Assessment.of(Surveys.survey(cloudNode("a", ""), cloudNode("b", ""), spot)).problems())
        .map(found -> found.problem().code())
        .contains(Problem.Code.SPOT_NODE, Problem.Code.NO_REDUNDANCY);
  }

  @ParameterizedTest
  @CsvSource({
    "ebs.csi.aws.com, gp2",
    "ebs.csi.eks.amazonaws.com, auto",
  })
  void onlyAClassWhoseDriverExistsIsProposed(String driver, String proposed) {
    JsonNode spec = spec(assess(cloudNode("a", "", EKS_CLASSES, driver)));

    assertThat(spec.findValuesAsText("storageClassName")).containsExactly(proposed, proposed);
  }

  @Test
  void aCloudWithoutADriverGetsNeitherClaimsNorAFolder() {
    NodeResult node = cloudNode("a", "", EKS_CLASSES, "efs.csi.aws.com");

    assertThat(assess(node).manifest()).isEmpty();
    assertThat(codes(assess(node))).contains("NO_DISK_CLASS");
    assertThat(TextReport.of(assess(node))).contains("install the CSI driver ebs.csi.aws.com");
    Assessment withDisk = assess(new NodeResult.Checked(node.node(), facts(80, disk("x"))));
    assertThat(withDisk.exit()).isEqualTo(ExitCode.OK);
    assertThat(spec(withDisk).at("/chunkservers/maxNodes").asInt()).isEqualTo(1);
  }

  private static NodeResult cloudNode(String zone, String capacityType) {
    return cloudNode(
        zone, capacityType, List.of(storageClass("fast", "ebs.csi.aws.com")), "ebs.csi.aws.com");
  }

  private static StorageClass storageClass(String name, String provisioner) {
    return new StorageClass()
        .edit()
        .withNewMetadata()
        .withName(name)
        .endMetadata()
        .withProvisioner(provisioner)
        .build();
  }

  private static NodeResult cloudNode(
      String zone, String capacityType, List<StorageClass> classes, String driver) {
    Node node =
        new KubernetesSerialization()
            .unmarshal(
                """
                metadata: {name: %1$s, labels: {topology.kubernetes.io/zone: %1$s, eks.amazonaws.com/capacityType: '%2$s'}}
                spec: {providerID: 'aws:///%1$s/i-1'}
                status: {nodeInfo: {kernelVersion: 6.8.0}}
                """
                    .formatted(zone, capacityType),
                Node.class);
    return new NodeResult.Checked(NodeSummary.of(node, classes, Set.of(driver)), Surveys.facts(80));
  }
}
