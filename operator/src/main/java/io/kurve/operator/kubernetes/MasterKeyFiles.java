package io.kurve.operator.kubernetes;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.DownwardAPIProjection;
import io.fabric8.kubernetes.api.model.DownwardAPIVolumeFile;
import io.fabric8.kubernetes.api.model.KeyToPath;
import io.fabric8.kubernetes.api.model.ObjectFieldSelector;
import io.fabric8.kubernetes.api.model.SecretProjection;
import io.fabric8.kubernetes.api.model.ServiceAccountTokenProjection;
import io.kurve.operator.api.MasterKeySpec;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Gives an MDS its folder of master keys, straight from the user's Secrets (ADR 184). All of them
 * are optional, because the plain volumes need an MDS too.
 */
public final class MasterKeyFiles {
  public static final String TOKEN_ITEM = "token";
  public static final String CA_ITEM = "ca.crt";

  private static final String FOLDER = "/etc/kurve-master-keys";

  /** A kubelet can get the tokens of its pods' accounts, and chunkservers have kurve-server. */
  private static final String ACCOUNT = "kurve-mds";

  private static final String ACCOUNT_TOKEN = "service-account-token";

  private final ObjectNode pod;
  private final Set<Map<String, Object>> sources = new LinkedHashSet<>();

  private MasterKeyFiles(ObjectNode pod) {
    this.pod = pod;
  }

  /** Does nothing without keys, because an older image refuses the option. */
  static void addTo(ObjectNode pod, Templates templates, List<MasterKeySpec> keys) {
    if (keys.isEmpty()) {
      return;
    }
    MasterKeyFiles files = new MasterKeyFiles(pod);
    keys.forEach(files::add);
    Templates.merge(
        pod, templates.fill("master-keys", Map.of("folder", FOLDER, "sources", files.sources)));
    pod.withArray("/spec/containers/0/args").add("--master-keys").add(FOLDER);
  }

  private void add(MasterKeySpec key) {
    if (key.secret() != null) {
      // All items, so that a new version restarts nothing.
      sources.add(Map.of("secret", new SecretProjection(List.of(), key.secret(), true)));
    }
    if (key.vault() != null) {
      addSettings(key.name(), vaultSettings(key.name(), key.vault()));
    }
  }

  private String vaultSettings(String name, MasterKeySpec.Vault vault) {
    Map<String, @Nullable String> settings = new TreeMap<>();
    settings.put("address", vault.address());
    settings.put("key", vault.key());
    settings.put("mount", vault.mount());
    settings.put("namespace", vault.namespace());
    if (vault.caSecret() != null) {
      settings.put("ca-file", addItem(vault.caSecret(), CA_ITEM, name + ".ca"));
    }
    if (vault.tokenSecret() != null) {
      settings.put("token-file", addItem(vault.tokenSecret(), TOKEN_ITEM, name + ".token"));
    } else {
      settings.put("kubernetes-role", vault.role());
      settings.put("kubernetes-mount", vault.authMount());
      settings.put("kubernetes-token-file", addAccountToken(name, vault.audience()));
      pod.withObject("/spec").put("serviceAccountName", ACCOUNT);
    }
    return settings.entrySet().stream()
        .filter(setting -> setting.getValue() != null)
        .map(setting -> setting.getKey() + "=" + setting.getValue() + "\n")
        .collect(Collectors.joining());
  }

  private String addAccountToken(String name, @Nullable String audience) {
    String file = audience == null ? ACCOUNT_TOKEN : name + "." + ACCOUNT_TOKEN;
    String wanted = Objects.requireNonNullElse(audience, "vault");
    sources.add(
        Map.of(
            "serviceAccountToken",
            new ServiceAccountTokenProjection(wanted.isEmpty() ? null : wanted, null, file, null)));
    return file;
  }

  private String addItem(String secret, String item, String file) {
    sources.add(
        Map.of(
            "secret",
            new SecretProjection(List.of(new KeyToPath(item, null, file, null)), secret, true)));
    return file;
  }

  /** The settings hold nothing secret, so an annotation of the pod can be their source. */
  private void addSettings(String name, String settings) {
    String annotation = "vault.kurve.io/" + name;
    pod.withObject("/metadata/annotations").put(annotation, settings);
    ObjectFieldSelector field =
        new ObjectFieldSelector("v1", "metadata.annotations['" + annotation + "']");
    sources.add(
        Map.of(
            "downwardAPI",
            new DownwardAPIProjection(
                List.of(new DownwardAPIVolumeFile(field, null, name + ".vault", null, null)))));
  }
}
