package io.kurve.operator.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.KubernetesResourceList;
import io.fabric8.kubernetes.api.model.ListOptionsBuilder;
import io.fabric8.kubernetes.client.dsl.Listable;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/** Lists a kind of which a cluster may have more objects than the operator's heap can hold. */
public final class Pages {
  private static final long OBJECTS_PER_PAGE = 500;

  private Pages() {}

  public static <T extends HasMetadata> List<T> matching(
      Listable<? extends KubernetesResourceList<T>> kind, Predicate<T> wanted) {
    return extract(kind, item -> Optional.of(item).filter(wanted));
  }

  /** Keeps only what the function takes from each object. */
  public static <T extends HasMetadata, R> List<R> extract(
      Listable<? extends KubernetesResourceList<T>> kind, Function<T, Optional<R>> wanted) {
    List<R> found = new ArrayList<>();
    String next = null;
    do {
      KubernetesResourceList<T> page =
          kind.list(
              new ListOptionsBuilder().withLimit(OBJECTS_PER_PAGE).withContinue(next).build());
      page.getItems().forEach(item -> wanted.apply(item).ifPresent(found::add));
      next = page.getMetadata().getContinue();
    } while (next != null && !next.isEmpty());
    return found;
  }
}
