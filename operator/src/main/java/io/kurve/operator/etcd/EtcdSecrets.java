package io.kurve.operator.etcd;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.operator.api.ClusterState;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Manifests;
import io.kurve.operator.kubernetes.MetastoreAccess;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.Pods;
import io.kurve.operator.reconcile.ClusterSecret;
import io.kurve.operator.reconcile.OperatorContext;
import io.kurve.operator.reconcile.Reconciliation;
import io.kurve.operator.reconcile.Secrets;
import io.kurve.operator.tls.ClockCheck;
import io.kurve.pki.CertificateAuthority;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the {@link EtcdCertificates} in three Secrets: the CA, which no pod mounts, the members'
 * and the clients'. An annotation of each pod says which certificates it started with.
 */
public final class EtcdSecrets {
  private static final Logger LOG = LoggerFactory.getLogger(EtcdSecrets.class);

  private static final String REVISION = "kurve.io/etcd-certificates";
  private static final String CA_KEY = "ca.key";

  /** The Secrets may outlive a cluster with fewer members, so the certificate names all three. */
  private static final int MAX_MEMBERS = 3;

  private final Reconciliation reconciliation;
  private final OperatorContext context;
  private final Map<String, Secret> stored = new HashMap<>();

  public EtcdSecrets(Reconciliation reconciliation) {
    this.reconciliation = reconciliation;
    this.context = reconciliation.context();
    for (String name : List.of(authorityName(), memberName(), clientName())) {
      Secrets.find(context, name).ifPresent(secret -> stored.put(name, secret));
    }
  }

  /** Deletes those of this cluster. */
  public void delete() {
    stored.values().stream().filter(this::isOwn).forEach(reconciliation.owned()::delete);
  }

  /** Empty unless a Secret of the user's has one of the names. */
  Optional<Finding> conflict() {
    return stored.values().stream()
        .filter(secret -> !isOwn(secret))
        .findFirst()
        .map(secret ->
            Finding.not(
                Reason.EtcdSecretUnusable,
                "the operator needs the name of Secret %s — give yours another name"
                    .formatted(Owned.name(secret))));
  }

  /**
   * Takes at most one step, and returns the certificates that are stored then.
   *
   * @throws KurveException REFUSED if a Secret would change by a wrong clock
   */
  EtcdCertificates reconcile(ClusterSecret clusterSecret) {
    Instant now = context.clock().instant();
    CertificateAuthority authority = authority(now);
    List<String> hosts =
        Manifests.pods(reconciliation.name(), PodRole.ETCD, MAX_MEMBERS).stream()
            .map(pod -> Manifests.host(pod, context.namespace()))
            .toList();
    EtcdCertificates.Issuer issuer = new EtcdCertificates.Issuer(authority, hosts, now);
    Optional<EtcdCertificates> shared =
        clusterSecret.sharedEtcdCertificate().map(EtcdCertificates::shared);
    EtcdCertificates current =
        new EtcdCertificates(
            EtcdCredentials.fromFiles(files(memberName()))
                .orElseGet(() -> shared.orElseGet(issuer::first).member()),
            EtcdCredentials.fromFiles(files(clientName()))
                .orElseGet(() -> shared.orElseGet(issuer::first).client()));
    // An earlier operator knows only the shared certificate.
    boolean keepsShared = shared.isPresent() && canGoBack();
    EtcdCertificates next = current.next(issuer, !keepsShared && areInUse(current));
    write(memberName(), next.member().toFiles(), now);
    write(clientName(), next.client().toFiles(), now);
    if (next.areSignedBy(authority)) {
      clusterSecret.removeSharedEtcdCertificate(context);
    }
    return next;
  }

  /** etcd rereads its own certificate for each connection, but its CAs only when it starts. */
  static void annotateMembers(ObjectNode statefulSet, EtcdCertificates certificates) {
    annotate(statefulSet, certificates.member().revision());
  }

  /** An MDS reads all files only when it starts. */
  static void annotateClients(ObjectNode statefulSet, EtcdCertificates certificates) {
    annotate(statefulSet, clientRevision(certificates));
  }

