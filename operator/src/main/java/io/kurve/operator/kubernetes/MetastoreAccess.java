package io.kurve.operator.kubernetes;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.KeyToPath;
import io.fabric8.kubernetes.api.model.SecretProjection;
import io.kurve.operator.api.ExternalEtcd;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * How an MDS reaches etcd.
 *
 * @param arguments of {@code kurve mds}
 * @param podPatch mounts the files that the arguments name
 */
public record MetastoreAccess(List<String> arguments, ObjectNode podPatch) {

  public static final String CA = "ca.crt";
  public static final String CLIENT_CERTIFICATE = "tls.crt";
  public static final String CLIENT_KEY = "tls.key";

  private static final String FOLDER = "/etc/kurve-etcd";

  /** A Secret, the keys that it must have, and the arguments that use it. */
  public record Credential(String secret, List<String> keys, List<String> arguments) {

    private Map<String, SecretProjection> source() {
      List<KeyToPath> items =
          keys.stream().map(key -> new KeyToPath(key, null, key, null)).toList();
      return Map.of("secret", new SecretProjection(items, secret, null));
    }
  }

  /** The Secret of the members of a cluster's own etcd. */
  public static String memberSecret(String cluster) {
    return cluster + "-etcd-member-certificate";
  }

  /** The Secret of the clients of a cluster's own etcd. */
  public static String clientSecret(String cluster) {
    return cluster + "-etcd-client-certificate";
  }

  static MetastoreAccess own(Templates templates, String members, String secret) {
    return of(templates, List.of("--metastore", "etcd:" + members), tls(secret, secret).toList());
  }

  static MetastoreAccess external(Templates templates, ExternalEtcd etcd) {
    return of(
        templates,
        List.of(
            "--metastore",
            "etcd:" + String.join(",", etcd.endpoints()),
            "--etcd-prefix",
            etcd.keyPrefix()),
        credentials(etcd));
  }

  private static MetastoreAccess of(
      Templates templates, List<String> address, List<Credential> credentials) {
    List<String> arguments = new ArrayList<>(address);
    credentials.forEach(credential -> arguments.addAll(credential.arguments()));
    return new MetastoreAccess(
        arguments,
        templates.fill(
            "etcd-access",
            Map.of(
                "folder",
                FOLDER,
                "sources",
                credentials.stream().map(Credential::source).toList())));
  }

  public static List<Credential> credentials(ExternalEtcd etcd) {
    Optional<Credential> login =
        credential(
            etcd.loginSecret(), List.of("username", "password"), "--etcd-login", "/tmp/etcd.login");
    return Stream.concat(tls(etcd.caSecret(), etcd.clientCertSecret()), login.stream()).toList();
  }

  private static Stream<Credential> tls(@Nullable String caSecret, @Nullable String ownSecret) {
    return Stream.of(
            credential(caSecret, List.of(CA), "--etcd-ca", FOLDER + "/" + CA),
            credential(
                ownSecret,
                List.of(CLIENT_CERTIFICATE, CLIENT_KEY),
                "--etcd-cert",
                FOLDER + "/" + CLIENT_CERTIFICATE,
                "--etcd-key",
                FOLDER + "/" + CLIENT_KEY))
        .flatMap(Optional::stream);
  }

  private static Optional<Credential> credential(
      @Nullable String secret, List<String> keys, String... arguments) {
    return Optional.ofNullable(secret).map(name -> new Credential(name, keys, List.of(arguments)));
  }

  void addTo(ObjectNode pod) {
    Templates.merge(pod, podPatch);
    arguments.forEach(pod.withArray("/spec/containers/0/args")::add);
  }
}
