package io.kurve.operator.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.id.ClusterId;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.TlsFiles;
import io.kurve.core.security.TlsMode;
import io.kurve.core.security.TlsState;
import io.kurve.core.security.TlsStatus;
import io.kurve.operator.api.TlsSpec.Mode;
import io.kurve.operator.api.TlsStep;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.tls.TlsPlan.Delivery;
import io.kurve.operator.tls.TlsPlanner.Life;
import io.kurve.pki.CertificateAuthority;
import io.kurve.pki.CertificateFacts;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;

/**
 * A serving cluster whose processes take up Secrets and pod templates late, with an operator that
 * remembers only its record and dies between writes. After every event, each process must be able
 * to call each server.
 */
final class TlsModel {
  static final ClusterId ID = ClusterId.parse("00000000-0000-4000-8000-000000000001");
  static final Instant START = Instant.parse("2030-01-01T00:00:00Z");

  private static final int MAX_TICKS = 2000;
  private static final Duration TICK = Duration.ofSeconds(30);
  private static final Duration KUBELET_REFRESH = Duration.ofSeconds(90);

  Instant now = START;
  Mode wanted = Mode.Disabled;
  CertificateAuthority signer = CertificateAuthority.create("first", START);

  private final Random random;
  private final Map<CertificateRole, Map<String, String>> secrets =
      new EnumMap<>(CertificateRole.class);
  private final List<Process> processes =
      List.of(
          new Process(CertificateRole.CHUNKSERVER, true),
          new Process(CertificateRole.CHUNKSERVER, true),
          new Process(CertificateRole.NODE, true),
          new Process(CertificateRole.CLIENT, false));
  private Map<String, String> record = new TlsRecord(TlsPlan.DISABLED, Optional.empty()).toFiles();

  private final class Process {
    final CertificateRole role;

    /** One that reports can lag for any time; another lags only as long as a kubelet does. */
    final boolean reports;

    boolean hasKey = true;
    Optional<TlsState> tls = Optional.empty();
    Instant refreshed = START;

    Process(CertificateRole role, boolean reports) {
      this.role = role;
      this.reports = reports;
    }

    boolean isServer() {
      return role == CertificateRole.CHUNKSERVER;
    }

    boolean needsKey(TlsStep step) {
      return isServer() || !step.isAtLeast(TlsStep.Optional);
    }

    boolean isOutdated(TlsStep step) {
      return hasKey != needsKey(step) || tls.isEmpty() != (step == TlsStep.Disabled);
    }

    void refresh() {
      refreshed = now;
      tls = tls.map(_ -> state(secrets.getOrDefault(role, Map.of())));
    }

    void replace(TlsStep step) {
      hasKey = needsKey(step);
      refreshed = now;
      tls =
          step == TlsStep.Disabled
              ? Optional.empty()
              : Optional.of(state(secrets.getOrDefault(role, Map.of())));
    }

    boolean canCall(Process server) {
      if (tls.filter(own -> own.mode() != TlsMode.ACCEPT).isPresent()) {
        return server.tls.isPresent()
            && server.tls.get().authorities().contains(tls.get().issuer())
            && tls.get().authorities().contains(server.tls.get().issuer());
      }
      TlsMode refusing = isServer() ? TlsMode.OPTIONAL : TlsMode.REQUIRED;
      return hasKey && server.tls.filter(own -> own.mode().compareTo(refusing) >= 0).isEmpty();
    }
  }

  TlsModel(long seed) {
    this.random = new Random(seed);
  }

  static TlsState state(Map<String, String> files) {
    List<CertificateFacts> trusted =
        CertificateFacts.ofBundle(files.getOrDefault(TlsFiles.AUTHORITIES, ""));
    CertificateFacts own = RoleFiles.facts(files).orElseThrow();
    return new TlsState(
        TlsMode.parse(files.getOrDefault(TlsFiles.MODE, "")).orElseThrow(),
        trusted.stream().map(CertificateFacts::fingerprint).toList(),
        trusted.stream()
            .filter(authority -> authority.subject().equals(own.issuer()))
            .findFirst()
            .orElseThrow()
            .fingerprint(),
        own.expiry());
  }

