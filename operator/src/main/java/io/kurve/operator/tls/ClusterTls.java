package io.kurve.operator.tls;

import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.TlsFiles;
import io.kurve.operator.api.ClusterState;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.Reason;
import io.kurve.operator.api.TlsSpec;
import io.kurve.operator.api.TlsStep;
import io.kurve.operator.api.TlsSummary;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.reconcile.OperatorContext;
import io.kurve.operator.reconcile.Reconciliation;
import io.kurve.operator.reconcile.Secrets;
import io.kurve.operator.tls.TlsPlan.Delivery;
import io.kurve.operator.tls.TlsPlanner.Life;
import io.kurve.operator.tls.TlsRecord.OwnAuthority;
import io.kurve.pki.CertificateAuthority;
import io.kurve.pki.CertificateFacts;
import io.kurve.protocol.tls.TlsMaterial;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One cluster's TLS during one reconciliation. {@link #prepare} runs first and needs no server: it
 * records what the spec wants, and writes the roles' Secrets. {@link #advance} runs last, and
 * records the next step, which the next reconciliation publishes.
 */
public final class ClusterTls {

  private final OperatorContext context;
  private final KurveCluster cluster;
  private final ClusterId id;
  private final TlsSpec spec;
  private final TlsSecrets secrets;
  private Optional<TlsRecord> record;

  public ClusterTls(OperatorContext context, KurveCluster cluster, ClusterId id) {
    this.context = context;
    this.cluster = cluster;
    this.id = id;
    this.spec = Objects.requireNonNullElse(cluster.getSpec().tls(), TlsSpec.UNSET);
    this.secrets = new TlsSecrets(context, Owned.name(cluster), id);
    this.record = TlsRecord.parse(secrets.read(secrets.recordName()));
    if (record.isEmpty()) {
      record =
          TlsRecord.recover(
              secrets.read(secrets.name(CertificateRole.MDS)),
              Optional.ofNullable(cluster.getStatus())
                  .map(ClusterState::tls)
                  .map(TlsSummary::step));
    }
  }

  public TlsStep step() {
    return record.map(known -> known.plan().step()).orElse(TlsStep.Disabled);
  }

  /** The credentials of a role that mounts no Secret. Empty while it dials with the cluster key. */
  public Optional<TlsMaterial> material(CertificateRole role) {
    if (!step().isAtLeast(TlsStep.Dialing)) {
      return Optional.empty();
    }
    Map<String, String> files = secrets.read(secrets.name(role));
    return RoleFiles.facts(files)
        .flatMap(_ -> TlsPlan.modeOf(step()))
        .map(mode ->
            new TlsMaterial(
                files.getOrDefault(TlsFiles.AUTHORITIES, ""),
                files.getOrDefault(TlsFiles.CERTIFICATE, ""),
                files.getOrDefault(TlsFiles.KEY, ""),
                mode));
  }

  /** Whether the operator needs {@link #prepare} before it can reach any server. */
  public boolean hasExpired() {
    return material(CertificateRole.ADMIN)
        .filter(own -> !CertificateFacts.of(own.certificate()).isValidAt(context.clock().instant()))
        .isPresent();
  }

  /**
   * @param neverServed whether no MDS of the cluster has ever answered
   * @return why nothing can be issued; the running pods then keep what they have
   */
  public Optional<Finding> prepare(Owned owned, boolean neverServed) {
    Life life = life(owned, neverServed);
    String image = cluster.getSpec().image();
    TlsPlan plan =
        TlsPlanner.aim(
            record.map(TlsRecord::plan),
            Optional.ofNullable(spec.mode()),
            life,
            image == null || image.equals(context.image()));
    try {
      if (plan.step() == TlsStep.Disabled) {
        record.ifPresent(known -> save(known.with(plan)));
      } else {
        publish(plan, life);
      }
      return Optional.empty();
    } catch (KurveException e) {
      return Optional.of(
          Finding.not(Reason.Refused, "no certificate can be issued: " + e.oneLine()));
    }
  }

  /** Call this only after {@link #prepare} has succeeded and the workloads are applied. */
  public Finding advance(Reconciliation reconciliation) {
    if (record.isEmpty()) {
      return TlsPlanner.complete(TlsSpec.Mode.Disabled);
    }
    TlsRecord known = record.get();
    Observer observer = new Observer(reconciliation);
    if (step() == TlsStep.Disabled) {
      return removeSecrets(observer.outdatedPods(TlsStep.Disabled));
    }
    if (known.plan().isComplete()) {
      return TlsPlanner.complete(known.plan().target());
    }
    TlsPlanner.Decision decision =
        TlsPlanner.next(
            known.plan(),
            observer.observe(known.plan(), expiries()),
            Boolean.TRUE.equals(spec.disconnectPlainClients()));
    save(known.with(decision.plan()));
    return decision.finding();
  }

