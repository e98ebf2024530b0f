package io.kurve.operator.disk;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.Pod;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.ClusterInspection.DiskInfo;
import io.kurve.core.metadata.DiskAgent;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskFiles;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.Pods;
import io.kurve.operator.pool.PoolSetup;
import io.kurve.operator.reconcile.AbsenceTimers;
import io.kurve.operator.reconcile.DiskOwnership;
import io.kurve.operator.reconcile.DiskSites;
import io.kurve.operator.reconcile.Reconciliation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * A cluster's disks, from being found to being formatted once (rule 28).
 *
 * <pre>
 *   found ──> Ineligible (why)          found with a store of this cluster ──────────────┐
 *     │          │ confirmWipe                                                           │
 *     v          v                                                                       v
 *   Discovered ──selected──> Claimed ──> Preparing ──agent: done──> Preparing, formatted ──> Active
 *                  the order is recorded:    │ agent: refused            │ other content, gone,
 *                  this store on this disk   └─> Ineligible              └─ errors ──> Failed
 * </pre>
 *
 * Each arrow is a status that is written before anything follows from it. Nothing leads from
 * "formatted" back to an order, and only a formatted disk gets a chunkserver.
 *
 * <p>This class keeps a KurveDisk for each disk that is found. {@link DiskOffers} takes it to
 * Claimed, and {@link ClaimedDisks} from there on.
 */
public final class Disks {
  private static final int LONGEST_NAME = 200;

  private final Reconciliation reconciliation;

  /** By site, of those whose agent has answered. */
  private final Map<String, List<FoundDisk>> found = new TreeMap<>();

  private final Map<String, Pod> agentPods;
  private final List<KurveDisk> objects;
  private final DiskInventory inventory;
  private final DiskVolumes volumes;
  private final DiskSurvey survey;
  private final DiskOffers offers;
  private final ClaimedDisks claimed;

  /**
   * @param registered empty while no MDS answers: then no disk is formatted
   * @param recovering the stores that a recovery from the disks claims without an MDS
   */
  public Disks(
      Reconciliation reconciliation,
      Optional<List<DiskInfo>> registered,
      PoolSetup pools,
      Set<StoreId> recovering) {
    this.reconciliation = reconciliation;
    Map<String, DiskAgent> agents = reconciliation.agents();
    this.agentPods = reconciliation.agentPods();
    this.objects = new ArrayList<>(Pages.all(reconciliation.client().resources(KurveDisk.class)));
    this.volumes = new DiskVolumes(reconciliation);
    this.inventory = new DiskInventory(found, objects);
    Map<String, Node> nodes = new TreeMap<>();
    reconciliation.storageNodes().forEach(node -> nodes.put(Owned.name(node), node));
    this.survey =
        new DiskSurvey(
            reconciliation,
            agents,
            nodes,
            found,
            inventory,
            volumes,
            pools,
            registered,
            recovering);
    survey.ask();
    DiskStatuses statuses = new DiskStatuses(survey);
    this.offers = new DiskOffers(survey, statuses);
    this.claimed = new ClaimedDisks(survey, statuses);
  }

  /** Call this before {@link #reconcile}. */
  public void followDepartures(AbsenceTimers timers) {
    objects.removeAll(new NodeDepartures(survey).follow(timers));
  }

  /** Returns the cluster's own. */
  public List<KurveDisk> reconcile() {
    found.forEach((site, disks) ->
        disks.stream()
            .filter(disk -> Selection.sees(reconciliation.spec(), disk))
            .forEach(disk -> ensureObject(site, disk)));
    // Under maxNodes, the nodes that Kurve depends on anyway get the disks.
    Set<String> withEtcd = Pods.nodesOf(reconciliation.owned().of(Pod.class, PodRole.ETCD));
    for (KurveDisk disk :
        objects.stream()
            .sorted(Comparator.comparing(one -> !withEtcd.contains(one.getSpec().node())))
            .toList()) {
      if (DiskOwnership.claim(disk).isEmpty() && !isForeignFile(disk)) {
        offer(disk);
      }
    }
    // Afterwards: a disk that is being formatted can't be compared with those of other nodes.
    for (KurveDisk disk : objects) {
      DiskOwnership.ownClaim(reconciliation, disk).ifPresent(claim -> claimed.keepOwn(disk, claim));
    }
    return objects.stream()
        .filter(disk -> DiskOwnership.ownClaim(reconciliation, disk).isPresent())
        .toList();
  }

