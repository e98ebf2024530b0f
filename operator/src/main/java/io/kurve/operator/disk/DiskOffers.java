package io.kurve.operator.disk;

import io.fabric8.kubernetes.api.model.storage.VolumeAttachment;
import io.fabric8.kubernetes.api.model.storage.VolumeAttachmentSpec;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.ClusterInspection.DiskInfo;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskAgent.Obstacle;
import io.kurve.core.metadata.DiskAgent.ObstacleKind;
import io.kurve.core.metadata.DiskFiles;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.api.KurveDisk.Claim;
import io.kurve.operator.api.KurveDisk.State;
import io.kurve.operator.api.Reason;
import io.kurve.operator.disk.DiskInventory.ObservedDevice;
import io.kurve.operator.disk.Selection.Choice;
import io.kurve.operator.disk.Sharing.Verdict;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import io.kurve.operator.reconcile.DiskSites;
import io.kurve.operator.reconcile.Reconciliation;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Claims a disk that no cluster has claimed, or says why not (rule 28). */
final class DiskOffers {
  private final Reconciliation reconciliation;
  private final DiskInventory inventory;
  private final DiskSurvey survey;
  private final DiskStatuses statuses;
  private final StorageNodes storageNodes;
  private @Nullable Set<String> nodesWithForeignVolumes;

  DiskOffers(DiskSurvey survey, DiskStatuses statuses) {
    this.reconciliation = survey.reconciliation();
    this.inventory = survey.inventory();
    this.survey = survey;
    this.statuses = statuses;
    this.storageNodes = new StorageNodes(survey);
  }

  void offer(KurveDisk disk) {
    String node = disk.getSpec().node();
    if (disk.getSpec().confirmWipe() != null && survey.mayBeSwapped(disk)) {
      statuses.useUpConfirmation(disk);
    }
    if (!inventory.answered(disk)) {
      return;
    }
    FoundDisk now = inventory.of(disk).getFirst();
    if (!Selection.sees(reconciliation.spec(), now) || !survey.nodes().containsKey(node)) {
      return;
    }
    String domain =
        Owned.label(survey.nodes().get(node), reconciliation.spec().failureDomainLabel());
    Optional<Finding> against = against(disk, now, domain);
    if (against.isPresent()) {
      refuse(disk, against.get());
      return;
    }
    // Kubernetes has given a claim's volume to this cluster alone, so it needs no selector.
    Choice choice =
        Optional.ofNullable(disk.getSpec().volumeClaim())
            .<Choice>map(name -> new Choice.Selected(survey.volumes().poolOf(name), true))
            .orElseGet(() -> survey.choose(node, now));
    switch (choice) {
      case Choice.NotSelected(String why) -> {
        if (disk.getSpec().confirmWipe() != null && !isSelectedByAnyCluster(node, now)) {
          statuses.useUpConfirmation(disk);
        }
        leave(disk, Reason.NotSelected, why);
      }
      case Choice.Selected selected -> take(disk, now, domain, selected);
    }
  }

  private boolean isSelectedByAnyCluster(String node, FoundDisk now) {
    Selection.OnNode disk = survey.onNode(node, now);
    return Pages.stream(reconciliation.client().resources(KurveCluster.class))
        .map(KurveCluster::getSpec)
        .filter(spec ->
            disk.labels()
                .entrySet()
                .containsAll(
                    Objects.requireNonNullElse(
                            spec.chunkservers().nodeSelector(), Map.<String, String>of())
                        .entrySet()))
        .anyMatch(spec -> Selection.choose(spec, disk) instanceof Choice.Selected);
  }

  /** A confirmation was given for what the disk was then, and must not wait for a later day. */
  private void refuse(KurveDisk disk, Finding why) {
    statuses.useUpConfirmation(disk);
    statuses.write(disk, State.Ineligible, null, why);
  }

  private void leave(KurveDisk disk, Reason reason, String why) {
    statuses.write(disk, State.Discovered, null, Finding.not(reason, why));
  }

