package io.kurve.operator.tls;

import io.kurve.core.failure.KurveException;
import io.kurve.core.security.TlsFiles;
import io.kurve.core.security.TlsMode;
import io.kurve.operator.api.TlsSpec;
import io.kurve.operator.api.TlsStep;
import io.kurve.operator.tls.TlsPlan.Delivery;
import io.kurve.operator.tls.TlsPlan.Rotation;
import io.kurve.pki.CertificateAuthority;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The content of the Secret {@code NAME-tls-state}, which no pod mounts. The plan and the CA's key
 * share one object, so that they change together.
 *
 * <pre>
 *   step, target, rotation   the names of the constants
 *   delivery                 recorded, confirmed, or the time of publication
 *   ca.crt                   the trusted CAs; the signer is last
 *   ca.key, ca-generation    only if the signer is the operator's own CA
 * </pre>
 */
record TlsRecord(TlsPlan plan, Optional<OwnAuthority> own) {
  /** Leaves a whole certificate's life, and as much again for a rotation that is held up. */
  private static final Duration REPLACE_BEFORE_EXPIRY = Duration.ofDays(730);

  private static final String STEP = "step";
  private static final String TARGET = "target";
  private static final String ROTATION = "rotation";
  private static final String DELIVERY = "delivery";
  private static final String KEY = "ca.key";
  private static final String GENERATION = "ca-generation";
  private static final String RECORDED = "recorded";
  private static final String CONFIRMED = "confirmed";

  /** The CA that the operator has made for this value of {@code spec.tls.caGeneration}. */
  record OwnAuthority(CertificateAuthority authority, int generation) {
    boolean isCurrent(int wantedGeneration, Instant now) {
      return generation == wantedGeneration
          && now.plus(REPLACE_BEFORE_EXPIRY).isBefore(authority.facts().expiry());
    }
  }

  /** Empty if the record is missing or damaged. */
  static Optional<TlsRecord> parse(Map<String, String> files) {
    try {
      List<String> trusted = certificates(files);
      TlsPlan plan =
          new TlsPlan(
              TlsStep.valueOf(files.getOrDefault(STEP, "")),
              TlsSpec.Mode.valueOf(files.getOrDefault(TARGET, "")),
              trusted,
              Rotation.valueOf(files.getOrDefault(ROTATION, "")),
              delivery(files.getOrDefault(DELIVERY, "")));
      return Optional.of(
          new TlsRecord(
              plan,
              Optional.ofNullable(files.get(KEY))
                  .map(key ->
                      new OwnAuthority(
                          CertificateAuthority.parse(
                              trusted.isEmpty() ? "" : trusted.getLast(), key),
                          Integer.parseInt(files.getOrDefault(GENERATION, ""))))));
    } catch (IllegalArgumentException | DateTimeParseException | KurveException _) {
      return Optional.empty();
    }
  }

  /**
   * Stands in for a record that was lost, which must not switch TLS off. The CA's key is lost too,
   * so a rotation follows.
   *
   * @param roleFiles of a role's Secret; empty if that is lost too
   * @param shown the step in the cluster's status
   */
  static Optional<TlsRecord> recover(Map<String, String> roleFiles, Optional<TlsStep> shown) {
    Optional<TlsMode> mode = TlsMode.parse(roleFiles.getOrDefault(TlsFiles.MODE, ""));
    return Stream.of(TlsStep.values())
        .filter(step -> mode.isPresent() && TlsPlan.modeOf(step).equals(mode))
        .findFirst()
        .or(() -> shown)
        .map(step ->
            new TlsPlan(
                step,
                step == TlsStep.Required ? TlsSpec.Mode.Required : TlsSpec.Mode.Optional,
                certificates(roleFiles),
                Rotation.NONE,
                new Delivery.Recorded()))
        .map(plan -> new TlsRecord(plan, Optional.empty()));
  }

  TlsRecord with(TlsPlan next) {
    return new TlsRecord(next, own);
  }

  Map<String, String> toFiles() {
    Map<String, String> files = new TreeMap<>();
    files.put(STEP, plan.step().name());
    files.put(TARGET, plan.target().name());
    files.put(ROTATION, plan.rotation().name());
    files.put(
        DELIVERY,
        switch (plan.delivery()) {
          case Delivery.Recorded _ -> RECORDED;
          case Delivery.Published published -> published.at().toString();
          case Delivery.Confirmed _ -> CONFIRMED;
        });
    files.put(TlsFiles.AUTHORITIES, String.join("", plan.trusted()));
    own.ifPresent(signer -> {
      files.put(KEY, signer.authority().keyPem());
      files.put(GENERATION, Integer.toString(signer.generation()));
    });
    return files;
  }

  private static Delivery delivery(String text) {
    return switch (text) {
      case RECORDED -> new Delivery.Recorded();
      case CONFIRMED -> new Delivery.Confirmed();
      default -> new Delivery.Published(Instant.parse(text));
    };
  }

  private static List<String> certificates(Map<String, String> files) {
    return Stream.of(
            files.getOrDefault(TlsFiles.AUTHORITIES, "").split("(?=-----BEGIN CERTIFICATE-----)"))
        .filter(pem -> !pem.isBlank())
        .toList();
  }
}
