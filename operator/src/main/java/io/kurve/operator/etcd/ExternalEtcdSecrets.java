package io.kurve.operator.etcd;

import io.kurve.operator.api.ExternalEtcd;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.MetastoreAccess;
import io.kurve.operator.kubernetes.MetastoreAccess.Credential;
import io.kurve.operator.reconcile.OperatorContext;
import io.kurve.operator.reconcile.Secrets;
import java.util.Map;
import java.util.Optional;

/** Checks the user's Secrets, because a pod that can't mount one does not say so in its status. */
final class ExternalEtcdSecrets {

  private ExternalEtcdSecrets() {}

  /** Holds when an MDS can start with them. */
  static Finding check(OperatorContext context, ExternalEtcd etcd) {
    return MetastoreAccess.credentials(etcd).stream()
        .flatMap(credential ->
            fault(context, credential)
                .map(fault ->
                    "Secret %s/%s of spec.etcd.external %s"
                        .formatted(context.namespace(), credential.secret(), fault))
                .stream())
        .findFirst()
        .map(message -> Finding.not(Reason.EtcdSecretUnusable, message))
        .orElse(Finding.good("the MDS uses the external etcd"));
  }

  private static Optional<String> fault(OperatorContext context, Credential credential) {
    Optional<Map<String, String>> secret =
        Secrets.find(context, credential.secret()).map(Secrets::texts);
    String remedy = " — create it with " + String.join(" and ", credential.keys());
    if (secret.isEmpty()) {
      return Optional.of("does not exist" + remedy);
    }
    for (String key : credential.keys()) {
      String text = secret.get().getOrDefault(key, "");
      if (text.isBlank()) {
        return Optional.of("has no " + key + remedy);
      }
      if (key.equals(MetastoreAccess.CLIENT_KEY) && !text.contains("BEGIN PRIVATE KEY")) {
        return Optional.of(
            "has a "
                + key
                + " that is not unencrypted PKCS 8 — convert it with `openssl pkcs8 -topk8 -nocrypt`");
      }
    }
    return Optional.empty();
  }
}
