package io.kurve.operator.tls;

import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.TlsMode;
import io.kurve.core.security.TlsState;
import io.kurve.core.security.TlsStatus;
import io.kurve.operator.api.Reason;
import io.kurve.operator.api.TlsSpec.Mode;
import io.kurve.operator.api.TlsStep;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.NameLists;
import io.kurve.operator.tls.TlsPlan.Delivery;
import io.kurve.operator.tls.TlsPlan.Rotation;
import io.kurve.pki.CertificateFacts;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides each step of switching TLS (S4) and of replacing the CA (S5). It is pure.
 *
 * <pre>
 *   Disabled ⇄ Accepting ⇄ Dialing ⇄ Optional ⇄ Required
 *           roll        file      file, roll   file
 *
 *   NONE ─new CA─> TRUSTING ─> REISSUING ─> DROPPING ─> NONE
 * </pre>
 *
 * Processes take up a change at different moments, and only adjacent steps work together. So a step
 * waits until the one before it is confirmed: every process that reports to the MDS has it, and the
 * kubelets have had time to deliver it to the others.
 */
final class TlsPlanner {

  /** How far a cluster is in its life. */
  enum Life {
    /** It has no server yet, and never had one. */
    NEW,
    /** It has servers, but no MDS has ever answered. */
    STARTING,
    /** It has data but no servers, because it was deleted and applied again. */
    RETAINED,
    SERVING;

    boolean hasNoData() {
      return this == NEW || this == STARTING;
    }
  }

  /** The plan to record, and the condition to show. */
  record Decision(TlsPlan plan, Finding finding) {}

  private TlsPlanner() {}

  /** Takes in the wanted mode. Where no I/O can suffer, the cluster starts at its last step. */
  static TlsPlan aim(
      Optional<TlsPlan> recorded, Optional<Mode> wanted, Life life, boolean imageSupportsTls) {
    Mode target =
        wanted
            .or(() -> recorded.map(TlsPlan::target))
            .orElse(life == Life.NEW && imageSupportsTls ? Mode.Optional : Mode.Disabled);
    TlsPlan plan = recorded.orElse(TlsPlan.DISABLED).withTarget(target);
    if (life.hasNoData() || (life == Life.RETAINED && recorded.isEmpty())) {
      return plan.withStep(target.step()).withDelivery(new Delivery.Confirmed());
    }
    return plan.step() == TlsStep.Disabled && target != Mode.Disabled
        ? plan.withStep(TlsStep.Accepting)
        : plan;
  }

  /** Takes in the signer. Another one than before starts a rotation, also during a rotation. */
  static TlsPlan trust(TlsPlan plan, String signer, Life life) {
    if (plan.trusted().isEmpty() || life.hasNoData()) {
      return plan.withRotation(Rotation.NONE, List.of(signer)).withDelivery(plan.delivery());
    }
    if (plan.trusted().getLast().equals(signer)) {
      return plan;
    }
    Stream<String> others = plan.trusted().stream().filter(other -> !other.equals(signer));
    return plan.withRotation(Rotation.TRUSTING, Stream.concat(others, Stream.of(signer)).toList());
  }

  /** Takes at most one step. The plan must be published. */
  static Decision next(TlsPlan plan, Observation seen, boolean disconnectPlainClients) {
    if (plan.step() == TlsStep.Accepting && plan.target() == Mode.Disabled) {
      return disable(plan, seen);
    }
    // The MDS hands out no key below Required, so an encrypted volume that was created during the
    // change to Optional takes that change back.
    if (isLowering(plan) && seen.hasEncryptedVolumes().value().orElse(false)) {
      return new Decision(
          plan.step() == TlsStep.Required ? plan : plan.withStep(TlsStep.Required),
          Finding.not(
              Reason.Refused,
              "TLS stays required, because encrypted volumes exist — set spec.tls.mode to Required, or delete and purge those volumes"));
    }
    if (plan.step() == TlsStep.Optional && plan.target() == Mode.Required) {
      Optional<String> clients = disconnectPlainClients ? Optional.empty() : plainClients(seen);
      if (clients.isEmpty()) {
        return proceed(plan.withStep(TlsStep.Required));
      }
      if (plan.rotation() == Rotation.NONE) {
        return waiting(plan, clients.get());
      }
    }
    Optional<String> unconfirmed = unconfirmed(plan, seen);
    if (unconfirmed.isPresent()) {
      return waiting(plan, unconfirmed.get());
    }
    return switch (plan.rotation()) {
      case TRUSTING -> proceed(plan.withRotation(Rotation.REISSUING, plan.trusted()));
      case REISSUING ->
          proceed(plan.withRotation(Rotation.DROPPING, List.of(plan.trusted().getLast())));
      case DROPPING ->
          proceed(
              plan.withRotation(Rotation.NONE, plan.trusted())
                  .withDelivery(new Delivery.Confirmed()));
      case NONE -> nextMode(plan, seen);
    };
  }

  /** Whether the planner needs to know about encrypted volumes. */
  static boolean isLowering(TlsPlan plan) {
    return plan.target() != Mode.Required
        && plan.rotation() == Rotation.NONE
        && (plan.step() == TlsStep.Required
            || (plan.step() == TlsStep.Optional
                && !(plan.delivery() instanceof Delivery.Confirmed)));
  }

  /** The condition of a plan that is complete. */
  static Finding complete(Mode mode) {
    return Finding.good(
        switch (mode) {
          case Disabled ->
              "TLS is disabled, so data crosses the network unencrypted — to change that, set spec.tls.mode to Required";
          case Optional ->
              "Kurve uses TLS, but the cluster key still gives full access without it — to change that, set spec.tls.mode to Required";
          case Required -> "all connections use TLS";
        });
  }

