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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lists objects page by page, because one reply with all of them can exceed the operator's heap.
 */
public final class Pages {
  public static final long OBJECTS_PER_PAGE = 500;

  private Pages() {}

  /** For objects that are all needed at once. */
  public static <T extends HasMetadata> List<T> all(
      Listable<? extends KubernetesResourceList<T>> kind) {
    return stream(kind).toList();
  }

  public static <T extends HasMetadata> List<T> matching(
      Listable<? extends KubernetesResourceList<T>> kind, Predicate<T> wanted) {
    return stream(kind).filter(wanted).toList();
  }

  /** Keeps only what the function takes from each object. */
  public static <T extends HasMetadata, R> List<R> extract(
      Listable<? extends KubernetesResourceList<T>> kind, Function<T, Optional<R>> wanted) {
    return stream(kind).map(wanted).flatMap(Optional::stream).toList();
  }

  /**
   * Reads the first page at once, and each other one when the stream reaches it. The objects come
   * without their managed fields, which are often most of their size. An update keeps those.
   */
  public static <T extends HasMetadata> Stream<T> stream(
      Listable<? extends KubernetesResourceList<T>> kind) {
    return stream(kind, OBJECTS_PER_PAGE);
  }

  public static <T extends HasMetadata> Stream<T> stream(
      Listable<? extends KubernetesResourceList<T>> kind, long perPage) {
    return Stream.iterate(
            Optional.of(page(kind, perPage, null)),
            Optional::isPresent,
            last ->
                last.map(page -> page.getMetadata().getContinue())
                    .filter(token -> !token.isEmpty())
                    .map(token -> page(kind, perPage, token)))
        .flatMap(page -> page.orElseThrow().getItems().stream());
  }

  private static <T extends HasMetadata> KubernetesResourceList<T> page(
      Listable<? extends KubernetesResourceList<T>> kind, long perPage, @Nullable String token) {
    KubernetesResourceList<T> page =
        kind.list(new ListOptionsBuilder().withLimit(perPage).withContinue(token).build());
    page.getItems().forEach(Pages::withoutManagedFields);
    return page;
  }

  /** Changes the object, and returns it. */
  public static <T extends HasMetadata> T withoutManagedFields(T object) {
    object.getMetadata().setManagedFields(new ArrayList<>());
    return object;
  }
}