  /** Null while TLS is disabled, because an older operator can't read the field. */
  public @Nullable TlsSummary summary() {
    if (step() == TlsStep.Disabled) {
      return null;
    }
    return new TlsSummary(
        step(),
        expiries().values().stream()
            .min(Comparator.naturalOrder())
            .map(Instant::toString)
            .orElse(null),
        record
            .map(known -> known.plan().trusted())
            .filter(trusted -> !trusted.isEmpty())
            .map(trusted -> CertificateFacts.of(trusted.getLast()).expiry().toString())
            .orElse(null));
  }

  /** Deletes the CA and all certificates. */
  public void delete() {
    secrets.deleteAll();
    record = Optional.empty();
  }

  private static Life life(Owned owned, boolean neverServed) {
    boolean hasServers =
        Stream.of(PodRole.MDS, PodRole.CHUNKSERVER)
            .anyMatch(role -> !owned.of(StatefulSet.class, role).isEmpty());
    if (neverServed) {
      return hasServers ? Life.STARTING : Life.NEW;
    }
    return hasServers ? Life.SERVING : Life.RETAINED;
  }

  private void publish(TlsPlan aimed, Life life) {
    Instant now = context.clock().instant();
    String caSecret = spec.caSecret();
    Optional<OwnAuthority> own =
        caSecret == null ? Optional.of(ownAuthority(now)) : Optional.empty();
    CertificateAuthority signer =
        caSecret == null ? own.orElseThrow().authority() : authorityIn(caSecret);
    if (!signer.facts().isValidAt(now)) {
      throw new KurveException(
          ErrorCode.REFUSED,
          "the %s is valid only from %s to %s"
              .formatted(signer, signer.facts().validFrom(), signer.facts().expiry()),
          "renew the CA, or correct the clock of the operator's node");
    }
    TlsPlan plan = TlsPlanner.trust(aimed, signer.certificatePem(), life);
    Map<String, Map<String, String>> changed = new TreeMap<>();
    for (CertificateRole role : CertificateRole.values()) {
      String name = secrets.name(role);
      Map<String, String> files = RoleFiles.of(plan, signer, id, role, secrets.read(name), now);
      if (!files.equals(secrets.read(name))) {
        changed.put(name, files);
      }
    }
    // A new CA changes the roles' files too.
    if (!changed.isEmpty()) {
      ClockCheck.requireAgreement(context.client(), now);
    }
    save(new TlsRecord(plan, own));
    changed.forEach(secrets::write);
    if (plan.delivery() instanceof Delivery.Recorded) {
      Instant published = context.clock().instant().truncatedTo(ChronoUnit.SECONDS);
      save(new TlsRecord(plan.withDelivery(new Delivery.Published(published)), own));
    }
  }

  private OwnAuthority ownAuthority(Instant now) {
    int generation = Objects.requireNonNullElse(spec.caGeneration(), 0);
    return record
        .flatMap(TlsRecord::own)
        .filter(own -> own.isCurrent(generation, now))
        .orElseGet(() ->
            new OwnAuthority(
                CertificateAuthority.create("Kurve cluster " + Owned.name(cluster), now),
                generation));
  }

  private CertificateAuthority authorityIn(String secret) {
    Map<String, String> files = Secrets.find(context, secret).map(Secrets::texts).orElse(Map.of());
    String certificate = files.get(TlsFiles.CERTIFICATE);
    String key = files.get(TlsFiles.KEY);
    if (certificate == null || key == null) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          "spec.tls.caSecret names Secret %s, which is missing or lacks tls.crt or tls.key"
              .formatted(secret),
          "create it in the namespace " + context.namespace());
    }
    return CertificateAuthority.parse(certificate, key);
  }

  /** A pod whose Secret is gone could not start again. */
  private Finding removeSecrets(List<String> podsWithCertificates) {
    if (!podsWithCertificates.isEmpty()) {
      return Finding.not(
          Reason.Rolling,
          "TLS is disabled, and %s still has a certificate"
              .formatted(podsWithCertificates.getFirst()));
    }
    delete();
    return TlsPlanner.complete(TlsSpec.Mode.Disabled);
  }

  private Map<CertificateRole, Instant> expiries() {
    Map<CertificateRole, Instant> expiries = new EnumMap<>(CertificateRole.class);
    for (CertificateRole role : CertificateRole.values()) {
      RoleFiles.facts(secrets.read(secrets.name(role)))
          .ifPresent(facts -> expiries.put(role, facts.expiry()));
    }
    return expiries;
  }

  private void save(TlsRecord next) {
    secrets.write(secrets.recordName(), next.toFiles());
    record = Optional.of(next);
  }
}
