package io.kurve.operator;

import static io.kurve.operator.Helm.RELEASE;
import static io.kurve.operator.Helm.find;
import static io.kurve.operator.Helm.helm;
import static io.kurve.operator.Helm.render;
import static io.kurve.operator.Helm.succeed;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kurve.operator.Helm.Outcome;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The chart as Helm renders and installs it. The scenario {@code chart} runs its hooks. */
class ChartApiTest {

  @Test
  void everyPodHasThePullSecretsAndItsOwnPlacement() throws Exception {
    List<JsonNode> objects = render("imagePullSecrets[0].name=login,operator.tolerations[0].key=a");

    assertThat(objects.stream().flatMap(object -> object.findParents("containers").stream()))
        .hasSize(4)
        .allSatisfy(
            pod -> assertThat(pod.at("/imagePullSecrets/0/name").asText()).isEqualTo("login"));
    JsonNode operator = find(objects, "Deployment", "kurve-operator");
    assertThat(operator.findPath("tolerations").findValuesAsText("key"))
        .containsExactly("a", "node.kubernetes.io/unreachable");
    assertThat(operator.findPath("args"))
        .map(JsonNode::asText)
        .containsSequence("--image-pull-secrets", "login");
    assertThat(find(objects, "Deployment", "kurve-csi-controller").findPath("tolerations"))
        .map(toleration -> toleration.path("tolerationSeconds").asInt())
        .containsExactly(10);
  }

