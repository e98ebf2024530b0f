package io.kurve.operator.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.KubernetesResourceList;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.Listable;
import java.net.HttpURLConnection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Reads resources whose definitions may not be installed. */
public final class OptionalKinds {
  private OptionalKinds() {}

  /** Empty if the API server does not know the kind. */
  public static <T extends HasMetadata> Optional<List<T>> list(
      Listable<? extends KubernetesResourceList<T>> kind) {
    return stream(kind).map(Stream::toList);
  }

  static <T extends HasMetadata> Optional<Stream<T>> stream(
      Listable<? extends KubernetesResourceList<T>> kind) {
    try {
      return Optional.of(Pages.stream(kind));
    } catch (KubernetesClientException e) {
      if (e.getCode() == HttpURLConnection.HTTP_NOT_FOUND) {
        return Optional.empty();
      }
      throw e;
    }
  }
}
