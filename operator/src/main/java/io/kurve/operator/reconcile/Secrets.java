package io.kurve.operator.reconcile;

import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.Secret;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Reads Secrets of the operator's namespace. */
public final class Secrets {
  private Secrets() {}

  public static Optional<Secret> find(OperatorContext context, String name) {
    return Optional.ofNullable(
        context.client().secrets().inNamespace(context.namespace()).withName(name).get());
  }

  /** One that is not stored yet. */
  public static Secret empty(OperatorContext context, String name) {
    Secret secret = new Secret();
    secret.setMetadata(new ObjectMeta());
    secret.getMetadata().setName(name);
    secret.getMetadata().setNamespace(context.namespace());
    return secret;
  }

  public static Map<String, String> texts(Secret secret) {
    Map<String, String> texts = new TreeMap<>();
    secret
        .getData()
        .forEach((key, value) ->
            texts.put(key, new String(Base64.getDecoder().decode(value), StandardCharsets.UTF_8)));
    return texts;
  }
}