  @Test
  void theOperatorMayReleaseADeletedNodesVolumes() throws Exception {
    assertThat(find(render("operator.replicas=2"), "ClusterRole", "kurve-operator").path("rules"))
        .filteredOn(rule -> rule.at("/resources/0").asText().equals("volumeattachments"))
        .map(rule -> rule.path("verbs").toString())
        .containsExactly("[\"list\",\"delete\"]");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          image=k:1                                           | registry.k8s.io/sig-storage/csi-attacher:v4.13.1
          csi.sidecars.registry=mirror                        | mirror/sig-storage/csi-attacher:v4.13.1
          csi.sidecars.registry=                              | sig-storage/csi-attacher:v4.13.1
          csi.sidecars.attacher=own/a:1                       | own/a:1
          csi.sidecars.attacher=a:1,csi.sidecars.registry=own | own/a:1
          """)
  void aSidecarComesFromWhereTheValuesSay(String values, String image) throws Exception {
    assertThat(find(render(values), "Deployment", "kurve-csi-controller").findValuesAsText("image"))
        .contains(image);
  }

  @Test
  void theClusterAutoscalerCanRemoveANodeAndLeavesItsPlugInRunning() throws Exception {
    List<JsonNode> objects = render("csi.node.annotations=null");

    assertThat(objects.stream().flatMap(object -> object.findValues("emptyDir").stream()))
        .map(folder -> folder.path("medium").asText())
        .containsOnly("Memory");
    assertThat(
            find(objects, "DaemonSet", "kurve-csi-node")
                .at("/spec/template/metadata/annotations")
                .path("cluster-autoscaler.kubernetes.io/enable-ds-eviction")
                .textValue())
        .isEqualTo("false");
  }

  @Test
  void logsAndTracesAreSetInAConfigMapAndChangeNoPod() throws Exception {
    List<JsonNode> plain = render("image=k:1");
    List<JsonNode> set =
        render(
            "image=k:1,logging.level=debug,tracing.endpoint=http://c:4318,tracing.sampleOneIn=1000000,tracing.slowMilliseconds=0");

    String name = "kurve-telemetry-defaults";
    assertThat(find(plain, "ConfigMap", name).at("/data/defaults").asText()).isEmpty();
    assertThat(find(set, "ConfigMap", name).at("/data/defaults").asText().lines())
        .containsExactly(
            "KURVE_LOG=debug",
            "OTEL_EXPORTER_OTLP_ENDPOINT=http://c:4318",
            "KURVE_TRACE_ONE_IN=1000000",
            "KURVE_TRACE_SLOW_MS=0");
    assertThat(set.stream().filter(object -> !plain.contains(object))).hasSize(1);
    assertThat(set.stream().filter(object -> object.toString().contains("KURVE_TELEMETRY_FILES")))
        .hasSize(3);
  }

  @Test
  void aClassHasItsOwnOptionsOrElseTheCommonOnes() throws Exception {
    List<JsonNode> objects =
        render(
            "storageClasses.parameters.mkfsOptions=-m1,storageClasses.xfs.mkfsOptions=-K,"
                + "storageClasses.block.mkfsOptions=,storageClasses.xfs.mountOptions={noatime}");

    List<JsonNode> classes =
        Stream.of("kurve-ext4", "kurve-xfs", "kurve-block")
            .map(name -> find(objects, "StorageClass", name))
            .toList();
    assertThat(classes)
        .map(one -> one.at("/parameters/mkfsOptions").asText())
        .containsExactly("-m1", "-K", "");
    assertThat(classes)
        .map(one -> one.at("/mountOptions/0").asText())
        .containsExactly("", "noatime", "");
  }

  @Test
  void theClassOfVirtualMachinesIsMigratableAndHasNoStorageProfile() throws Exception {
    List<JsonNode> objects =
        render("storageClasses.vm.iops=500 --api-versions cdi.kubevirt.io/v1beta1/StorageProfile");

    assertThat(find(objects, "StorageClass", "kurve-vm").at("/parameters/migratable").asText())
        .isEqualTo("true");
    assertThat(objects).noneMatch(object -> object.path("kind").asText().equals("StorageProfile"));
  }

  @Test
  void theScratchClassKeepsNothingWhateverTheOtherClassesDo() throws Exception {
    List<JsonNode> objects =
        render(
            "storageClasses.scratch=null,storageClasses.reclaimPolicy=Retain,storageClasses.parameters.retention=7d,storageClasses.pools={ssd}");

    assertThat(Stream.of("ext4", "scratch", "scratch-ssd"))
        .map(name -> find(objects, "StorageClass", "kurve-" + name))
        .map(one ->
            one.path("reclaimPolicy").asText() + " " + one.at("/parameters/retention").asText())
        .containsExactly("Retain 7d", "Delete 0", "Delete 0");
  }

  @Test
  void onlyClassesOfBlockVolumesGetLimits() throws Exception {
    List<JsonNode> objects =
        render(
            "storageClasses.parameters.iops=500,storageClasses.xfs.iops=0,storageClasses.xfs.bandwidth=20Mi"
                + " --set-json storageClasses.block.bandwidth=100000000");

    assertThat(Stream.of("ext4", "xfs", "block", "shared"))
        .map(name -> find(objects, "StorageClass", "kurve-" + name).path("parameters"))
        .map(given -> given.path("iops").asText() + "/" + given.path("bandwidth").asText())
        .containsExactly("500/", "0/20Mi", "500/100000000", "/");
  }

  @Test
  void eachPoolGetsItsClassesAndThePlainClassesCanNameAPool() throws Exception {
    List<JsonNode> objects =
        render(
            "storageClasses.pools={hdd},cluster.spec.pools[0].name=ssd,cluster.spec.pools[1].name=hdd,"
                + "storageClasses.parameters.pool=ssd,storageClasses.xfs.pool=hdd,storageClasses.default=kurve-xfs-ssd");

    assertThat(Stream.of("ext4", "xfs", "test", "xfs-ssd", "shared-hdd"))
        .map(name -> find(objects, "StorageClass", "kurve-" + name).at("/parameters/pool").asText())
        .containsExactly("ssd", "hdd", "ssd", "ssd", "hdd");
    assertThat(objects)
        .filteredOn(one -> one.path("kind").asText().equals("StorageClass"))
        .hasSize(19);
    assertThat(helm("template " + RELEASE + " --set storageClasses.default=kurve-xfs-ssd").output())
        .contains("which the chart does not create");
  }

  @Test
  void theSharedClassHasItsOwnParametersAndNoMkfsOptions() throws Exception {
    List<JsonNode> objects =
        render("storageClasses.parameters.mkfsOptions=-m1,storageClasses.shared.objectStore=main");

    assertThat(find(objects, "StorageClass", "kurve-shared").get("parameters"))
        .hasToString(
            "{\"cacheMode\":\"through\",\"csi.storage.k8s.io/fstype\":\"kurvefs\",\"objectStore\":\"main\"}");
  }

  @ParameterizedTest
  @CsvSource({"true, true", "false, absent"})
  void theSharedClassMentionsEarlyRepliesOnlyIfTheyAreOn(String value, String rendered)
      throws Exception {
    List<JsonNode> objects = render("storageClasses.shared.earlyReplies=" + value);

    assertThat(
            find(objects, "StorageClass", "kurve-shared")
                .at("/parameters/earlyReplies")
                .asText("absent"))
        .isEqualTo(rendered);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          other.example/v1                                                | 0 | 0 | 0
          snapshot.storage.k8s.io/v1                                      | 1 | 1 | 0
          snapshot.storage.k8s.io/v1,groupsnapshot.storage.k8s.io/v1beta2 | 1 | 1 | 0
          snapshot.storage.k8s.io/v1,groupsnapshot.storage.k8s.io/v1      | 1 | 1 | 1
          """)
  void snapshotsNeedTheirCrds(String served, int sidecars, int classes, int groupClasses)
      throws Exception {
    List<JsonNode> objects =
        render("volumeSnapshots=null,snapshotClasses=null --api-versions " + served);

    List<String> kinds = objects.stream().map(object -> object.path("kind").asText()).toList();
    assertThat(kinds).filteredOn("VolumeSnapshotClass"::equals).hasSize(classes);
    assertThat(kinds).filteredOn("VolumeGroupSnapshotClass"::equals).hasSize(groupClasses);
    assertThat(find(objects, "Deployment", "kurve-csi-controller").findValuesAsText("image"))
        .filteredOn("registry.k8s.io/sig-storage/csi-snapshotter:v8.7.1"::equals)
        .hasSize(sidecars);
    assertThat(find(objects, "ClusterRole", "kurve-operator").get("rules"))
        .filteredOn(rule -> rule.toString().matches(".*volumesnapshotcontents.*create.*"))
        .hasSize(sidecars);
    String rules = find(objects, "ClusterRole", "kurve-csi-controller").toString();
    assertThat(rules.contains("volumesnapshotcontents")).isEqualTo(classes == 1);
    assertThat(rules.contains("volumegroupsnapshotcontents")).isEqualTo(groupClasses == 1);
  }

