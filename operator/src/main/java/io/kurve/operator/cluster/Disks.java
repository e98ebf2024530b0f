package io.kurve.operator.cluster;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.storage.VolumeAttachment;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.ClusterInspection.DiskInfo;
import io.kurve.core.metadata.ClusterInspection.DiskState;
import io.kurve.core.metadata.DiskAgent;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskAgent.Obstacle;
import io.kurve.core.metadata.DiskAgent.ObstacleKind;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.api.KurveDisk.Claim;
import io.kurve.operator.api.KurveDisk.State;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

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
 */
final class Disks {

  private static final int LONGEST_NAME = 200;

  private final Reconciliation reconciliation;
  private final Map<String, DiskAgent> agents;
  private final Map<String, Node> nodes = new TreeMap<>();

  /** By node, of those whose agent has answered. */
  private final Map<String, List<FoundDisk>> found = new TreeMap<>();

  private final List<KurveDisk> objects;
  private final Optional<List<DiskInfo>> registered;

  /**
   * @param registered empty while no MDS answers: then no disk is taken
   */
  Disks(Reconciliation reconciliation, Optional<List<DiskInfo>> registered) {
    this.reconciliation = reconciliation;
    this.registered = registered;
    this.agents = reconciliation.agents();
    this.objects =
        new ArrayList<>(reconciliation.client().resources(KurveDisk.class).list().getItems());
    reconciliation.storageNodes().forEach(node -> nodes.put(Owned.name(node), node));
  }

  /** Returns the cluster's own. */
  List<KurveDisk> reconcile() {
    ask();
    found.forEach((node, disks) ->
        disks.stream()
            .filter(disk -> Selection.sees(reconciliation.spec(), disk))
            .forEach(disk -> ensureObject(node, disk)));
    for (KurveDisk disk : List.copyOf(objects)) {
      if (claim(disk).isEmpty()) {
        offer(disk);
      }
      ownClaim(reconciliation, disk).ifPresent(claim -> keepOwn(disk, claim));
    }
    return objects.stream().filter(disk -> ownClaim(reconciliation, disk).isPresent()).toList();
  }

  static Optional<Claim> claim(KurveDisk disk) {
    return Optional.ofNullable(disk.getStatus()).map(KurveDisk.Status::claim);
  }

  static Optional<Claim> ownClaim(Reconciliation reconciliation, KurveDisk disk) {
    return claim(disk).filter(claim -> claim.clusterId().equals(reconciliation.id().toString()));
  }

  private void ask() {
    Map<String, CompletionStage<List<FoundDisk>>> answers = new TreeMap<>();
    agents.forEach((node, agent) -> answers.put(node, agent.disks()));
    answers.forEach(
        (node, answer) -> Answer.of(answer).value().ifPresent(disks -> found.put(node, disks)));
  }

  /**
   * Nodes that could have a disk and have not said which: one of them may be a second way to a
   * disk.
   */
  List<String> silentNodes() {
    return nodes.values().stream()
        .filter(node -> reconciliation.takesPods(node, PodRole.CHUNKSERVER))
        .map(Owned::name)
        .filter(node -> !found.containsKey(node))
        .toList();
  }

