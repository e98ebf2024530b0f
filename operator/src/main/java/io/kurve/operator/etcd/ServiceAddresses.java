package io.kurve.operator.etcd;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.Service;
import io.kurve.operator.kubernetes.Manifests;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.reconcile.Reconciliation;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tells pods the addresses of the Services of a cluster's etcd and MDS, so that no pod needs DNS
 * (ADR 214). Kurve's own processes read a hosts file in a ConfigMap, which changes without a
 * restart. etcd reads only {@code /etc/hosts}, so its pods get host aliases.
 */
public final class ServiceAddresses {
  /** Has a file for each cluster. The chart's pods mount this ConfigMap too. */
  private static final String CONFIG_MAP = "kurve-hosts";

  private final Reconciliation reconciliation;

  public ServiceAddresses(Reconciliation reconciliation) {
    this.reconciliation = reconciliation;
  }

  /** Writes the cluster's hosts file from the Services that exist, or removes it if none does. */
  public void publish() {
    String lines =
        Stream.of(PodRole.ETCD, PodRole.MDS)
            .flatMap(role -> addressesByHost(role).entrySet().stream())
            .map(entry -> entry.getValue() + " " + entry.getKey() + "\n")
            .collect(Collectors.joining());
    String file = reconciliation.name();
    ConfigMap hosts =
        new ConfigMapBuilder()
            .withNewMetadata()
            .withName(CONFIG_MAP)
            .withNamespace(reconciliation.context().namespace())
            .endMetadata()
            .withData(lines.isEmpty() ? Map.of() : Map.of(file, lines))
            .build();
    String published =
        Optional.ofNullable(reconciliation.client().resource(hosts).get())
            .map(found -> found.getData().get(file))
            .orElse("");
    if (!published.equals(lines)) {
      // Each file has its own manager, so that no cluster removes the file of another.
      reconciliation
          .client()
          .resource(hosts)
          .fieldManager("kurve-cluster-" + file)
          .forceConflicts()
          .serverSideApply();
    }
  }

  /** Appends to the aliases that a user's patch has given to the StatefulSet of etcd. */
  void addAliases(ObjectNode members) {
    ArrayNode aliases = members.withArray("/spec/template/spec/hostAliases");
    addressesByHost(PodRole.ETCD)
        .forEach((host, address) ->
            aliases.addObject().put("ip", address).putArray("hostnames").add(host));
  }

  private Map<String, String> addressesByHost(PodRole role) {
    Map<String, String> addresses = new TreeMap<>();
    for (Service service : reconciliation.owned().of(Service.class, role)) {
      String address = service.getSpec().getClusterIP();
      // A Service that someone has replaced by a headless one has no address of its own.
      if (address != null && !address.equals("None")) {
        addresses.put(
            Manifests.host(Owned.name(service), reconciliation.context().namespace()), address);
      }
    }
    return addresses;
  }
}
