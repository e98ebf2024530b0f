package io.kurve.operator.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kurve.operator.api.MasterKeySpec;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class MasterKeyFilesTest {
  @Test
  void eachKeyLogsInWithATokenOfItsOwnAudience() {
    ObjectNode pod = JsonNodeFactory.instance.objectNode();

    MasterKeyFiles.addTo(
        pod,
        new Templates(new KubernetesSerialization()),
        List.of(key("a", null), key("b", "other"), key("c", "")));

    assertThat(pod.findValues("serviceAccountToken"))
        .extracting(
            token -> token.path("path").asText() + " " + token.path("audience").asText("unset"))
        .containsExactly(
            "service-account-token vault",
            "b.service-account-token other",
            "c.service-account-token unset");
    assertThat(pod.at("/metadata/annotations").path("vault.kurve.io/c").asText())
        .contains("kubernetes-token-file=c.service-account-token\n");
  }

  private static MasterKeySpec key(String name, @Nullable String audience) {
    return new MasterKeySpec(
        name,
        null,
        new MasterKeySpec.Vault(
            "https://vault.test", null, null, null, null, "kurve", null, null, audience));
  }
}
