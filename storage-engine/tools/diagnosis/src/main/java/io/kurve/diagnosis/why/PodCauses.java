package io.kurve.diagnosis.why;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Why one of a cluster's pods is not ready. */
record PodCauses(Inventory inventory, Resource cluster) {
  private static final int EXIT_BY_SIGKILL = 137;

  Cause of(Resource pod) {
    return obstacle(pod)
        .orElse(
            new Cause(
                    pod.isDeleted() ? "it is stopping" : "it is starting or catching up",
                    "wait; if this lasts, see " + logs(pod, ""))
                .after(subject(pod)));
  }

  /** Empty if the pod's processes run. */
  Optional<Cause> obstacle(Resource pod) {
    Optional<Cause> cause;
    if (inventory.isDown(pod.node())) {
      cause = Optional.of(new Cause("its node " + pod.node() + " is down", powerOn(pod.node())));
    } else if (pod.node().isEmpty()) {
      cause = Optional.of(unscheduled(pod));
    } else {
      cause =
          Stream.of("/status/initContainerStatuses", "/status/containerStatuses")
              .flatMap(pod::list)
              .filter(container ->
                  container.has("/state/waiting")
                      || !container.text("/state/terminated/exitCode", "0").equals("0"))
              .findFirst()
              .map(container -> notRunning(pod, container));
    }
    return cause.map(found -> found.after(subject(pod)));
  }

  static String powerOn(String node) {
    return "power " + node + " on, or restore its network and its kubelet";
  }

  /** The node that a pod without one has to run on; empty unless it is a chunkserver. */
  static String home(Resource pod) {
    return pod.annotation("kurve.io/node");
  }

  private Cause unscheduled(Resource pod) {
    if (inventory.isDown(home(pod))) {
      return new Cause("its node " + home(pod) + " is down", powerOn(home(pod)));
    }
    List<String> taken =
        inventory.podsOf(cluster, pod.role()).stream().map(Resource::node).toList();
    return inventory
        .cordonedNodes()
        .filter(node -> home(pod).isEmpty() ? !taken.contains(node) : node.equals(home(pod)))
        .findFirst()
        .map(node ->
            new Cause(
                "it waits for node " + node + ", which is cordoned",
                "finish the work on %s, then run `kubectl uncordon %s`".formatted(node, node)))
        .orElseGet(() ->
            Cause.quoting(
                pod.condition("PodScheduled")
                    .map(scheduled -> scheduled.text("/message"))
                    .orElse("it is not scheduled yet"),
                "add a node or free its resources, or change the pod's placement and resources (docs/start/policies.md); see "
                    + pod.kubectl("describe pod " + pod.name())));
  }

  private static Cause notRunning(Resource pod, Resource container) {
    boolean waits = container.has("/state/waiting");
    String end = waits ? "/lastState/terminated" : "/state/terminated";
    String reason = container.text(end + "/reason");
    String describe = pod.kubectl("describe pod " + pod.name());
    // A process that was killed, or went down with its node, has logged nothing about the cause.
    if (reason.equals("OOMKilled")) {
      return new Cause(
          "the kernel killed its process for lack of memory",
          "raise the pod's memory request and any limit, or free memory on its node (docs/start/sizing.md); see "
              + describe);
    }
    if (reason.equals("Error") && container.number(end + "/exitCode") == EXIT_BY_SIGKILL) {
      return new Cause(
          "its process was killed",
          "if this recurs, look for a lack of memory in the node's kernel log, and for a failed probe in "
              + describe);
    }
    return container
        .text(end + "/message")
        .strip()
        .lines()
        .reduce((_, last) -> last)
        .filter(_ -> !reason.equals("Unknown"))
        .map(line -> Cause.quoting(line, "see " + logs(pod, waits ? " --previous" : "")))
        .orElseGet(() ->
            Cause.quoting(
                container.text(
                    "/state/waiting/message",
                    container.text("/state/waiting/reason", "it has exited")),
                "see " + describe));
  }

  static String logs(Resource pod, String options) {
    return pod.kubectl("logs " + pod.name() + " --container kurve" + options);
  }

  static String restart(Resource pod) {
    return pod.kubectl("delete pod " + pod.name());
  }

  private static String subject(Resource pod) {
    return "pod " + pod.name() + " is not ready: ";
  }
}
