package io.kurve.operator.failover;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.ResourceNotFoundException;
import io.kurve.core.failure.KurveException;
import io.kurve.operator.api.Reason;
import io.kurve.operator.engine.Engine;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Statuses;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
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
 * A deleted Node has no place for a plan. Its plan is kept in memory, and the next operator makes
 * another from the publications and VolumeAttachments that remain.
 *
 * <p>Only one thread of the leading operator calls this class.
 */
public final class Failover {

  private static final Logger LOG = LoggerFactory.getLogger(Failover.class);

  private final KubernetesClient client;
  private final KubeletLeases leases;
  private final NodeMarks marks;
  private final StorageClusters clusters;
  private final FailoverEvents events;
  private final Planner planner;
  private final Steps steps;
  private final DeletedNodes deletedNodes;

  /** The unfinished plans of deleted Nodes. */
  private final Map<String, Begun> begun = new TreeMap<>();

  private record Begun(Suspect.Deleted suspect, Plan plan) {}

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
    VolumeAttachments attachments = new VolumeAttachments(client);
    this.steps = new Steps(client, clock, leases, marks, attachments, clusters, events);
    this.deletedNodes = new DeletedNodes(client, clusters, attachments);
  }

  /** Does what can be done now. A node that fails to advance does not hold up the others. */
  public void reconcile() {
    clusters.beginPass();
    events.beginPass();
    Set<String> nodes = new TreeSet<>(leases.heartbeats().silentNodes(Suspect.SILENCE));
    Set<String> marked = Set.copyOf(marks.marked());
    nodes.addAll(marked);
    List<RuntimeException> unexpected = new ArrayList<>();
    for (String name : nodes) {
      attempt(
          "node " + name,
          unexpected,
          () ->
              Optional.ofNullable(client.nodes().withName(name).get())
                  .ifPresent(node -> reconcile(node, marked.contains(name))));
    }
    Map<String, Suspect.Deleted> deleted = new TreeMap<>();
    begun.forEach((name, one) -> deleted.put(name, one.suspect()));
    attempt(
        "deleted nodes",
        unexpected,
        () -> deletedNodes.find(leases.heartbeats()).forEach(one -> deleted.put(one.name(), one)));
    deleted.forEach((name, one) -> attempt("node " + name, unexpected, () -> reconcile(one)));
    // Only now, when every node has had its turn.
    if (!unexpected.isEmpty()) {
      RuntimeException last = unexpected.removeLast();
      unexpected.forEach(last::addSuppressed);
      throw last;
    }
  }

  private static void attempt(String subject, List<RuntimeException> unexpected, Runnable work) {
    try {
      work.run();
    } catch (KubernetesClientException | ResourceNotFoundException | KurveException e) {
      LOG.warn("the failover of {} will be retried: {}", subject, e.getMessage());
    } catch (RuntimeException e) {
      unexpected.add(e);
    }
  }

  private void reconcile(Suspect.Deleted suspect) {
    String name = suspect.name();
    Heartbeats heartbeats = leases.heartbeats();
    if (!begun.containsKey(name) && heartbeats.isSilent(name, Suspect.SILENCE)) {
      plan(suspect, heartbeats).ifPresent(plan -> begun.put(name, new Begun(suspect, plan)));
    }
    Begun current = begun.get(name);
    if (current != null && advance(suspect, current.plan())) {
      begun.remove(name);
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
    } else if (heartbeats.isSilent(name, Suspect.SILENCE)) {
      plan(new Suspect.Registered(node), heartbeats)
          .ifPresent(plan -> {
            marks.record(node, plan);
            run(node, plan);
          });
    } else if (marked && heartbeats.isAlive(name)) {
      marks.clear(node);
      events.tell(
          node,
          heartbeats.version(name),
          Reason.NodeReturned,
          "the node responds again and takes new pods");
    }
  }

  private Optional<Plan> plan(Suspect suspect, Heartbeats heartbeats) {
    return planner
        .plan(suspect, heartbeats)
        .filter(plan -> !leases.hasRenewed(suspect.name(), plan.lease()));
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
    if (advance(new Suspect.Registered(node), plan)) {
      marks.forgetPlan(node);
    }
  }

  /** Returns whether the plan is finished. */
  private boolean advance(Suspect suspect, Plan plan) {
    try {
      return steps.run(suspect, plan);
    } catch (KurveException e) {
      events.tell(
          suspect.node(), plan.lease(), Reason.FailoverWaits, "the fence waits: " + e.oneLine());
      return false;
    }
  }
}
