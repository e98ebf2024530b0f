package io.kurve.operator.scale;

import io.fabric8.kubernetes.api.model.AttachedVolume;
import io.fabric8.kubernetes.api.model.ContainerStatusBuilder;
import io.fabric8.kubernetes.api.model.DeleteOptionsBuilder;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.NodeBuilder;
import io.fabric8.kubernetes.api.model.NodeConditionBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.PodConditionBuilder;
import io.fabric8.kubernetes.api.model.Preconditions;
import io.fabric8.kubernetes.api.model.coordination.v1.Lease;
import io.fabric8.kubernetes.api.model.coordination.v1.LeaseBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.operator.kubernetes.Nodes;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pods;
import io.kurve.operator.kubernetes.ServerPorts;
import io.kurve.protocol.control.ControlServer;
import io.kurve.protocol.control.DiskAgentServices;
import io.kurve.protocol.handshake.Identity;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What one node's kubelet writes to the API server, and the endpoint of the node's disk agent. */
final class SimulatedNode {
  private static final int LEASE_SECONDS = 40;

  final String name;

  /** All pods of the node have this address. */
  final String address;

  private final KubernetesClient client;
  private final SimulatedAgent agent;
  private @Nullable ControlServer agentServer;
  private @Nullable Lease lease;

  SimulatedNode(KubernetesClient client, int number, int disks) {
    this.client = client;
    this.name = "node%03d".formatted(number);
    this.address = "10.244.%d.%d".formatted(number / 250, 1 + number % 250);
    this.agent = new SimulatedAgent(number, disks);
  }

  void register() {
    client.resource(csiNodeText()).create();
    client.resource(nodeText()).create();
  }

  private String nodeText() {
    return """
    apiVersion: v1
    kind: Node
    metadata:
      name: %1$s
      labels: {kubernetes.io/hostname: %1$s, kubernetes.io/os: linux, csi.kurve.io/attaches: "true"}
      annotations: {volumes.kubernetes.io/controller-managed-attach-detach: "true"}
    status:
      addresses: [{type: InternalIP, address: %2$s}]
      capacity: {cpu: "64", memory: 256Gi, pods: "110"}
      nodeInfo: {kernelVersion: 6.12.0}
      conditions: [{type: Ready, status: "True"}]
    """
        .formatted(name, address);
  }

  private String csiNodeText() {
    return """
    apiVersion: storage.k8s.io/v1
    kind: CSINode
    metadata: {name: %1$s}
    spec:
      drivers:
        - {name: csi.kurve.io, nodeID: node/%1$s, topologyKeys: [csi.kurve.io/attaches], allocatable: {count: 50}}
    """
        .formatted(name);
  }

  void renewLease() {
    Lease next =
        new LeaseBuilder()
            .withNewMetadata()
            .withName(name)
            .withNamespace("kube-node-lease")
            .withResourceVersion(lease == null ? null : lease.getMetadata().getResourceVersion())
            .endMetadata()
            .withNewSpec()
            .withHolderIdentity(name)
            .withLeaseDurationSeconds(LEASE_SECONDS)
            .withRenewTime(ZonedDateTime.now(ZoneOffset.UTC))
            .endSpec()
            .build();
    lease = lease == null ? client.resource(next).create() : client.resource(next).update();
  }

  void runAgent(boolean runs, Identity identity) {
    if (runs && agentServer == null) {
      agentServer =
          ControlServer.start(
              new HostAndPort(address, ServerPorts.AGENT), identity, new DiskAgentServices(agent));
    } else if (!runs && agentServer != null) {
      agentServer.close();
      agentServer = null;
    }
  }

  /** Reports the node as ready, and each attached volume as in use. */
  void report(Node node) {
    List<String> attached =
        node.getStatus().getVolumesAttached().stream().map(AttachedVolume::getName).toList();
    if (Nodes.isReady(node) && attached.equals(node.getStatus().getVolumesInUse())) {
      return;
    }
    Node next = new NodeBuilder(node).build();
    next.getStatus().setVolumesInUse(attached);
    next.getStatus()
        .setConditions(
            List.of(
                new NodeConditionBuilder()
                    .withType("Ready")
                    .withStatus("True")
                    .withLastHeartbeatTime(now())
                    .build()));
    client.resource(next).updateStatus();
  }

  void report(Pod pod, boolean running, boolean ready) {
    if (pod.getStatus().getPodIP() != null
        && Pods.isRunning(pod) == running
        && Pods.isReady(pod) == ready) {
      return;
    }
    Pod next = new PodBuilder(pod).build();
    next.getStatus().setPhase("Running");
    next.getStatus().setPodIP(address);
    next.getStatus()
        .setConditions(
            List.of(
                new PodConditionBuilder()
                    .withType("Ready")
                    .withStatus(ready ? "True" : "False")
                    .withLastTransitionTime(now())
                    .build()));
    ContainerStatusBuilder container = new ContainerStatusBuilder().withReady(ready);
    if (running) {
      container.withNewState().withNewRunning(now()).endState();
    } else {
      container.withNewState().withNewWaiting("its disk is gone", "CrashLoopBackOff").endState();
    }
    next.getStatus()
        .setContainerStatuses(
            pod.getSpec().getContainers().stream()
                .map(one -> container.withName(one.getName()).withImage(one.getImage()).build())
                .toList());
    client.resource(next).updateStatus();
  }

  /** By its UID, because a StatefulSet's next pod has the same name. */
  void remove(Pod pod) {
    var _ =
        client.raw(
            "/api/v1/namespaces/%s/pods/%s"
                .formatted(pod.getMetadata().getNamespace(), Owned.name(pod)),
            "DELETE",
            new DeleteOptionsBuilder()
                .withGracePeriodSeconds(0L)
                .withPreconditions(new Preconditions(null, pod.getMetadata().getUid()))
                .build());
  }

  private static String now() {
    return Instant.now().truncatedTo(ChronoUnit.SECONDS).toString();
  }
}
