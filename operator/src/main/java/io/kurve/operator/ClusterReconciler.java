package io.kurve.operator;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.informers.cache.ItemStore;
import io.javaoperatorsdk.operator.api.config.informer.Informer;
import io.javaoperatorsdk.operator.api.config.informer.InformerEventSourceConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.Cleaner;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.DeleteControl;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.MaxReconciliationInterval;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.rate.RateLimited;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.event.source.informer.InformerEventSource;
import io.javaoperatorsdk.operator.processing.event.source.informer.TransformingItemStore;
import io.javaoperatorsdk.operator.processing.retry.GradualRetry;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.api.KurvePool;
import io.kurve.operator.cluster.Clusters;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** When a cluster gets a pass: at each change of it, its pods, disks or pool, and by the clock. */
@ControllerConfiguration(
    finalizerName = "kurve.io/cluster",
    informer = @Informer(informerListLimit = Pages.OBJECTS_PER_PAGE),
    maxReconciliationInterval =
        @MaxReconciliationInterval(interval = 1, timeUnit = TimeUnit.MINUTES))
@GradualRetry(initialInterval = 500, maxInterval = 15_000, maxAttempts = 20)
@RateLimited(maxReconciliations = 1, within = 2)
final class ClusterReconciler implements Reconciler<KurveCluster>, Cleaner<KurveCluster> {

  /** The MDS tells nobody of changes: it is asked. */
  private static final Duration AT_REST = Duration.ofSeconds(15);

  private static final Duration UNDER_WAY = Duration.ofSeconds(3);

  private final Clusters clusters;
  private final String namespace;

  ClusterReconciler(Clusters clusters, String namespace) {
    this.clusters = clusters;
    this.namespace = namespace;
  }

  @Override
  public UpdateControl<KurveCluster> reconcile(
      KurveCluster cluster, Context<KurveCluster> context) {
    return UpdateControl.<KurveCluster>noUpdate()
        .rescheduleAfter(clusters.reconcile(Owned.name(cluster)) ? AT_REST : UNDER_WAY);
  }

  @Override
  public DeleteControl cleanup(KurveCluster cluster, Context<KurveCluster> context) {
    return clusters.release(Owned.name(cluster))
        ? DeleteControl.defaultDelete()
        : DeleteControl.noFinalizerRemoval().rescheduleAfter(UNDER_WAY);
  }

  @Override
  public List<EventSource<?, KurveCluster>> prepareEventSources(
      EventSourceContext<KurveCluster> context) {
    return List.of(
        new InformerEventSource<>(
            InformerEventSourceConfiguration.from(Pod.class, KurveCluster.class)
                .withNamespaces(namespace)
                .withInformerListLimit(Pages.OBJECTS_PER_PAGE)
                .withLabelSelector(Owned.CLUSTER)
                .withItemStore(onlyMetadata(Pod::new))
                .withSecondaryToPrimaryMapper(
                    pod -> Set.of(new ResourceID(Owned.label(pod, Owned.CLUSTER))))
                .build(),
            context),
        changesOfSpec(KurveDisk.class, KurveDisk::new, context),
        changesOfSpec(KurvePool.class, KurvePool::new, context));
  }

  /** These caches only wake the reconciler. A pass reads the objects themselves (ADR 051). */
  private static <T extends HasMetadata> ItemStore<T> onlyMetadata(Supplier<T> empty) {
    return new TransformingItemStore<>(whole -> {
      T kept = empty.get();
      kept.setMetadata(Pages.withoutManagedFields(whole).getMetadata());
      return kept;
    });
  }

  /** Their status is the operator's own work. */
  private static <T extends HasMetadata> EventSource<T, KurveCluster> changesOfSpec(
      Class<T> kind, Supplier<T> empty, EventSourceContext<KurveCluster> context) {
    return new InformerEventSource<>(
        InformerEventSourceConfiguration.from(kind, KurveCluster.class)
            .withInformerListLimit(Pages.OBJECTS_PER_PAGE)
            .withItemStore(onlyMetadata(empty))
            .withOnUpdateFilter((now, before) ->
                !now.getMetadata().getGeneration().equals(before.getMetadata().getGeneration()))
            .withSecondaryToPrimaryMapper(
                _ -> context.getPrimaryCache().keys().collect(Collectors.toSet()))
            .build(),
        context);
  }
}