  private static Decision nextMode(TlsPlan delivered, Observation seen) {
    TlsPlan plan = delivered.withDelivery(new Delivery.Confirmed());
    if (plan.isComplete()) {
      return proceed(plan);
    }
    boolean raising = plan.target().step().isAtLeast(plan.step());
    return switch (plan.step()) {
      case Disabled -> proceed(plan.withStep(TlsStep.Accepting));
      case Accepting ->
          stepUnless(
              plan,
              TlsStep.Dialing,
              outdatedPods(seen)
                  .or(() ->
                      names(seen.outdatedDrivers())
                          .map(pods ->
                              "the CSI driver is too old in " + pods + " — upgrade the chart")));
      case Dialing ->
          raising
              ? proceed(plan.withStep(TlsStep.Optional))
              : stepUnless(plan, TlsStep.Accepting, outdatedPods(seen));
      // The step up to Required needs no confirmation, and was decided before.
      case Optional -> proceed(plan.withStep(TlsStep.Dialing));
      case Required ->
          stepUnless(
              plan,
              TlsStep.Optional,
              seen.hasEncryptedVolumes()
                  .failure()
                  .map(
                      _ -> "the volumes can't be listed: " + seen.hasEncryptedVolumes().trouble()));
    };
  }

  /** Needs no answer from the MDS, which may have an image that can't start with certificates. */
  private static Decision disable(TlsPlan plan, Observation seen) {
    Predicate<TlsStatus.Server> dialsTls =
        server -> server.state().filter(state -> state.mode() != TlsMode.ACCEPT).isPresent();
    Optional<String> wait =
        undelivered(plan, seen)
            .or(() -> servers(seen, dialsTls).map(all -> "TLS is still dialed by " + all));
    return stepUnless(plan, TlsStep.Disabled, wait);
  }

  private static Optional<String> unconfirmed(TlsPlan plan, Observation seen) {
    if (plan.delivery() instanceof Delivery.Confirmed) {
      return Optional.empty();
    }
    Set<String> trusted =
        plan.trusted().stream()
            .map(pem -> CertificateFacts.of(pem).fingerprint())
            .collect(Collectors.toSet());
    return undelivered(plan, seen)
        .or(() -> unanswered(seen))
        .or(() ->
            servers(seen, server -> !isCurrent(server, plan, trusted, seen))
                .map(all -> "the last change has not reached " + all));
  }

  /**
   * The expiry tells certificates apart. The issuer would not: a renewed CA can have the name and
   * the key of the old one.
   */
  private static boolean isCurrent(
      TlsStatus.Server server, TlsPlan plan, Set<String> trusted, Observation seen) {
    if (server.state().isEmpty()) {
      return false;
    }
    TlsState state = server.state().get();
    CertificateRole role = CertificateRole.parse(server.role()).orElse(CertificateRole.NODE);
    return TlsPlan.modeOf(plan.step()).equals(Optional.of(state.mode()))
        && Set.copyOf(state.authorities()).equals(trusted)
        && state.expiry().equals(seen.expiries().get(role));
  }

  private static Optional<String> undelivered(TlsPlan plan, Observation seen) {
    return switch (plan.delivery()) {
      case Delivery.Confirmed _ -> Optional.empty();
      case Delivery.Recorded _ -> Optional.of("the Secrets are being written");
      case Delivery.Published published ->
          Optional.of(published.at().plus(seen.kubeletDelay()))
              .filter(seen.now()::isBefore)
              .map(end -> "the kubelets have until " + end + " to deliver the last change");
    };
  }

  private static Optional<String> unanswered(Observation seen) {
    return seen.status()
        .failure()
        .map(_ ->
            seen.status().isUnsupported()
                ? "the MDS has an image without TLS — use a newer image"
                : "the MDS does not answer: " + seen.status().trouble());
  }

  private static Optional<String> plainClients(Observation seen) {
    return unanswered(seen)
        .or(() ->
            seen.status()
                .value()
                .flatMap(status -> names(status.plainClients()))
                .map(all ->
                    "clients without TLS are attached: %s — give them certificates or stop them, or set spec.tls.disconnectPlainClients"
                        .formatted(all)));
  }

  private static Optional<String> outdatedPods(Observation seen) {
    return names(seen.outdatedPods()).map(all -> "these must be replaced or end first: " + all);
  }

  private static Optional<String> servers(Observation seen, Predicate<TlsStatus.Server> which) {
    return names(
        seen.status().value().stream()
            .flatMap(status -> status.servers().stream())
            .filter(which)
            .map(server -> server.role() + " " + server.name())
            .toList());
  }

  private static Optional<String> names(List<String> all) {
    return all.isEmpty() ? Optional.empty() : Optional.of(NameLists.of(all));
  }

  private static Decision stepUnless(TlsPlan plan, TlsStep next, Optional<String> wait) {
    return wait.map(why -> waiting(plan, why)).orElseGet(() -> proceed(plan.withStep(next)));
  }

  private static Decision proceed(TlsPlan plan) {
    return new Decision(
        plan,
        plan.isComplete() ? complete(plan.target()) : Finding.not(Reason.Rolling, describe(plan)));
  }

  private static Decision waiting(TlsPlan plan, String why) {
    return new Decision(plan, Finding.not(Reason.RollWaits, describe(plan) + "; " + why));
  }

  private static String describe(TlsPlan plan) {
    return switch (plan.rotation()) {
      case NONE -> "TLS is being switched to %s, at step %s".formatted(plan.target(), plan.step());
      case TRUSTING -> "the CA is being replaced, at step 1 of 3: trust the new CA";
      case REISSUING -> "the CA is being replaced, at step 2 of 3: reissue the certificates";
      case DROPPING -> "the CA is being replaced, at step 3 of 3: drop the old CA";
    };
  }
}
