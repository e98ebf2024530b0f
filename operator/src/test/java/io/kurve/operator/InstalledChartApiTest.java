package io.kurve.operator;

import static io.kurve.operator.Helm.NAMESPACE;
import static io.kurve.operator.Helm.RELEASE;
import static io.kurve.operator.Helm.succeed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.fabric8.kubernetes.api.model.authorization.v1.SelfSubjectAccessReview;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.operator.cluster.TestApiServer;
import io.kurve.operator.kubernetes.VolumeSnapshots;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the operator can do with the permissions that the installed chart gives it. */
@Tag("long")
class InstalledChartApiTest {
  private static final String INSTALL = " --create-namespace --skip-crds";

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
    return operator.authorization().v1().selfSubjectAccessReview().create(review).getStatus().getAllowed();
  }
}
