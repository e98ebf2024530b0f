package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.operator.api.MasterKeySpec;
import io.kurve.operator.kubernetes.Finding;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class MasterKeyChecksTest {
  private static final String KEY = "0123456789abcdef".repeat(4);
  private static final MasterKeySpec A = new MasterKeySpec("a", "keys", null);

  private final Map<String, Map<String, String>> secrets = new HashMap<>();

  @Test
  void aKeyNeedsAVersionAndEachVersionMustBeAKey() {
    assertThat(check(A).message()).contains("master key a: there is no Secret keys", "a.1");

    secrets.put("keys", Map.of("a.1", KEY + "\n", "a.2", KEY + "0"));
    assertThat(check(A).message()).contains("item a.2 of Secret keys").doesNotContain(KEY);

    secrets.put("keys", Map.of("a.2", KEY + "\n", "b.1", KEY));
    assertThat(check(A, new MasterKeySpec("b", "keys", null)).holds()).isTrue();
  }

  @Test
  void twoSecretsMustNotHaveVersionsOfOneKey() {
    secrets.put("keys", Map.of("a.1", KEY));
    secrets.put("more", Map.of("a.1", KEY, "b.1", KEY));

    assertThat(check(A, new MasterKeySpec("b", "more", null)).message())
        .contains("master key a: Secret more of another key");
  }

  @Test
  void aVaultNeedsItsSecrets() {
    MasterKeySpec key =
        new MasterKeySpec(
            "v",
            null,
            new MasterKeySpec.Vault(
                "https://v", null, null, null, "vault", null, null, "vault", null));
    assertThat(check(key).message()).contains("no Secret vault with the item token");

    secrets.put("vault", Map.of("token", "t"));
    assertThat(check(key).message()).contains("no Secret vault with the item ca.crt");

    secrets.put("vault", Map.of("token", "t", "ca.crt", "c"));
    assertThat(check(key).holds()).isTrue();
  }

  private Finding check(MasterKeySpec... keys) {
    return new MasterKeyChecks(List.of(keys), name -> Optional.ofNullable(secrets.get(name)))
        .finding();
  }
}
