package io.kurve.operator;

import static io.kurve.operator.Helm.NAMESPACE;
import static io.kurve.operator.Helm.RELEASE;
import static io.kurve.operator.Helm.succeed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.authorization.v1.SelfSubjectAccessReview;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kurve.operator.cluster.TestApiServer;
import io.kurve.operator.kubernetes.StorageProfiles;
import io.kurve.operator.kubernetes.VolumeSnapshots;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the operator can do with the permissions that the installed chart gives it. */
@Tag("long")
class InstalledChartApiTest {
  private static final String INSTALL = " --create-namespace --skip-crds";
  private static final String PROFILES_CRD = "crd/storageprofiles.cdi.kubevirt.io";
  private static final String ON_ONE_NODE = "[ReadWriteOnce] Filesystem, [ReadWriteOnce] Block";
  private static final String MIGRATABLE =
      "csi-clone: [ReadWriteMany] Block, [ReadWriteOnce] Block, [ReadWriteOnce] Filesystem";

  /** Release 0.6.0, whose chart owns the profiles of the classes for virtual machines. */
  private static final String WITH_PROFILES = "48e65f1f";

  private final KubernetesClient admin = TestApiServer.client().build();
  private final KubernetesClient operator = operatorClient();

  private static KubernetesClient operatorClient() {
    Config config = Config.autoConfigure(null);
    config.setImpersonateUsername("system:serviceaccount:" + NAMESPACE + ":kurve-operator");
    return TestApiServer.client().withConfig(config).build();
  }

  @AfterEach
  void uninstall() throws Exception {
    admin.close();
    operator.close();
    succeed("uninstall kurve --namespace " + NAMESPACE + " --no-hooks");
    run("kubectl", "delete", "--ignore-not-found", PROFILES_CRD);
  }

  /** The admission plug-in OwnerReferencesPermissionEnforcement asks for that. */
  @Test
  void theOperatorMayDeleteWhatItGivesAnOwner() throws Exception {
    succeed("install " + RELEASE + INSTALL);

    assertThat(List.of("/pods", "batch/jobs", "batch/cronjobs", "kurve.io/kurverestores"))
        .allMatch(resource -> may("delete", resource));
    assertThat(may("delete", "/nodes")).isFalse();
  }

  @Test
  void withoutTheSnapshotCrdsNothingIsPublishedAndNothingFails() throws Exception {
    succeed("install " + RELEASE + INSTALL);
    VolumeSnapshots.Published snapshot =
        new VolumeSnapshots.Published("default", "daily", "content", "id", "Delete", "", Map.of());

    assertThat(may("create", "snapshot.storage.k8s.io/volumesnapshots")).isFalse();
    assertThatCode(() -> new VolumeSnapshots(operator).republish(snapshot))
        .doesNotThrowAnyException();
  }

  @ParameterizedTest
  @CsvSource({"true, --reuse-values", "false, --set=storageClasses.pools={ssd}"})
  void anUpgradeEndsWithTheStorageProfilesFilledIn(
      boolean relabelled, String values, @TempDir Path earlier) throws Exception {
    installCdi();
    run("git", "-C", "..", "archive", "--output", earlier + "/chart.tar", WITH_PROFILES, "charts");
    run("tar", "--extract", "--directory", earlier.toString(), "--file", earlier + "/chart.tar");
    String release = "kurve " + earlier + "/charts/kurve --namespace " + NAMESPACE;
    succeed("install " + release + INSTALL + " --set storageClasses.pools={ssd}");
    if (relabelled) {
      for (String name : List.of("kurve-vm", "kurve-vm-ssd")) {
        patch(name, "{'metadata':{'labels':{'app.kubernetes.io/managed-by':'cdi-controller'}}}");
      }
    }

    succeed("upgrade " + RELEASE + " " + values);
    new StorageProfiles(operator).reconcile();

    assertThat(List.of("kurve-vm", "kurve-vm-ssd")).map(this::settings).containsOnly(MIGRATABLE);
    succeed("upgrade " + RELEASE + " " + values);
    assertThat(List.of("kurve-vm", "kurve-scratch", "kurve-scratch-ssd"))
        .allMatch(name -> settings(name).startsWith("csi-clone"));
  }

