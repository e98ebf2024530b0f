package io.kurve.operator.cluster;

import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.operator.api.MasterKeySpec;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.MasterKeyFiles;
import io.kurve.operator.reconcile.Reconciliation;
import io.kurve.operator.reconcile.Secrets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks the Secrets of {@code spec.masterKeys}. Only the MDS can tell whether a key is the right
 * one.
 *
 * @param secrets gives the content of the user's Secret of that name
 */
record MasterKeyChecks(
    List<MasterKeySpec> keys, Function<String, Optional<Map<String, String>>> secrets) {

  private static final Pattern KEY_TEXT = Pattern.compile("\\p{XDigit}{64}");

  static Finding of(Reconciliation reconciliation, List<MasterKeySpec> keys) {
    return new MasterKeyChecks(
            keys, name -> Secrets.find(reconciliation.context(), name).map(Secrets::texts))
        .finding();
  }

  /** A key that volumes need, and that the MDS can't use. */
  static Optional<Finding> reportedBy(ClusterStatus status) {
    return status.reasons().stream()
        .filter(reason -> reason.code().equals("KEY_UNAVAILABLE"))
        .findFirst()
        .map(
            reason -> Finding.not(Reason.MasterKeyUnusable, reason.text() + " — " + reason.cure()));
  }

  Finding finding() {
    return keys.stream()
        .flatMap(key -> fault(key).map(text -> "master key " + key.name() + ": " + text).stream())
        .findFirst()
        .map(message -> Finding.not(Reason.MasterKeyUnusable, message))
        .orElse(Finding.good("master keys in the spec: " + keys.size()));
  }

  private Optional<String> fault(MasterKeySpec key) {
    Optional<MasterKeySpec.Vault> vault = Optional.ofNullable(key.vault());
    return Optional.ofNullable(key.secret())
        .flatMap(secret -> faultOfVersions(key.name(), secret))
        .or(() -> vault.flatMap(found -> lack(found.tokenSecret(), MasterKeyFiles.TOKEN_ITEM)))
        .or(() -> vault.flatMap(found -> lack(found.caSecret(), MasterKeyFiles.CA_ITEM)))
        .or(() -> namesake(key));
  }

  private Optional<String> faultOfVersions(String name, String secret) {
    List<Map.Entry<String, String>> versions = versions(name, secret);
    if (versions.isEmpty()) {
      return Optional.of(
          "there is no Secret %s with an item such as %s.1 — restore it in the operator's namespace; draw a new key only if no volume has used this one"
              .formatted(secret, name));
    }
    return versions.stream()
        .filter(version -> !KEY_TEXT.matcher(version.getValue().strip()).matches())
        .findFirst()
        .map(version ->
            "item %s of Secret %s does not hold 64 hexadecimal digits — restore it from your copy"
                .formatted(version.getKey(), secret));
  }

  /** All Secrets share one folder, in which one file would hide the other. */
  private Optional<String> namesake(MasterKeySpec key) {
    return keys.stream()
        .flatMap(other -> Stream.ofNullable(other.secret()))
        .distinct()
        .filter(secret -> !secret.equals(key.secret()) && !versions(key.name(), secret).isEmpty())
        .findFirst()
        .map(secret ->
            "Secret %s of another key also has versions of this one — keep them in one Secret"
                .formatted(secret));
  }

  private List<Map.Entry<String, String>> versions(String name, String secret) {
    return secrets.apply(secret).orElse(Map.of()).entrySet().stream()
        .filter(item -> item.getKey().matches(Pattern.quote(name) + "[.][1-9][0-9]{0,8}"))
        .toList();
  }

  private Optional<String> lack(@Nullable String secret, String item) {
    return Optional.ofNullable(secret)
        .filter(name -> secrets.apply(name).orElse(Map.of()).getOrDefault(item, "").isBlank())
        .map(name ->
            "there is no Secret %s with the item %s — create it in the operator's namespace"
                .formatted(name, item));
  }
}