  private void ensureObject(String node, FoundDisk disk) {
    KurveDisk.Spec spec = new KurveDisk.Spec(node, disk.names().identity(), null);
    if (objects.stream()
        .anyMatch(one ->
            one.getSpec().node().equals(node)
                && one.getSpec().identity().equals(spec.identity()))) {
      return;
    }
    String whole = node + "-" + spec.identity();
    String plain =
        whole.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]+", "-").replaceAll("-$", "");
    boolean free =
        plain.length() <= LONGEST_NAME
            && objects.stream().noneMatch(one -> Owned.name(one).equals(plain));
    KurveDisk object = new KurveDisk();
    object
        .getMetadata()
        .setName(
            free
                ? plain
                : plain.substring(0, Math.min(plain.length(), LONGEST_NAME))
                    + "-"
                    + Owned.digest(node + "/" + spec.identity()));
    object.setSpec(spec);
    objects.add(reconciliation.client().resource(object).create());
  }

  private List<FoundDisk> seen(KurveDisk disk) {
    return found.getOrDefault(disk.getSpec().node(), List.of()).stream()
        .filter(one -> one.names().identity().equals(disk.getSpec().identity()))
        .toList();
  }

  private void offer(KurveDisk disk) {
    String node = disk.getSpec().node();
    if (!found.containsKey(node)) {
      return;
    }
    if (seen(disk).isEmpty()) {
      reconciliation
          .client()
          .resource(disk)
          .lockResourceVersion(disk.getMetadata().getResourceVersion())
          .delete();
      objects.remove(disk);
      return;
    }
    FoundDisk now = seen(disk).getFirst();
    if (!Selection.sees(reconciliation.spec(), now) || !nodes.containsKey(node)) {
      return;
    }
    String domain = Owned.label(nodes.get(node), reconciliation.spec().failureDomainLabel());
    Optional<Finding> against = against(disk, now, domain);
    Optional<String> objection = Selection.objection(reconciliation.spec(), now);
    if (against.isPresent()) {
      // It was given for what the disk was then, and must not wait for the day when it is
      // unmounted.
      useUpConfirmation(disk);
      write(disk, State.Ineligible, null, against.get());
    } else if (objection.isPresent()) {
      write(disk, State.Discovered, null, Finding.not(Reason.NotSelected, objection.get()));
    } else if (now.store().isEmpty()
        && !Selection.names(reconciliation.spec(), now)
        && hasForeignVolumes(node)) {
      write(
          disk,
          State.Discovered,
          null,
          Finding.not(
              Reason.NotSelected,
              "another driver attaches volumes to this node, and a new volume looks like an empty"
                  + " disk — select this disk by serial, WWN or its full by-id name"));
    } else if (registered.isEmpty() || !silentNodes().isEmpty()) {
      write(
          disk,
          State.Discovered,
          null,
          Finding.not(
              Reason.ClusterNotReady,
              "the disk will be claimed when the MDS and the disk agents of all nodes respond"));
    } else {
      Claim claim =
          new Claim(
              reconciliation.name(),
              reconciliation.id().toString(),
              now.store().map(StoreId::value).orElseGet(UUID::randomUUID).toString(),
              domain,
              now.names().links().getFirst(),
              now.obstacle().isPresent(),
              // One that no MDS has heard of may be of an order that was cut off.
              now.store().flatMap(this::registration).isPresent());
      write(
          disk,
          State.Claimed,
          claim,
          Finding.not(Reason.Formatting, "the disk will be formatted as store " + claim.storeId()));
    }
  }

  /** Read after the agent has answered: an attachment is on record before its device appears. */
  private boolean hasForeignVolumes(String node) {
    return reconciliation.client().resources(VolumeAttachment.class).list().getItems().stream()
        .anyMatch(one ->
            one.getSpec().getNodeName().equals(node)
                && !one.getSpec().getAttacher().equals(Teardown.DRIVER));
  }

  private Optional<Finding> against(KurveDisk disk, FoundDisk now, String domain) {
    String identity = disk.getSpec().identity();
    List<String> places = places(identity);
    if (places.size() > 1) {
      return Optional.of(
          Finding.not(
              Reason.DuplicateIdentity,
              "%s is found at %s — connect the disk to one node only, by one path; if the disk was moved, delete the KurveDisk of the old node"
                  .formatted(identity, places)));
    }
    Optional<Obstacle> obstacle =
        now.obstacle()
            .filter(
                one -> !one.kind().isContent() || !identity.equals(disk.getSpec().confirmWipe()));
    if (obstacle.isPresent()) {
      String cure =
          obstacle.get().kind().isContent()
              ? "if the contents may be destroyed: kubectl patch kurvedisk %s --type merge -p '{\"spec\":{\"confirmWipe\":\"%s\"}}'"
                  .formatted(Owned.name(disk), identity)
              : "resolve this, or use another disk";
      return Optional.of(
          Finding.not(reason(obstacle.get().kind()), obstacle.get().text() + " — " + cure));
    }
    return domain.isEmpty()
        ? Optional.of(
            Finding.not(
                Reason.NoFailureDomain,
                "the disk's node has no label "
                    + reconciliation.spec().failureDomainLabel()
                    + " — add the label to the node"))
        : Optional.empty();
  }

  /** Where it is found now, and where it was last on nodes that are silent. */
  private List<String> places(String identity) {
    List<String> places = new ArrayList<>();
    found.forEach((node, disks) ->
        disks.stream()
            .filter(one -> one.names().identity().equals(identity))
            .forEach(one -> places.add(node + ":" + one.names().path())));
    objects.stream()
        .map(KurveDisk::getSpec)
        .filter(other -> other.identity().equals(identity) && !found.containsKey(other.node()))
        .forEach(other -> places.add(other.node()));
    return places;
  }

  private static Reason reason(ObstacleKind kind) {
    return switch (kind) {
      case PARTITION_TABLE -> Reason.PartitionTable;
      case FILE_SYSTEM -> Reason.FileSystem;
      case LVM -> Reason.Lvm;
      case FOREIGN_SIGNATURE -> Reason.ForeignSignature;
      case MOUNTED -> Reason.Mounted;
      case TOO_SMALL -> Reason.TooSmall;
      case READ_ONLY -> Reason.ReadOnly;
      case UNREADABLE -> Reason.Unreadable;
      case NO_STABLE_NAME -> Reason.NoStableName;
    };
  }

  /** Left there, it would count for whatever the disk holds next. */
  private void useUpConfirmation(KurveDisk disk) {
    if (disk.getSpec().confirmWipe() != null) {
      disk.setSpec(new KurveDisk.Spec(disk.getSpec().node(), disk.getSpec().identity(), null));
      disk.setMetadata(reconciliation.client().resource(disk).update().getMetadata());
    }
  }

  private void keepOwn(KurveDisk disk, Claim claim) {
    useUpConfirmation(disk);
    if (claim.formatted()) {
      watch(disk, claim);
    } else {
      format(disk, claim);
    }
  }

  private void format(KurveDisk disk, Claim claim) {
    DiskAgent agent = agents.get(disk.getSpec().node());
    if (agent == null) {
      return;
    }
    if (disk.getStatus().state() == State.Claimed) {
      write(
          disk,
          State.Preparing,
          claim,
          Finding.not(Reason.Formatting, "the disk is being formatted"));
    }
    Optional<KurveException> failure =
        Answer.failureOf(
            agent.format(
                disk.getSpec().identity(), StoreId.parse(claim.storeId()), claim.overwrite()));
    if (failure.isEmpty()) {
      write(
          disk,
          State.Preparing,
          claim.done(),
          Finding.not(Reason.Joining, "the disk's chunkserver is starting"));
    } else if (List.of(ErrorCode.REFUSED, ErrorCode.NOT_FOUND, ErrorCode.IN_USE)
        .contains(failure.get().code())) {
      // It is not what it was when the order was given: neither order nor confirmation may stay.
      write(disk, State.Ineligible, null, Finding.not(Reason.Refused, failure.get().oneLine()));
    } else {
      write(
          disk,
          State.Preparing,
          claim,
          Finding.not(Reason.Formatting, "the disk is being formatted: " + failure.get().text()));
    }
  }

  private void watch(KurveDisk disk, Claim claim) {
    StoreId store = StoreId.parse(claim.storeId());
    List<FoundDisk> seen = seen(disk);
    String replace =
        "put the original disk back; otherwise its data is rebuilt on other disks, and deleting"
            + " this KurveDisk allows the disk to be claimed again";
    if (found.containsKey(disk.getSpec().node()) && seen.isEmpty()) {
      write(
          disk,
          State.Failed,
          claim,
          Finding.not(
              Reason.DiskMissing, "the disk is no longer present on its node — " + replace));
    } else if (!seen.isEmpty() && seen.stream().noneMatch(one -> mayBe(one, store))) {
      String holds =
          seen.getFirst()
              .store()
              .map(other -> "it holds store " + other)
              .or(() -> seen.getFirst().obstacle().map(Obstacle::text))
              .orElse("it is empty");
      write(
          disk,
          State.Failed,
          claim,
          Finding.not(
              Reason.WrongContent,
              "the disk should hold store %s, but %s; nothing is formatted — %s"
                  .formatted(store, holds, replace)));
    } else {
      registration(store).ifPresent(info -> report(disk, claim, info));
    }
  }

  /** A busy disk may keep its agent waiting while it serves its chunkserver. */
  private boolean mayBe(FoundDisk disk, StoreId store) {
    return disk.store().equals(Optional.of(store))
        || (disk.obstacle().filter(one -> one.kind() == ObstacleKind.UNREADABLE).isPresent()
            && registration(store).filter(info -> info.state() == DiskState.ONLINE).isPresent());
  }

  private Optional<DiskInfo> registration(StoreId store) {
    return registered.orElse(List.of()).stream()
        .filter(info -> info.replica().store().equals(store))
        .findFirst();
  }

  private void report(KurveDisk disk, Claim claim, DiskInfo info) {
    String see =
        " — see pod "
            + reconciliation.manifests().chunkserverName(disk)
            + "-0, and the cluster's status.problems";
    switch (info.state()) {
      case ONLINE ->
          write(
              disk,
              State.Active,
              claim,
              Finding.good("the disk is online as " + info.replica().chunkserver()));
      case UNSTABLE, OFFLINE ->
          write(
              disk,
              State.Active,
              claim,
              Finding.not(Reason.DiskOffline, "the disk's chunkserver is unresponsive" + see));
      case FAILED, UNCONFIRMED ->
          write(
              disk,
              State.Failed,
              claim,
              Finding.not(Reason.DiskFailed, "the MDS reports the disk as " + info.state() + see));
    }
  }

  private void write(KurveDisk disk, State state, @Nullable Claim claim, Finding ready) {
    KurveDisk.Facts facts =
        seen(disk).stream()
            .findFirst()
            .map(now ->
                new KurveDisk.Facts(
                    Quantities.of(now.sizeBytes()), now.model(), now.names().path()))
            .orElseGet(() -> disk.getStatus().facts());
    reconciliation
        .context()
        .statuses()
        .write(
            disk,
            KurveDisk.Status::conditions,
            Map.of(Condition.READY, ready),
            conditions -> new KurveDisk.Status(state, facts, claim, conditions));
  }
}
