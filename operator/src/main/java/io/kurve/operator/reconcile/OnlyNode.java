package io.kurve.operator.reconcile;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.Node;
import io.kurve.operator.kubernetes.Manifests;
import io.kurve.operator.kubernetes.Nodes;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/**
 * Orders the drain of a Kubernetes cluster's only worker node (rule 63). A pod can't stop while its
 * volume's servers are gone, and they can start nowhere else, so the servers leave last.
 *
 * <p>The kubelet's list of staged volumes decides. The MDS could not, because the drain also evicts
 * DNS.
 */
public enum OnlyNode {
  NOT_ALONE,
  /** The budgets allow no eviction. They must be closed before a drain begins. */
  HELD,
  /** The node is cordoned, and only DaemonSets still use volumes. */
  RELEASED;

  public static final String HOLDS = "kurve.io/holds-only-node";

  public static OnlyNode of(List<Node> workers, Function<String, Set<String>> handlesOfDaemons) {
    if (workers.size() != 1) {
      return NOT_ALONE;
    }
    Node node = workers.getFirst();
    return Nodes.isBeingDrained(node) && !hasLeavingUsers(node, handlesOfDaemons) ? RELEASED : HELD;
  }

  /** Whether the node has staged volumes other than those of DaemonSets, which a drain leaves. */
  public static boolean hasLeavingUsers(Node node, Function<String, Set<String>> handlesOfDaemons) {
    List<String> staged = Nodes.stagedHandles(node);
    return !handlesOfDaemons.apply(Owned.name(node)).containsAll(staged);
  }

  ObjectNode budget(Manifests manifests, PodRole role, int pods, int spare, boolean unreadyMayGo) {
    return switch (this) {
      case NOT_ALONE -> manifests.budget(role, Math.max(0, pods - spare), unreadyMayGo);
      case RELEASED -> manifests.budget(role, 0, true);
      case HELD -> {
        ObjectNode closed = manifests.budget(role, pods, unreadyMayGo);
        closed.withObject("/metadata/labels").put(HOLDS, "true");
        yield closed;
      }
    };
  }
}
