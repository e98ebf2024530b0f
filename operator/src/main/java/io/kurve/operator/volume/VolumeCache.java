package io.kurve.operator.volume;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.informers.SharedIndexInformer;
import io.javaoperatorsdk.operator.processing.event.source.informer.TransformingItemStore;
import io.kurve.operator.api.KurveVolume;
import io.kurve.operator.kubernetes.Pages;
import java.util.List;
import java.util.Optional;

/** All KurveVolumes, from a watch. Only mirrors are written from a cache (ADR 227). */
public final class VolumeCache implements AutoCloseable {
  private final SharedIndexInformer<KurveVolume> informer;

  /** Starts the watch, and does not wait for it. */
  public VolumeCache(KubernetesClient client) {
    informer =
        client
            .resources(KurveVolume.class)
            .withLimit(Pages.OBJECTS_PER_PAGE)
            .runnableInformer(0)
            .itemStore(new TransformingItemStore<KurveVolume>(Pages::withoutManagedFields))
            // By default, an informer stops for good if its first list fails.
            .exceptionHandler((_, _) -> true);
    var _ = informer.start();
  }

  /** Empty until the first list is complete. */
  public Optional<List<KurveVolume>> objects() {
    return informer.hasSynced() ? Optional.of(informer.getStore().list()) : Optional.empty();
  }

  @Override
  public void close() {
    informer.close();
  }
}
