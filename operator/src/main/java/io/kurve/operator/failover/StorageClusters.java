package io.kurve.operator.failover;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.StorageHandle;
import io.kurve.operator.api.FailoverSpec;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.engine.Engine;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The KurveClusters as failover sees them. Connections stay open from pass to pass while they are
 * used, because a new client can lose seconds on the MDS of the dead node.
 */
final class StorageClusters {

  private static final Logger LOG = LoggerFactory.getLogger(StorageClusters.class);

  private final KubernetesClient client;
  private final Function<String, Optional<Engine>> connect;
  private final Map<ClusterId, Engine> engines = new HashMap<>();
  private final Map<ClusterId, Optional<ClusterView>> views = new HashMap<>();

  /** Read once in a pass, because a node can name any number of unknown clusters. */
  private @Nullable List<KurveCluster> listed;

  StorageClusters(KubernetesClient client, Function<String, Optional<Engine>> connect) {
    this.client = client;
    this.connect = connect;
  }

  /** Forgets the last pass's answers, and closes the connections that it did not use. */
  void beginPass() {
    for (ClusterId id : List.copyOf(engines.keySet())) {
      if (!views.containsKey(id)) {
        Objects.requireNonNull(engines.remove(id)).close();
      }
    }
    views.clear();
    listed = null;
  }

  /** Empty if the cluster is unknown or its MDS does not answer. */
  Optional<ClusterView> of(StorageHandle handle) {
    return of(handle.cluster());
  }

  Optional<ClusterView> of(ClusterId id) {
    return views.computeIfAbsent(id, this::read);
  }

  Set<ClusterId> ids() {
    return all().stream()
        .flatMap(
            one -> Optional.ofNullable(one.getStatus()).map(status -> status.clusterId()).stream())
        .map(ClusterId::parse)
        .collect(Collectors.toSet());
  }

  boolean exists(StorageHandle handle) {
    return find(handle.cluster()).isPresent();
  }

  boolean noneExists() {
    return all().isEmpty();
  }

  private List<KurveCluster> all() {
    if (listed == null) {
      listed = Pages.all(client.resources(KurveCluster.class));
    }
    return listed;
  }

  private Optional<KurveCluster> find(ClusterId id) {
    return all().stream()
        .filter(one -> one.getStatus() != null && id.toString().equals(one.getStatus().clusterId()))
        .findFirst();
  }

  private Optional<ClusterView> read(ClusterId id) {
    return find(id).flatMap(cluster -> read(id, cluster));
  }

  private Optional<ClusterView> read(ClusterId id, KurveCluster cluster) {
    if (!engines.containsKey(id)) {
      connect.apply(Owned.name(cluster)).ifPresent(engine -> engines.put(id, engine));
    }
    FailoverSpec spec =
        Objects.requireNonNullElse(cluster.getSpec().failover(), FailoverSpec.DEFAULTS);
    try {
      return Optional.ofNullable(engines.get(id)).map(engine -> ClusterView.read(spec, engine));
    } catch (KurveException e) {
      LOG.warn("failover waits for the MDS of cluster {}: {}", Owned.name(cluster), e.oneLine());
      return Optional.empty();
    }
  }
}
