package io.kurve.operator.failover;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.Taint;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * What failover reads from and writes to Node objects. Each write is conditional on the version
 * that was read just before it.
 */
final class NodeMarks {

  /** The key of the taint, and of the label by which the operator finds the nodes it has marked. */
  private static final String UNRESPONSIVE = "kurve.io/unresponsive";

  private static final String PLAN = "kurve.io/failover-plan";
  private static final String IN_USE = "kubernetes.io/csi/" + VolumeHandle.CSI_DRIVER + "^";

  private final KubernetesClient client;

  NodeMarks(KubernetesClient client) {
    this.client = client;
  }

  List<String> marked() {
    return Pages.stream(client.nodes().withLabel(UNRESPONSIVE)).map(Owned::name).toList();
  }

  static Optional<String> planText(Node node) {
    return Optional.ofNullable(node.getMetadata().getAnnotations().get(PLAN));
  }

  static Optional<Instant> taintedAt(Node node) {
    return node.getSpec().getTaints().stream()
        .filter(NodeMarks::isOwn)
        .findFirst()
        .map(taint -> Optional.ofNullable(taint.getTimeAdded()).map(Instant::parse))
        .map(time -> time.orElse(Instant.EPOCH));
  }

  /** The handles of the Kurve volumes that the kubelet last reported as mounted. */
  static List<String> volumesInUse(Node node) {
    return node.getStatus().getVolumesInUse().stream()
        .filter(name -> name.startsWith(IN_USE))
        .map(name -> name.substring(IN_USE.length()))
        .toList();
  }

  /** Fails if the node has changed since the plan was made from it. */
  void record(Node node, Plan plan) {
    node.getMetadata().getLabels().put(UNRESPONSIVE, "true");
    node.getMetadata().getAnnotations().put(PLAN, client.getKubernetesSerialization().asJson(plan));
    client.resource(node).update();
  }

  void taint(Node node, Instant now) {
    change(
        node,
        current -> {
          if (taintedAt(current).isEmpty()) {
            List<Taint> taints = new ArrayList<>(current.getSpec().getTaints());
            String time = now.truncatedTo(ChronoUnit.SECONDS).toString();
            taints.add(new Taint("NoSchedule", UNRESPONSIVE, time, null));
            current.getSpec().setTaints(taints);
          }
        });
  }

  /** Kubernetes detaches a volume at once only if its node does not list it as in use. */
  void release(Node node, Collection<String> handles) {
    Node current = read(node);
    if (current
        .getStatus()
        .getVolumesInUse()
        .removeAll(handles.stream().map(handle -> IN_USE + handle).toList())) {
      client.resource(current).updateStatus();
    }
  }

  void forgetPlan(Node node) {
    change(node, current -> current.getMetadata().getAnnotations().remove(PLAN));
  }

  void clear(Node node) {
    change(
        node,
        current -> {
          current.getMetadata().getLabels().remove(UNRESPONSIVE);
          current.getMetadata().getAnnotations().remove(PLAN);
          current.getSpec().getTaints().removeIf(NodeMarks::isOwn);
        });
  }

  private void change(Node node, Consumer<Node> change) {
    Node current = read(node);
    change.accept(current);
    client.resource(current).update();
  }

  private Node read(Node node) {
    return client.nodes().withName(Owned.name(node)).require();
  }

  private static boolean isOwn(Taint taint) {
    return taint.getKey().equals(UNRESPONSIVE);
  }
}
