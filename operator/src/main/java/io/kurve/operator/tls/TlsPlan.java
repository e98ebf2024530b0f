package io.kurve.operator.tls;

import io.kurve.core.security.TlsMode;
import io.kurve.operator.api.TlsSpec;
import io.kurve.operator.api.TlsStep;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * What the operator has decided about a cluster's TLS. It is recorded before anything follows from
 * it, so an operator that restarts continues where the last one stopped.
 *
 * @param target stays when {@code spec.tls.mode} is unset
 * @param trusted the CAs' certificates as PEM; the last one is the signer's
 */
record TlsPlan(
    TlsStep step, TlsSpec.Mode target, List<String> trusted, Rotation rotation, Delivery delivery) {

  static final TlsPlan DISABLED =
      new TlsPlan(
          TlsStep.Disabled,
          TlsSpec.Mode.Disabled,
          List.of(),
          Rotation.NONE,
          new Delivery.Confirmed());

  /** The steps that replace a CA. */
  enum Rotation {
    NONE,
    TRUSTING,
    REISSUING,
    DROPPING
  }

  /** How far the last change has come on its way to the processes. */
  sealed interface Delivery {
    /** The roles' Secrets may not have the change yet. */
    record Recorded() implements Delivery {}

    /** All Secrets have had the change since then. */
    record Published(Instant at) implements Delivery {}

    /** All running processes have the change. */
    record Confirmed() implements Delivery {}
  }

  TlsPlan {
    trusted = List.copyOf(trusted);
  }

  /** What the file {@code mode} says; empty while TLS is disabled. */
  static Optional<TlsMode> modeOf(TlsStep step) {
    return switch (step) {
      case Disabled -> Optional.empty();
      case Accepting -> Optional.of(TlsMode.ACCEPT);
      case Dialing -> Optional.of(TlsMode.DIAL);
      case Optional -> Optional.of(TlsMode.OPTIONAL);
      case Required -> Optional.of(TlsMode.REQUIRED);
    };
  }

  /** Whether nothing is left to do or to wait for. */
  boolean isComplete() {
    return step == target.step()
        && rotation == Rotation.NONE
        && delivery instanceof Delivery.Confirmed;
  }

  TlsPlan withStep(TlsStep next) {
    return new TlsPlan(next, target, trusted, rotation, new Delivery.Recorded());
  }

  TlsPlan withTarget(TlsSpec.Mode next) {
    return new TlsPlan(step, next, trusted, rotation, delivery);
  }

  TlsPlan withRotation(Rotation next, List<String> authorities) {
    return new TlsPlan(step, target, authorities, next, new Delivery.Recorded());
  }

  TlsPlan withDelivery(Delivery next) {
    return new TlsPlan(step, target, trusted, rotation, next);
  }
}
