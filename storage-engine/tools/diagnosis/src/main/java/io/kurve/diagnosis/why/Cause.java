package io.kurve.diagnosis.why;

import io.kurve.core.metadata.ClusterInspection.Reason;
import java.util.Locale;

/** What is wrong, and what to do. */
record Cause(String text, String remedy) {
  /** The message is only shown: no part of it ever becomes a remedy. */
  static Cause quoting(String message, String remedy) {
    return new Cause(Quote.of(message), remedy);
  }

  static Cause ofEvent(Resource event, String remedy) {
    return quoting(event.text("/message"), remedy).after("an event says: ");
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
    return quoting(
            condition.text("/message"),
            Remedies.ofCondition(condition.text("/reason"), name)
                + Remedies.ofRecovery(condition.text("/reason"), object, name))
        .as(
            condition.text("/reason").replaceAll("(?<=.)([A-Z])", "_$1").toUpperCase(Locale.ROOT),
            name);
  }
}
