package io.kurve.operator.scale;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.informers.cache.Store;
import io.kurve.core.id.ClusterId;
import io.kurve.operator.cluster.TestApiServer;
import io.kurve.operator.failover.Repeater;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.Pods;
import io.kurve.protocol.handshake.CredentialFiles;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import io.kurve.testkit.scale.SimulationFile;
import java.net.HttpURLConnection;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The program that plays the kubelets and disk agents of a simulated cluster (ADR 228). A scheduled
 * pod runs at once. A chunkserver's pod is ready when {@code SimulatedDisks} says that it has
 * caught up, and any other pod is ready at once.
 */
public final class SimulatedNodes {
  private static final Duration LEASE_INTERVAL = Duration.ofSeconds(10);
  private static final Duration SYNC_INTERVAL = Duration.ofMillis(500);

  private final Path folder;
  private final Identity agentIdentity;
  private final List<SimulatedNode> nodes;
  private final Store<Node> nodeObjects;
  private final Store<Pod> pods;

  private SimulatedNodes(
      KubernetesClient client, Path folder, Identity agentIdentity, List<SimulatedNode> nodes) {
    this.folder = folder;
    this.agentIdentity = agentIdentity;
    this.nodes = nodes;
    this.nodeObjects = client.nodes().inform().getStore();
    this.pods = client.pods().inAnyNamespace().inform().getStore();
  }

  /** Takes FOLDER NODES DISKS-PER-NODE CLUSTER-ID AGENT-TLS-FOLDER, and runs until it is killed. */
  public static void main(String[] arguments) throws InterruptedException {
    KubernetesClient client = TestApiServer.client().build();
    Path folder = Path.of(arguments[0]);
    List<SimulatedNode> nodes =
        IntStream.rangeClosed(1, Integer.parseInt(arguments[1]))
            .mapToObj(number -> new SimulatedNode(client, number, Integer.parseInt(arguments[2])))
            .toList();
    ClusterId cluster = ClusterId.parse(arguments[3]);
    CredentialFiles files =
        new CredentialFiles(Optional.empty(), Optional.of(Path.of(arguments[4])));
    Identity agent = Identity.of(cluster, files.load(cluster), Role.DISK_AGENT);
    for (SimulatedNode node : nodes) {
      node.register();
      Repeater.start(
          "the Lease of " + node.name,
          LEASE_INTERVAL,
          () -> {
            if (!SimulationFile.DOWN.read(folder).contains(node.name)) {
              node.renewLease();
            }
          });
    }
    Repeater.start(
        "kubelets", SYNC_INTERVAL, new SimulatedNodes(client, folder, agent, nodes)::sync);
    new CountDownLatch(1).await();
  }

  private void sync() {
    Set<String> down = SimulationFile.DOWN.read(folder);
    Set<String> caughtUp = SimulationFile.CAUGHT_UP.read(folder);
    Set<String> chunkservers = new HashSet<>();
    Set<String> volumeHosts = new HashSet<>();
    Map<String, List<Pod>> podsByNode =
        pods.list().stream()
            .filter(pod -> pod.getSpec().getNodeName() != null)
            .collect(Collectors.groupingBy(pod -> pod.getSpec().getNodeName()));
    for (SimulatedNode node : nodes) {
      node.runAgent(!down.contains(node.name), agentIdentity);
      if (down.contains(node.name)) {
        continue;
      }
      unlessOutdated(() -> node.report(nodeObjects.getByKey(node.name)));
      for (Pod pod : podsByNode.getOrDefault(node.name, List.of())) {
        if (pod.isMarkedForDeletion()) {
          unlessOutdated(() -> node.remove(pod));
        } else if (hasRole(pod, PodRole.CHUNKSERVER)) {
          String uid = pod.getMetadata().getUid();
          String store = Pods.option(pod, "--store-id").orElseThrow();
          String disk = Pods.option(pod, "--disk-name").orElseThrow();
          boolean running = !down.contains(disk);
          if (running) {
            chunkservers.add(String.join(" ", uid, store, disk, node.name, node.address));
          }
          unlessOutdated(() -> node.report(pod, running, running && caughtUp.contains(uid)));
        } else {
          if (hasRole(pod, PodRole.VOLUME_HOST)) {
            volumeHosts.add(node.name);
          }
          unlessOutdated(() -> node.report(pod, true, true));
        }
      }
    }
    SimulationFile.CHUNKSERVERS.write(folder, chunkservers);
    SimulationFile.VOLUME_HOSTS.write(folder, volumeHosts);
  }

  private static boolean hasRole(Pod pod, PodRole role) {
    return Owned.label(pod, Owned.ROLE).equals(role.label());
  }

  /** The informers may lag. The next sync then sees the newer object. */
  private static void unlessOutdated(Runnable write) {
    try {
      write.run();
    } catch (KubernetesClientException e) {
      if (e.getCode() != HttpURLConnection.HTTP_CONFLICT
          && e.getCode() != HttpURLConnection.HTTP_NOT_FOUND) {
        throw e;
      }
    }
  }
}