  /**
   * The members that refuse the others' certificate, after the Secrets were lost or the CA has
   * expired. A roll would wait for ever for the first one that it replaces.
   */
  List<Pod> cutOff(EtcdCertificates certificates) {
    return reconciliation.owned().of(Pod.class, PodRole.ETCD).stream()
        .filter(pod -> !pod.isMarkedForDeletion())
        .filter(pod ->
            revision(pod)
                .filter(started -> !certificates.member().isAcceptedBy(started))
                .isPresent())
        .toList();
  }

  private static void annotate(ObjectNode statefulSet, String revision) {
    statefulSet.withObject("/spec/template/metadata/annotations").put(REVISION, revision);
  }

  private static String clientRevision(EtcdCertificates certificates) {
    return Owned.digest(
        certificates.client().own().certificatePem() + certificates.client().trusted());
  }

  private static Optional<String> revision(Pod pod) {
    return Optional.ofNullable(pod.getMetadata().getAnnotations().get(REVISION));
  }

  private boolean areInUse(EtcdCertificates certificates) {
    List<Pod> members = reconciliation.owned().of(Pod.class, PodRole.ETCD);
    return members.size() == reconciliation.manifests().etcdPods().size()
        && members.stream().allMatch(Pods::isReady)
        && haveRevision(members, certificates.member().revision())
        && haveRevision(
            reconciliation.owned().of(Pod.class, PodRole.MDS), clientRevision(certificates));
  }

  private static boolean haveRevision(List<Pod> pods, String wanted) {
    return pods.stream().allMatch(pod -> revision(pod).equals(Optional.of(wanted)));
  }

  /** No earlier release can run a cluster that has the format with encryption. */
  private boolean canGoBack() {
    return Optional.ofNullable(reconciliation.cluster().getStatus())
            .map(ClusterState::formatVersion)
            .orElse(ClusterFormat.FIRST)
        < ClusterFormat.WITH_ENCRYPTION;
  }

  /** The old CA's key is not needed to replace it, so a lost or damaged Secret does no harm. */
  private CertificateAuthority authority(Instant now) {
    CertificateAuthority authority =
        storedAuthority()
            .filter(
                found -> found.facts().isValidAt(now) && now.isBefore(found.facts().renewalDue()))
            .orElseGet(() -> CertificateAuthority.create("etcd of " + reconciliation.name(), now));
    write(
        authorityName(),
        Map.of(MetastoreAccess.CA, authority.certificatePem(), CA_KEY, authority.keyPem()),
        now);
    return authority;
  }

  private Optional<CertificateAuthority> storedAuthority() {
    Map<String, String> files = files(authorityName());
    if (files.isEmpty()) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          CertificateAuthority.parse(
              files.getOrDefault(MetastoreAccess.CA, ""), files.getOrDefault(CA_KEY, "")));
    } catch (KurveException e) {
      LOG.warn("the CA in Secret {} is unusable and will be replaced", authorityName(), e);
      return Optional.empty();
    }
  }

  private Map<String, String> files(String name) {
    return Optional.ofNullable(stored.get(name)).map(Secrets::texts).orElse(Map.of());
  }

  /** Fails if the Secret has changed since it was read. */
  private void write(String name, Map<String, String> files, Instant now) {
    if (files.equals(files(name))) {
      return;
    }
    ClockCheck.requireAgreement(context.client(), now);
    Secret before = stored.get(name);
    Secret secret = new Secret();
    secret.setStringData(files);
    if (before == null) {
      secret.setMetadata(new ObjectMeta());
      secret.getMetadata().setName(name);
      secret.getMetadata().setNamespace(context.namespace());
      secret.getMetadata().setLabels(Map.of(Owned.CLUSTER, reconciliation.name()));
      context.client().resource(secret).create();
    } else {
      secret.setMetadata(before.getMetadata());
      context.client().resource(secret).update();
    }
  }

  private boolean isOwn(Secret secret) {
    return Owned.label(secret, Owned.CLUSTER).equals(reconciliation.name());
  }

  private String authorityName() {
    return reconciliation.name() + "-etcd-authority";
  }

  private String memberName() {
    return MetastoreAccess.memberSecret(reconciliation.name());
  }

  private String clientName() {
    return MetastoreAccess.clientSecret(reconciliation.name());
  }
}