  @Test
  void aScratchClassOfTheUserStays() throws Exception {
    var own =
        admin.resource(
            "---\n{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: kurve-scratch}, provisioner: other.test}");
    own.create();
    try {
      succeed("install " + RELEASE + INSTALL);

      assertThat(own.get().getMetadata().getAnnotations()).isEmpty();
    } finally {
      own.delete();
    }
  }

  @Test
  void ifCdiComesLaterOnlyWhatNobodyHasSetIsFilledIn() throws Exception {
    succeed("install " + RELEASE + INSTALL);
    StorageProfiles profiles = new StorageProfiles(operator);
    profiles.reconcile();
    installCdi();
    for (String name : List.of("kurve-vm", "kurve-ext4", "kurve-xfs", "foreign")) {
      admin
          .genericKubernetesResources(StorageProfiles.KIND)
          .resource(
              admin
                  .getKubernetesSerialization()
                  .unmarshal(
                      "---\n{apiVersion: cdi.kubevirt.io/v1beta1, kind: StorageProfile, metadata: {name: %s}, spec: {}}"
                          .formatted(name),
                      GenericKubernetesResource.class))
          .create();
    }
    patch("kurve-ext4", "{'spec':{'cloneStrategy':'copy'}}");
    patch(
        "kurve-xfs",
        "{'spec':{'claimPropertySets':[{'accessModes':['ReadWriteOnce'],'volumeMode':'Filesystem'}]}}");
    run("kubectl", "annotate", "storageclass/kurve-block", "cdi.kubevirt.io/clone-strategy=copy");

    profiles.reconcile();

    assertThat(
            List.of(
                "kurve-vm", "kurve-ext4", "kurve-xfs", "kurve-block", "kurve-shared", "foreign"))
        .map(this::settings)
        .containsExactly(
            MIGRATABLE,
            "copy: " + ON_ONE_NODE,
            "unset: [ReadWriteOnce] Filesystem",
            "unset: " + ON_ONE_NODE,
            "csi-clone: [ReadWriteMany] Filesystem",
            "unset: ");
  }

  /** Only the definition of its profiles: no controller runs. */
  private void installCdi() throws Exception {
    admin
        .resource(
            """
            apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: {name: storageprofiles.cdi.kubevirt.io}
            spec:
              group: cdi.kubevirt.io
              scope: Cluster
              names: {kind: StorageProfile, plural: storageprofiles}
              versions:
                - name: v1beta1
                  served: true
                  storage: true
                  schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
            """)
        .create();
    run("kubectl", "wait", "--for=condition=Established", PROFILES_CRD);
  }

  private void patch(String profile, String json) {
    admin
        .genericKubernetesResources(StorageProfiles.KIND)
        .withName(profile)
        .patch(PatchContext.of(PatchType.JSON_MERGE), json.replace('\'', '"'));
  }

  private String settings(String profile) {
    JsonNode spec =
        admin
            .getKubernetesSerialization()
            .convertValue(
                admin.genericKubernetesResources(StorageProfiles.KIND).withName(profile).require(),
                JsonNode.class)
            .path("spec");
    return spec.path("claimPropertySets")
        .valueStream()
        .map(kind ->
            "[" + kind.at("/accessModes/0").asText() + "] " + kind.path("volumeMode").asText())
        .collect(Collectors.joining(", ", spec.path("cloneStrategy").asText("unset") + ": ", ""));
  }

  private static void run(String... command) throws Exception {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
  }

  private boolean may(String verb, String groupAndResource) {
    int slash = groupAndResource.indexOf('/');
    SelfSubjectAccessReview review =
        new SelfSubjectAccessReview()
            .edit()
            .withNewSpec()
            .withNewResourceAttributes()
            .withNamespace(NAMESPACE)
            .withVerb(verb)
            .withGroup(groupAndResource.substring(0, slash))
            .withResource(groupAndResource.substring(slash + 1))
            .endResourceAttributes()
            .endSpec()
            .build();
    return operator
        .authorization()
        .v1()
        .selfSubjectAccessReview()
        .create(review)
        .getStatus()
        .getAllowed();
  }
}
