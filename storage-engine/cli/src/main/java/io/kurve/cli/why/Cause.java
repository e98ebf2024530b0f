package io.kurve.cli.why;

import io.kurve.core.metadata.ClusterInspection.Reason;
import java.util.Locale;

/** What is wrong, and what to do. */
record Cause(String text, String remedy) {
  /**
   * Kurve's messages have the remedy after a dash. Kubernetes puts gRPC's wording before them.
   *
   * @param otherwise the remedy for a message that has none
   */
  static Cause of(String message, String otherwise) {
    String[] parts =
        message
            .replaceAll("[\\s\\p{Cntrl}]+", " ")
            .replaceFirst("^.*rpc error: code = \\w+ desc = ", "")
            .strip()
            .split(" — ", 2);
    return new Cause(parts[0], parts.length == 2 ? parts[1] : otherwise);
  }

  Cause after(String subject) {
    return new Cause(subject + text, remedy);
  }

  Reason as(String code, String object) {
    return new Reason(code, object, text, remedy);
  }

  /** The code is the condition's reason: SecretLost becomes SECRET_LOST. */
  static Reason ofCondition(Resource object, Resource condition) {
    String name = object.kind().toLowerCase(Locale.ROOT) + "/" + object.name();
    return of(condition.text("/message"), "see `kubectl describe " + name + "`")
        .as(
            condition.text("/reason").replaceAll("(?<=.)([A-Z])", "_$1").toUpperCase(Locale.ROOT),
            name);
  }
}
