package io.kurve.mds.keystore;

import io.kurve.core.failure.KurveException;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one Vault token alive, and knows when it ends if that is not possible (ADR 203). One thread
 * renews, and any thread may read the result.
 */
final class TokenRenewal {
  private static final Logger LOG = LoggerFactory.getLogger(TokenRenewal.class);
  private static final String LOOKUP = "auth/token/lookup-self";
  private static final Duration MAX_PAUSE = Duration.ofHours(1);
  private static final Duration FIRST_RETRY = Duration.ofSeconds(10);
  private static final Duration MAX_WARNING = Duration.ofDays(7);

  /** A program such as Vault Agent must be replacing such tokens, so they get no warning. */
  private static final Duration SHORT_LIFE = Duration.ofDays(1);

  private final VaultClient vault;
  private final String token;
  private Duration pause = MAX_PAUSE;
  private Duration retry = FIRST_RETRY;
  private long dueNanos;
  private volatile Optional<Instant> nearEnd = Optional.empty();

  TokenRenewal(VaultClient vault, String token, long nowNanos) {
    this.vault = vault;
    this.token = token;
    this.dueNanos = nowNanos;
  }

  /**
   * All times are Vault's.
   *
   * @param full what a renewal grants, unless the token reaches its maximum life
   */
  private record Lease(
      Instant created, Instant end, Duration left, Duration full, boolean renewable) {
    Optional<Instant> nearEnd() {
      Duration life = Duration.between(created, end);
      return Optional.of(end)
          .filter(_ ->
              life.toHours() > SHORT_LIFE.toHours()
                  && left.compareTo(shorter(MAX_WARNING, life.dividedBy(4))) < 0);
    }
  }

  boolean isFor(String current) {
    return token.equals(current);
  }

  /** Present if the token ends soon, and renewing it does not help. */
  Optional<Instant> nearEnd() {
    return nearEnd;
  }

  void runIfDue(long nowNanos) throws IOException {
    if (nowNanos - dueNanos < 0) {
      return;
    }
    try {
      renew();
      retry = FIRST_RETRY;
      dueNanos = nowNanos + pause.toNanos();
    } catch (KurveException failure) {
      LOG.warn(
          "a Vault token could not be renewed: {} — if this lasts, give the MDS a valid token with Vault's default policy",
          failure.text());
      dueNanos = nowNanos + shorter(retry, pause).toNanos();
      retry = shorter(retry.multipliedBy(2), MAX_PAUSE);
    }
  }

  private void renew() throws IOException {
    Optional<Lease> ending = lookUp();
    try {
      // A renewal would shorten a lease that somebody has extended further.
      if (ending
          .filter(lease -> lease.renewable() && lease.left().compareTo(lease.full()) <= 0)
          .isPresent()) {
        Duration granted =
            vault
                .post("auth/token/renew-self", Map.of())
                .parse("/auth/lease_duration", TokenRenewal::seconds);
        ending = lookUp().filter(lease -> granted.compareTo(lease.full()) < 0);
      }
    } finally {
      nearEnd = ending.flatMap(Lease::nearEnd);
    }
  }

  /** Empty for a token that never expires. Also sets the pause. */
  private Optional<Lease> lookUp() throws IOException {
    VaultClient.Reply reply = vault.get(LOOKUP);
    Duration left = reply.parse("/data/ttl", TokenRenewal::seconds);
    if (left.isZero()) {
      return Optional.empty();
    }
    pause = shorter(MAX_PAUSE, left.dividedBy(3));
    return Optional.of(
        new Lease(
            reply.parse("/data/creation_time", text -> Instant.ofEpochSecond(Long.parseLong(text))),
            reply.parse("/data/expire_time", Instant::parse),
            left,
            reply.parse("/data/creation_ttl", TokenRenewal::seconds),
            reply.parse("/data/renewable", Boolean::parseBoolean)));
  }

  private static Duration seconds(String text) {
    return Duration.ofSeconds(Math.max(0, Long.parseLong(text)));
  }

  private static Duration shorter(Duration a, Duration b) {
    return a.compareTo(b) < 0 ? a : b;
  }
}