  @Test
  void snapshotsCanBeTurnedOffAlthoughTheirCrdsExist() throws Exception {
    List<JsonNode> objects =
        render(
            "volumeSnapshots.enabled=false --api-versions snapshot.storage.k8s.io/v1,groupsnapshot.storage.k8s.io/v1");

    assertThat(objects).noneMatch(object -> object.path("kind").asText().endsWith("SnapshotClass"));
    assertThat(find(objects, "Deployment", "kurve-csi-controller").findValuesAsText("image"))
        .noneMatch(image -> image.contains("snapshotter"));
  }

  @Test
  void theTestBringsItsOwnClassForTheChartsCluster() throws Exception {
    List<JsonNode> objects =
        render("storageClasses.create=false,cluster.name=own,cluster.spec.mds.replicas=1");

    assertThat(find(objects, "StorageClass", "kurve-test").at("/parameters/cluster").asText())
        .isEqualTo("own");
  }

  /** As with {@code --reuse-values} from the first release. */
  @Test
  void valuesThatWereAddedLaterMayBeMissing() throws Exception {
    List<JsonNode> objects =
        render(
            "snapshotClasses=null,imagePullSecrets=null,resourceQuota=null,openshift=null,test=null,storageClasses.ext4=null,"
                + "storageClasses.shared=null,operator.tolerations=null,operator.labels=null,csi.node.affinity=null");

    assertThat(find(objects, "StorageClass", "kurve-ext4").get("parameters"))
        .hasToString("{\"csi.storage.k8s.io/fstype\":\"ext4\"}");
  }

  @Test
  void onOpenShiftEveryAccountHasAConstraint() throws Exception {
    List<JsonNode> objects = render("openshift.enabled=true");

    assertThat(
            Stream.of("kurve-scc-nonroot-v2", "kurve-scc-privileged")
                .flatMap(name ->
                    find(objects, "RoleBinding", name)
                        .get("subjects")
                        .findValuesAsText("name")
                        .stream()))
        .containsExactlyInAnyOrderElementsOf(
            objects.stream()
                .filter(object -> object.path("kind").asText().equals("ServiceAccount"))
                .map(account -> account.at("/metadata/name").asText())
                .toList());
  }

  @Test
  void thePolicyCoversTheUninstallHookAndTheNamespace() throws Exception {
    List<JsonNode> objects = render("image=k:1");

    assertThat(find(objects, "ConfigMap", "kurve-uninstall").findPath("helm.sh/hook").asText())
        .isEqualTo("pre-delete");
    assertThat(
            find(objects, "ValidatingAdmissionPolicy", "kurve-uninstall-order")
                .findValues("resourceNames"))
        .map(names -> names.get(0).asText())
        .contains("kurve-uninstall", "chart-test");
  }

  @Test
  void anUpgradeThatKubernetesWouldRefuseChangesNothing() throws Exception {
    succeed("install " + RELEASE + " --create-namespace --skip-crds");
    try {
      Outcome refused = helm("upgrade " + RELEASE + " --set storageClasses.xfs.mkfsOptions=-K");

      assertThat(refused.exitCode()).isNotZero();
      assertThat(refused.output()).contains("`kubectl delete storageclass kurve-xfs`");
      assertThat(succeed("upgrade " + RELEASE + " --set storageClasses.xfs.mountOptions={noatime}"))
          .contains("REVISION: 2");
    } finally {
      succeed("uninstall kurve --namespace chart-test --no-hooks");
    }
  }
}
