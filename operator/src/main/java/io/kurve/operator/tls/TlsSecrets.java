package io.kurve.operator.tls;

import io.fabric8.kubernetes.api.model.Secret;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.security.CertificateRole;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.TlsMounts;
import io.kurve.operator.reconcile.OperatorContext;
import io.kurve.operator.reconcile.Secrets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** A cluster's TLS Secrets, each read once in a reconciliation. */
final class TlsSecrets {
  private static final String CLUSTER_ID = "kurve.io/cluster-id";

  private final OperatorContext context;
  private final String cluster;
  private final ClusterId id;
  private final Map<String, Optional<Secret>> known = new HashMap<>();

  TlsSecrets(OperatorContext context, String cluster, ClusterId id) {
    this.context = context;
    this.cluster = cluster;
    this.id = id;
  }

  String recordName() {
    return cluster + "-tls-state";
  }

  String name(CertificateRole role) {
    return TlsMounts.secretName(cluster, role);
  }

  /** Empty if the Secret is missing, or is left from an earlier cluster of this name. */
  Map<String, String> read(String name) {
    return find(name)
        .filter(
            secret -> id.toString().equals(secret.getMetadata().getAnnotations().get(CLUSTER_ID)))
        .map(Secrets::texts)
        .orElse(Map.of());
  }

  /**
   * Fails if the Secret has changed since it was read.
   *
   * @throws KurveException ALREADY_EXISTS if the name is taken by a Secret of somebody else
   */
  void write(String name, Map<String, String> files) {
    if (read(name).equals(files)) {
      return;
    }
    Optional<Secret> before = find(name);
    if (before.isPresent() && !isOwn(before.get())) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS,
          "the operator needs the name of Secret " + name + ", which it has not created",
          "give that Secret another name");
    }
    Secret secret = before.orElseGet(() -> Secrets.empty(context, name));
    secret.getMetadata().getLabels().put(Owned.CLUSTER, cluster);
    secret.getMetadata().getAnnotations().put(CLUSTER_ID, id.toString());
    secret.setData(Map.of());
    secret.setStringData(files);
    known.remove(name);
    known.put(
        name,
        Optional.of(
            before.isPresent()
                ? context.client().resource(secret).update()
                : context.client().resource(secret).create()));
  }

  /** The record goes last, because roles' Secrets without a record mean that the record is lost. */
  void deleteAll() {
    for (CertificateRole role : CertificateRole.values()) {
      delete(name(role));
    }
    delete(recordName());
  }

  private void delete(String name) {
    find(name).filter(this::isOwn).ifPresent(secret -> context.client().resource(secret).delete());
    known.remove(name);
  }

  private boolean isOwn(Secret secret) {
    return Owned.label(secret, Owned.CLUSTER).equals(cluster);
  }

  private Optional<Secret> find(String name) {
    return known.computeIfAbsent(name, _ -> Secrets.find(context, name));
  }
}
