package io.kurve.operator.disk;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.DiskAgent.FoundStore;
import io.kurve.core.metadata.DiskFiles;
import io.kurve.operator.api.ClusterSpec;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.kubernetes.NameLists;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.Pods;
import io.kurve.operator.reconcile.DiskSites;
import io.kurve.operator.reconcile.Reconciliation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * The stores of all clusters on the storage nodes.
 *
 * @param selected the stores in the folder, on the cluster's volume claims, and on disks that the
 *     spec selects
 * @param silentSites the nodes and claims whose disk agents have not answered
 */
public record FoundStores(List<FoundStore> selected, List<String> silentSites) {

  public static FoundStores search(Reconciliation reconciliation) {
    Map<String, CompletionStage<List<FoundStore>>> calls = new TreeMap<>();
    reconciliation.agents().forEach((site, agent) -> calls.put(site, agent.stores()));
    List<Node> nodes = reconciliation.storageNodes();
    Set<String> silent = expectedSites(reconciliation, nodes);
    List<FoundStore> selected = new ArrayList<>();
    calls.forEach((site, call) ->
        Answer.orNoneIfUnsupported(Answer.of(call))
            .ifPresent(stores -> {
              silent.remove(site);
              Map<String, String> labels =
                  nodes.stream()
                      .filter(node -> Owned.name(node).equals(site))
                      .findFirst()
                      .map(node -> node.getMetadata().getLabels())
                      .orElse(Map.of());
              stores.stream()
                  .filter(store ->
                      DiskFiles.isFile(store.disk())
                          || DiskSites.claimAt(site).isPresent()
                          || Selection.choose(
                                  reconciliation.spec(), new Selection.OnNode(store.disk(), labels))
                              instanceof Selection.Choice.Selected)
                  .forEach(selected::add);
            }));
    return new FoundStores(selected, List.copyOf(silent));
  }

  private static Set<String> expectedSites(Reconciliation reconciliation, List<Node> nodes) {
    Set<String> sites = new TreeSet<>();
    ClusterSpec spec = reconciliation.spec();
    if (spec.storage() != null
        || spec.allPools().stream().anyMatch(pool -> !pool.devices().isEmpty())) {
      nodes.stream()
          .filter(node -> reconciliation.takesPods(node, PodRole.CHUNKSERVER))
          .map(Owned::name)
          .forEach(sites::add);
      // Storage nodes that are labelled after the install may hold an earlier cluster too.
      if (sites.isEmpty()) {
        sites.add("any storage node");
      }
    }
    reconciliation
        .owned()
        .of(StatefulSet.class, PodRole.CLAIM_AGENT)
        .forEach(set -> sites.add(DiskSites.siteOfClaim(Owned.name(set))));
    return sites;
  }

  public List<FoundStore> of(ClusterId cluster) {
    return selected.stream().filter(store -> store.cluster().equals(cluster)).toList();
  }

  public boolean keepCopies(ClusterId cluster) {
    return of(cluster).stream()
        .anyMatch(store -> store.format() >= ClusterFormat.WITH_METADATA_COPIES);
  }

  /** Empty once all agents have answered. */
  public Optional<String> obstacle(Owned owned) {
    return silentSites.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "no disk agent answers on %s yet%s"
                .formatted(
                    NameLists.of(silentSites),
                    Stream.of(PodRole.DISK_AGENT, PodRole.CLAIM_AGENT)
                        .flatMap(role -> owned.of(Pod.class, role).stream())
                        .filter(pod -> !Pods.isReady(pod))
                        .findFirst()
                        .map(pod -> "; " + Pods.trouble(pod))
                        .orElse("")));
  }
}
