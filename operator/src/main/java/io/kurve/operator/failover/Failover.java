package io.kurve.operator.failover;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kurve.core.failure.KurveException;
import io.kurve.operator.api.FailoverSpec;
import io.kurve.operator.api.Reason;
import io.kurve.operator.engine.Engine;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Statuses;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes each node through a failover. The state is on the Node object, so any operator can go on.
 *
 * <pre>
 *   unmarked ── kubelet silent, leases and sessions lapsed ──> has a plan ── steps done ──> tainted
 *       ^                                                          ^                         │ │
 *       │                                                          └─── more pods can move ──┘ │
 *       └─────────────────────────────── the kubelet renews its Lease ─────────────────────────┘
 * </pre>
 *
 * Only one thread of the leading operator calls this class.
 */
public final class Failover {

  private static final Logger LOG = LoggerFactory.getLogger(Failover.class);

  private static final Duration SUSPECT = Duration.ofSeconds(FailoverSpec.SHORTEST_TIMEOUT_SECONDS);

  private final KubernetesClient client;
  private final KubeletLeases leases;
  private final NodeMarks marks;
  private final StorageClusters clusters;
  private final FailoverEvents events;
  private final Planner planner;
  private final Steps steps;

  /**
   * @param connect opens a connection to the KurveCluster of that name
   */
  public Failover(
      KubernetesClient client,
      InstantSource clock,
      KubeletLeases leases,
      Function<String, Optional<Engine>> connect) {
    this.client = client;
    this.leases = leases;
    this.marks = new NodeMarks(client);
    this.clusters = new StorageClusters(client, connect);
    this.events = new FailoverEvents(new Statuses(client, clock));
    this.planner = new Planner(client, clusters, events);
    this.steps = new Steps(client, clock, leases, marks, clusters, events);
  }

  /** Does what can be done now. A node that fails to advance does not hold up the others. */
  public void reconcile() {
    clusters.beginPass();
    events.beginPass();
    Set<String> nodes = new TreeSet<>(leases.heartbeats().silentNodes(SUSPECT));
    Set<String> marked = Set.copyOf(marks.marked());
    nodes.addAll(marked);
    Optional<RuntimeException> unexpected = Optional.empty();
    for (String name : nodes) {
      try {
        Optional.ofNullable(client.nodes().withName(name).get())
            .ifPresent(node -> reconcile(node, marked.contains(name)));
      } catch (KubernetesClientException | KurveException e) {
        LOG.warn("the failover of node {} will be retried: {}", name, e.getMessage());
      } catch (RuntimeException e) {
        unexpected.ifPresent(e::addSuppressed);
        unexpected = Optional.of(e);
      }
    }
    // Only now, when every node has had its turn.
    if (unexpected.isPresent()) {
      throw unexpected.get();
    }
  }

  private void reconcile(Node node, boolean marked) {
    String name = Owned.name(node);
    Heartbeats heartbeats = leases.heartbeats();
    Optional<String> recorded = NodeMarks.planText(node);
    if (marked && clusters.noneExists()) {
      // The operator may be uninstalled next, and then nothing would remove the taint.
      marks.clear(node);
    } else if (recorded.isPresent()) {
      Plan.parse(recorded.get()).ifPresentOrElse(plan -> run(node, plan), () -> discardPlan(node));
    } else if (heartbeats.isSilent(name, SUSPECT)) {
      planner
          .plan(node, heartbeats)
          .filter(plan -> !leases.hasRenewed(name, plan.lease()))
          .ifPresent(plan -> {
            marks.record(node, plan);
            run(node, plan);
          });
    } else if (marked && heartbeats.isAlive(name)) {
      marks.clear(node);
      events.tell(
          node,
          heartbeats.version(name).orElseThrow(),
          Reason.NodeReturned,
          "the node responds again and takes new pods");
    }
  }

  /** If the node is down, the next pass makes a new plan. */
  private void discardPlan(Node node) {
    events.tell(
        node,
        "",
        Reason.FailoverSkipped,
        "the node's failover plan is malformed, and is discarded — check who edits the node's annotations");
    marks.forgetPlan(node);
  }

  private void run(Node node, Plan plan) {
    try {
      steps.run(node, plan);
    } catch (KurveException e) {
      events.tell(node, plan.lease(), Reason.FailoverWaits, "the fence waits: " + e.oneLine());
    }
  }
}
