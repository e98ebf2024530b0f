package io.kurve.operator.kubernetes;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kurve.operator.api.ProxySpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Gives the cluster's proxy to the pods that call S3. In those pods only the S3 client reads the
 * variables. etcd would send its own traffic through the proxy, so it must never get them.
 */
final class ProxyVariables {
  /** The MDS is among them because the kubectl plugin runs its commands there. */
  private static final Set<PodRole> S3_CLIENTS =
      Set.of(PodRole.MDS, PodRole.METASERVER, PodRole.VOLUME_HOST, PodRole.BACKUP);

  private static final List<String> ALWAYS_DIRECT =
      List.of("localhost", "127.0.0.1", ".svc", ".cluster.local");

  private ProxyVariables() {}

  static void addTo(ObjectNode pod, PodRole role, @Nullable ProxySpec proxy) {
    if (proxy == null || !S3_CLIENTS.contains(role)) {
      return;
    }
    ArrayNode variables = pod.withArray("/spec/containers/0/env");
    for (String name : List.of("HTTPS_PROXY", "HTTP_PROXY")) {
      ObjectNode variable = variables.addObject().put("name", name);
      if (proxy.urlSecret() == null) {
        variable.put("value", proxy.url());
      } else {
        // Optional, because a volume host that can't start would stall the node's block volumes
        // too.
        variable
            .withObject("/valueFrom/secretKeyRef")
            .put("name", proxy.urlSecret())
            .put("key", "url")
            .put("optional", true);
      }
    }
    List<String> direct = new ArrayList<>(ALWAYS_DIRECT);
    direct.addAll(Objects.requireNonNullElse(proxy.noProxy(), List.of()));
    variables.addObject().put("name", "NO_PROXY").put("value", String.join(",", direct));
  }
}
