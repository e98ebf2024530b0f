package io.kurve.operator.kubernetes;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.NodeStatus;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.core.metadata.VolumeHandle;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Reads the state of nodes. Lists them without their bulky parts, so that thousands fit into the
 * operator's heap.
 */
public final class Nodes {
  /** With its images and managed fields, a node is many times larger than other objects. */
  private static final long NODES_PER_PAGE = 100;

  /** Autoscalers drain a node without a cordon. */
  private static final Set<String> REMOVAL_TAINTS =
      Set.of("karpenter.sh/disrupted", "ToBeDeletedByClusterAutoscaler");

  private static final String STAGED = "kubernetes.io/csi/" + VolumeHandle.CSI_DRIVER + "^";

  private Nodes() {}

  /** The results are incomplete, and must not be written back. */
  public static List<Node> summaries(KubernetesClient client, Map<String, String> labels) {
    return Pages.stream(client.nodes().withLabels(labels), NODES_PER_PAGE)
        .map(Nodes::summary)
        .toList();
  }

  private static Node summary(Node node) {
    NodeStatus status = new NodeStatus();
    status.setNodeInfo(node.getStatus().getNodeInfo());
    status.setConditions(
        node.getStatus().getConditions().stream()
            .filter(condition -> condition.getType().equals("Ready"))
            .toList());
    node.setStatus(status);
    node.getMetadata().setAnnotations(Map.of());
    return node;
  }

  public static boolean isBeingDrained(Node node) {
    return Boolean.TRUE.equals(node.getSpec().getUnschedulable())
        || node.isMarkedForDeletion()
        || node.getSpec().getTaints().stream()
            .anyMatch(taint -> REMOVAL_TAINTS.contains(taint.getKey()));
  }

  public static boolean isReady(Node node) {
    return node.getStatus().getConditions().stream()
        .anyMatch(one -> one.getType().equals("Ready") && one.getStatus().equals("True"));
  }

  /** The handles of the Kurve volumes that the kubelet has last reported as in use. */
  public static List<String> stagedHandles(Node node) {
    return node.getStatus().getVolumesInUse().stream()
        .filter(name -> name.startsWith(STAGED))
        .map(name -> name.substring(STAGED.length()))
        .toList();
  }

  public static String hostname(Node node) {
    return Owned.label(node, Manifests.HOSTNAME);
  }
}
