package io.kurve.operator.cluster;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.NodeStatus;
import io.fabric8.kubernetes.api.model.NodeSystemInfo;
import io.fabric8.kubernetes.api.model.Pod;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.NameLists;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.reconcile.Reconciliation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * What the kernels of the nodes with a volume host lack. It is said and never enforced: a
 * distribution may have added a feature to an older version.
 */
public final class Kernels {

  private static final Pattern VERSION = Pattern.compile("([0-9]{1,4})\\.([0-9]{1,4})");
  private static final int MOST_NAMED = 2;

  private Kernels() {}

  static Finding of(Reconciliation reconciliation, List<Node> nodes) {
    Set<String> hosts =
        reconciliation.owned().of(Pod.class, PodRole.VOLUME_HOST).stream()
            .map(pod -> pod.getSpec().getNodeName())
            .collect(Collectors.toSet());
    Map<String, String> versions = new TreeMap<>();
    for (Node node : nodes) {
      if (hosts.contains(Owned.name(node))) {
        Optional.ofNullable(node.getStatus())
            .map(NodeStatus::getNodeInfo)
            .map(NodeSystemInfo::getKernelVersion)
            .ifPresent(version -> versions.put(Owned.name(node), version));
      }
    }
    return of(versions);
  }

  /**
   * @param versions as uname has them, by node
   */
  static Finding of(Map<String, String> versions) {
    Optional<String> unable = older(versions, 5, 8);
    List<String> lacks = new ArrayList<>();
    unable.ifPresent(nodes -> lacks.add("attaching a volume needs Linux 5.8: " + nodes));
    older(versions, 6, 2)
        .ifPresent(nodes ->
            lacks.add(
                "the write-back limit needs Linux 6.2, or a volume may stall while its node has a"
                    + " chunkserver and is short of memory: "
                    + nodes));
    return lacks.isEmpty()
        ? Finding.good("no node with a volume host reports a kernel before Linux 6.2")
        : new Finding(
            unable.isEmpty(),
            Reason.OldKernel,
            String.join("; ", lacks) + " — upgrade these kernels");
  }

  private static Optional<String> older(Map<String, String> versions, int major, int minor) {
    List<String> nodes =
        versions.entrySet().stream()
            .filter(node -> isBefore(node.getValue(), major, minor))
            .map(node -> node.getKey() + " has " + node.getValue())
            .toList();
    return nodes.isEmpty() ? Optional.empty() : Optional.of(NameLists.of(nodes, MOST_NAMED));
  }

  public static boolean isBefore(String version, int major, int minor) {
    Matcher parts = VERSION.matcher(version);
    if (!parts.lookingAt()) {
      return false;
    }
    int own = Integer.parseInt(parts.group(1));
    return own < major || (own == major && Integer.parseInt(parts.group(2)) < minor);
  }
}