  private void take(KurveDisk disk, FoundDisk now, String domain, Choice.Selected selected) {
    boolean onClaim = DiskSites.isOnClaim(disk);
    Optional<DiskInfo> known = now.store().flatMap(store -> survey.registration(store::equals));
    // A disk with replicas returns to their pool, whichever pool selects it today.
    String pool =
        known
            .filter(info -> info.copysets() > 0)
            .map(info -> info.labels().pool())
            .orElse(selected.pool());
    Optional<String> zone = survey.zone(disk, domain, pool);
    boolean recovering = now.store().filter(survey.recovering()::contains).isPresent();
    Optional<String> unwanted =
        onClaim || now.store().isPresent()
            ? Optional.empty()
            : storageNodes.objectionTo(disk.getSpec().node());
    if (unwanted.isPresent()) {
      statuses.useUpConfirmation(disk);
      leave(disk, Reason.NotSelected, unwanted.get());
    } else if (now.store().isEmpty()
        && !selected.byName()
        && hasForeignVolumes(disk.getSpec().node())) {
      statuses.useUpConfirmation(disk);
      leave(
          disk,
          Reason.NotSelected,
          "another driver attaches volumes to this node, and a new volume looks like an empty"
              + " disk — select this disk by serial, WWN or its full by-id name");
    } else if (!recovering
        && (survey.registered().isEmpty() || (!onClaim && !survey.silentNodes().isEmpty()))) {
      leave(
          disk,
          Reason.ClusterNotReady,
          "the disk will be claimed when the MDS and the disk agents of all nodes respond");
    } else if (!recovering && !survey.pools().takesDisks(pool)) {
      leave(
          disk,
          Reason.ClusterNotReady,
          "the disk will be claimed when pool %s exists — see the cluster's condition %s"
              .formatted(pool, ClusterConditions.POOLS_READY));
    } else if (known.isEmpty() && zone.isEmpty() && survey.zoneLabel(pool).isPresent()) {
      refuse(disk, withoutLabel(survey.zoneLabel(pool).get()));
    } else if (onClaim || DiskFiles.isFile(now) || now.store().isPresent() || isAlone(disk, now)) {
      Claim claim =
          new Claim(
              reconciliation.name(),
              reconciliation.id().toString(),
              now.store().map(StoreId::value).orElseGet(UUID::randomUUID).toString(),
              domain,
              DiskLinks.best(now.names()),
              now.obstacle().isPresent(),
              // One that no MDS has heard of may be of an order that was cut off.
              known.isPresent() || recovering,
              pool.equals(Pool.DEFAULT) ? null : pool,
              zone.or(() -> known.flatMap(info -> info.labels().zone())).orElse(null));
      statuses.write(
          disk,
          State.Claimed,
          claim,
          claim.formatted()
              ? Finding.not(Reason.Joining, "the disk returns with store " + claim.storeId())
              : Finding.not(
                  Reason.Formatting, "the disk will be formatted as store " + claim.storeId()));
      storageNodes.countClaimed(disk);
    }
  }

  private static Finding withoutLabel(String label) {
    return Finding.not(
        Reason.NoFailureDomain,
        "the disk's node has no label " + label + " — add the label to the node");
  }

  /** Whether no other node sees the disk; if not, its status says why. */
  private boolean isAlone(KurveDisk disk, FoundDisk now) {
    switch (sharing(disk, now)) {
      case Verdict.Alone() -> {
        return true;
      }
      case Verdict.Shared(String place) -> {
        statuses.useUpConfirmation(disk);
        statuses.write(disk, State.Ineligible, statuses.facts(disk, place), null, shared(place));
      }
      case Verdict.SameData(String place) -> {
        statuses.useUpConfirmation(disk);
        statuses.write(
            disk,
            State.Ineligible,
            null,
            Finding.not(
                Reason.DuplicateIdentity,
                "%s is in use and has the same data, so it is this disk or a clone — stop using it there and confirm the wipe again; or, if it is a clone, overwrite the first and last MiB of this disk with zeros"
                    .formatted(place)));
      }
      case Verdict.Undecided(String why) ->
          statuses.write(
              disk,
              State.Discovered,
              null,
              Finding.not(
                  Reason.ClusterNotReady,
                  "it is not known yet whether another node sees this disk: " + why));
    }
    return false;
  }

  private static Finding shared(String place) {
    return Finding.not(
        Reason.DuplicateIdentity,
        "another node sees this disk, as %s — connect the disk to one node only; to repeat the test, delete this KurveDisk"
            .formatted(place));
  }

  private Verdict sharing(KurveDisk disk, FoundDisk now) {
    Optional<KurveDisk> silent = inventory.silentNamesake(now, reconciliation.id().toString());
    if (silent.isPresent()) {
      return new Verdict.Undecided(
          "node %s has a disk of the same name, and no disk agent answers there — bring the node back, or add it to chunkservers.nodeSelector; if it is gone, delete KurveDisk %s"
              .formatted(silent.get().getSpec().node(), Owned.name(silent.get())));
    }
    // A disk that is known to be shared is not written to again and again.
    return stillSharedWith(disk, now)
        .<Verdict>map(Verdict.Shared::new)
        .orElseGet(() ->
            new Sharing(survey.agents())
                .test(
                    new ObservedDevice(DiskSites.site(disk), now),
                    inventory.lookalikes(DiskSites.site(disk), now)));
  }