  /** See {@link DiskSurvey#silentNodes}. */
  public List<String> silentNodes() {
    return survey.silentNodes();
  }

  /** Whether each selector matches a disk; empty while that can't be known. */
  public Optional<Finding> selectors() {
    if (found.isEmpty() || !survey.silentNodes().isEmpty()) {
      return Optional.empty();
    }
    for (Node node : survey.nodes().values()) {
      String name = Owned.name(node);
      Optional<Finding> problem =
          Optional.ofNullable(found.get(name))
              .flatMap(
                  disks -> survey.folder().problem(name, node.getMetadata().getLabels(), disks));
      if (problem.isPresent()) {
        return problem;
      }
    }
    List<String> unmatched =
        Selection.unmatched(
            reconciliation.spec(),
            inventory
                .all()
                .filter(one -> DiskSites.claimAt(one.site()).isEmpty())
                .map(one -> survey.onNode(one.site(), one.disk()))
                .toList(),
            reconciliation.client().getKubernetesSerialization()::asJson);
    return Optional.of(
        unmatched.isEmpty()
            ? Finding.good("each selector matches a disk")
            : Finding.not(
                Reason.NoSuchDisk,
                "no disk matches %s — compare with `kubectl get kurvedisks -o wide` and the links in /dev/disk of the storage nodes"
                    .formatted(String.join(", or ", unmatched))));
  }

  private void ensureObject(String site, FoundDisk disk) {
    if (inventory.hasObject(site, disk)) {
      return;
    }
    String node = nodeOf(site);
    Optional<String> volumeClaim = DiskSites.claimAt(site);
    String identity = disk.names().identity();
    String plain =
        volumeClaim
            .orElse(node + "-" + identity)
            .toLowerCase(Locale.ROOT)
            .replaceAll("[^a-z0-9]+", "-")
            .replaceAll("-$", "");
    String name = plain;
    // A disk that has left its by-path link keeps the name that was made of that link.
    for (String salt = node + "/" + identity; !isFree(name, plain); salt += "/") {
      name = plain.substring(0, Math.min(plain.length(), LONGEST_NAME)) + "-" + Owned.digest(salt);
    }
    KurveDisk object = new KurveDisk();
    object.getMetadata().setName(name);
    object.setSpec(new KurveDisk.Spec(node, identity, null, volumeClaim.orElse(null)));
    if (volumeClaim.isPresent()) {
      object.getMetadata().setLabels(Map.of(Owned.CLUSTER, reconciliation.name()));
    }
    objects.add(reconciliation.client().resource(object).create());
  }

  /** Only the agents of its own cluster see a file. */
  private boolean isForeignFile(KurveDisk disk) {
    String identity = disk.getSpec().identity();
    return DiskFiles.isFile(identity) && !DiskFiles.isFileOf(reconciliation.id(), identity);
  }

  private String nodeOf(String site) {
    Pod agent = Objects.requireNonNull(agentPods.get(site), site);
    return agent.getSpec().getNodeName();
  }

  /** Whether a KurveDisk that no cluster has claimed stands for nothing any more. */
  private boolean isGone(KurveDisk disk) {
    if (inventory.answered(disk)) {
      // A claim's agent may have moved to another failure domain.
      return inventory.of(disk).isEmpty()
          || !nodeOf(DiskSites.site(disk)).equals(disk.getSpec().node());
    }
    return DiskOwnership.isOfOwnVolume(reconciliation, disk)
        && !volumes.wanted().contains(disk.getSpec().volumeClaim());
  }

  private boolean isFree(String name, String plain) {
    return (plain.length() <= LONGEST_NAME || !name.equals(plain))
        && objects.stream().noneMatch(one -> Owned.name(one).equals(name));
  }

  private void offer(KurveDisk disk) {
    if (isGone(disk)) {
      reconciliation
          .client()
          .resource(disk)
          .lockResourceVersion(disk.getMetadata().getResourceVersion())
          .delete();
      objects.remove(disk);
      return;
    }
    offers.offer(disk);
  }
}