  TlsPlan plan() {
    return TlsRecord.parse(record).orElseThrow().plan();
  }

  /** Of the processes that have TLS. */
  List<TlsState> states() {
    return processes.stream().flatMap(process -> process.tls.stream()).toList();
  }

  void loseRecord() {
    record =
        TlsRecord.recover(secrets.getOrDefault(CertificateRole.NODE, Map.of()), Optional.empty())
            .orElseThrow()
            .toFiles();
  }

  void settle() {
    for (int i = 0; i < MAX_TICKS; i++) {
      tick();
      TlsStep step = plan().step();
      if ((plan().isComplete() || step == TlsStep.Disabled)
          && step == wanted.step()
          && processes.stream().noneMatch(process -> process.isOutdated(step))) {
        return;
      }
    }
    throw new AssertionError("the cluster does not settle: " + plan());
  }

  void tick() {
    now = now.plus(TICK);
    Optional<TlsStep> applied = reconcile();
    for (Process process : processes) {
      boolean due = !process.reports && !now.isBefore(process.refreshed.plus(KUBELET_REFRESH));
      if (due || random.nextInt(8) == 0) {
        process.refresh();
        verify();
      }
      if (applied.filter(process::isOutdated).isPresent() && random.nextInt(12) == 0) {
        process.replace(applied.get());
        verify();
      }
    }
  }

  private void verify() {
    for (Process caller : processes) {
      for (Process server : processes.stream().filter(Process::isServer).toList()) {
        assertThat(caller.canCall(server))
            .as("%s with %s calls a server with %s", caller.role, caller.tls, server.tls)
            .isTrue();
      }
    }
  }

  /** Returns the step of the pod templates, unless the operator has died before applying them. */
  private Optional<TlsStep> reconcile() {
    TlsPlan plan = TlsPlanner.aim(Optional.of(plan()), Optional.of(wanted), Life.SERVING, true);
    if (plan.step() == TlsStep.Disabled) {
      save(plan);
      return Optional.of(plan.step());
    }
    plan = TlsPlanner.trust(plan, signer.certificatePem(), Life.SERVING);
    save(plan);
    Map<CertificateRole, Instant> expiries = new EnumMap<>(CertificateRole.class);
    for (CertificateRole role : processes.stream().map(one -> one.role).distinct().toList()) {
      if (random.nextInt(5) == 0) {
        return Optional.empty();
      }
      Map<String, String> files =
          RoleFiles.of(plan, signer, ID, role, secrets.getOrDefault(role, Map.of()), now);
      secrets.put(role, files);
      expiries.put(role, state(files).expiry());
    }
    if (plan.delivery() instanceof Delivery.Recorded) {
      plan = plan.withDelivery(new Delivery.Published(now));
    }
    save(plan.isComplete() ? plan : TlsPlanner.next(plan, observe(plan, expiries), false).plan());
    return Optional.of(plan.step());
  }

  private Observation observe(TlsPlan plan, Map<CertificateRole, Instant> expiries) {
    List<TlsStatus.Server> servers =
        processes.stream()
            .filter(one -> one.reports)
            .map(one ->
                new TlsStatus.Server(one.isServer() ? "chunkserver" : "volume-host", "a", one.tls))
            .toList();
    return new Observation(
        now,
        Duration.ofMinutes(2),
        new Answer<>(Optional.of(new TlsStatus(servers, List.of())), Optional.empty()),
        expiries,
        processes.stream()
            .filter(one -> one.isOutdated(plan.step()))
            .map(one -> one.role.word())
            .toList(),
        List.of(),
        new Answer<>(Optional.of(false), Optional.empty()));
  }

  private void save(TlsPlan plan) {
    record = new TlsRecord(plan, Optional.empty()).toFiles();
  }
}