  /** The place that a test has found, unless its node has lost that device or is gone. */
  private Optional<String> stillSharedWith(KurveDisk disk, FoundDisk now) {
    return Optional.ofNullable(disk.getStatus())
        .map(status -> status.facts().sharedWith())
        .filter(place -> {
          String node = place.substring(0, place.indexOf(':'));
          return survey.found().containsKey(node)
              ? inventory.lookalikes(DiskSites.site(disk), now).stream()
                  .anyMatch(other -> other.place().equals(place))
              : survey.nodes().containsKey(node);
        });
  }

  /** Read after all agents have answered: an attachment is on record before its device appears. */
  private boolean hasForeignVolumes(String node) {
    if (nodesWithForeignVolumes == null) {
      nodesWithForeignVolumes =
          Pages.stream(reconciliation.client().resources(VolumeAttachment.class))
              .map(VolumeAttachment::getSpec)
              .filter(spec -> !spec.getAttacher().equals(VolumeHandle.CSI_DRIVER))
              .map(VolumeAttachmentSpec::getNodeName)
              .collect(Collectors.toSet());
    }
    return nodesWithForeignVolumes.contains(node);
  }

  private Optional<Finding> against(KurveDisk disk, FoundDisk now, String domain) {
    String identity = disk.getSpec().identity();
    if (DiskFiles.isPlanned(now)) {
      Optional<Finding> refusal =
          missingFile(disk)
              .or(() -> now.obstacle().map(one -> Finding.not(Reason.Refused, one.text())));
      if (refusal.isPresent()) {
        return refusal;
      }
    }
    List<String> places = inventory.duplicates(disk, now);
    // The paths of a multipath map are better explained by the map that holds them.
    if (!places.isEmpty() && now.obstacle().filter(one -> !one.kind().isContent()).isEmpty()) {
      return Optional.of(
          Finding.not(
              Reason.DuplicateIdentity,
              "%s is also found at %s — connect the disk to one node only, by one path or a multipath map; if the disk was moved, delete the KurveDisk of the old node"
                  .formatted(identity, places)));
    }
    Optional<Obstacle> obstacle =
        now.obstacle()
            .filter(
                one -> !one.kind().isContent() || !identity.equals(disk.getSpec().confirmWipe()));
    if (obstacle.isPresent()) {
      ObstacleKind kind = obstacle.get().kind();
      // Asking for another confirmation would hide why the last one was refused.
      return Optional.of(
          stillSharedWith(disk, now)
              .filter(_ -> kind.isContent())
              .map(DiskOffers::shared)
              .orElse(
                  Finding.not(reason(kind), obstacle.get().text() + " — " + remedy(disk, kind))));
    }
    return domain.isEmpty()
        ? Optional.of(withoutLabel(reconciliation.spec().failureDomainLabel()))
        : Optional.empty();
  }

  /**
   * A new file must not hide that the folder is not mounted. The MDS is asked, because it also
   * remembers a node's files after a reinstall.
   */
  private Optional<Finding> missingFile(KurveDisk planned) {
    String identity = planned.getSpec().identity();
    if (identity.equals(planned.getSpec().confirmWipe())) {
      return Optional.empty();
    }
    String name = Owned.name(planned);
    String siblings = name.substring(0, name.lastIndexOf('-') + 1);
    List<StoreId> present = inventory.all().flatMap(one -> one.disk().store().stream()).toList();
    return survey.registered().orElse(List.of()).stream()
        .filter(
            info -> info.diskName().startsWith(siblings) && info.copysets() > 0 && !info.draining())
        .filter(info -> present.stream().noneMatch(one -> one.isOrSucceeds(info.replica().store())))
        .findFirst()
        .map(info ->
            Finding.not(
                Reason.DiskMissing,
                "disk %s has replicas, but its file is not in the folder, so no file is created — check storage.folder.path, or mount the folder and delete the pod of the node's disk agent; if the file is lost: %s"
                    .formatted(info.diskName(), confirmation(planned))));
  }

  private static String confirmation(KurveDisk disk) {
    return "kubectl patch kurvedisk %s --type merge -p '{\"spec\":{\"confirmWipe\":\"%s\"}}'"
        .formatted(Owned.name(disk), disk.getSpec().identity());
  }

  private static String remedy(KurveDisk disk, ObstacleKind kind) {
    String confirm =
        "if the disk is selected and its contents may be destroyed: " + confirmation(disk);
    return switch (kind) {
      case PARTITION_TABLE -> "to use one partition, select that by its full byId name; " + confirm;
      case FILE_SYSTEM, LVM -> confirm;
      case FOREIGN_SIGNATURE ->
          "the data of an earlier Kurve cluster can be recovered (docs/operate/recover-from-disks.md); "
              + confirm;
      case MOUNTED ->
          "free the disk, or select a free partition, logical volume or multipath map by its full byId name";
      case NO_STABLE_NAME ->
          "give the disk a serial number in the hypervisor, or a link with a udev rule";
      case TOO_SMALL, READ_ONLY, UNREADABLE -> "resolve this, or use another disk";
    };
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
}
