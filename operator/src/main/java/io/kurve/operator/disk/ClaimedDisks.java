package io.kurve.operator.disk;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.ClusterInspection.DiskInfo;
import io.kurve.core.metadata.ClusterInspection.DiskState;
import io.kurve.core.metadata.DiskAgent;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskAgent.Obstacle;
import io.kurve.core.metadata.DiskAgent.ObstacleKind;
import io.kurve.core.metadata.DiskFiles;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.api.KurveDisk.Claim;
import io.kurve.operator.api.KurveDisk.State;
import io.kurve.operator.api.Reason;
import io.kurve.operator.disk.Selection.Choice;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.reconcile.DiskSites;
import io.kurve.operator.reconcile.Reconciliation;
import java.util.List;
import java.util.Optional;

/** Formats each disk that the cluster has claimed once, and then reports its state (rule 28). */
final class ClaimedDisks {
  private static final Finding JOINING =
      Finding.not(Reason.Joining, "the disk's chunkserver is starting");

  private final Reconciliation reconciliation;
  private final DiskInventory inventory;
  private final DiskSurvey survey;
  private final DiskStatuses statuses;

  ClaimedDisks(DiskSurvey survey, DiskStatuses statuses) {
    this.reconciliation = survey.reconciliation();
    this.inventory = survey.inventory();
    this.survey = survey;
    this.statuses = statuses;
  }

  void keepOwn(KurveDisk disk, Claim claim) {
    statuses.useUpConfirmation(disk);
    if (claim.formatted()) {
      watch(disk, claim);
    } else if (claim.overwrite() && survey.mayBeSwapped(disk)) {
      // The order stays: it finishes a store that was begun, and is refused for anything else.
      statuses.write(
          disk,
          State.Preparing,
          claim.unconfirmed(),
          Finding.not(
              Reason.Formatting,
              "the disk went away while it was being formatted — if it still holds other data when it returns, confirm the wipe again"));
    } else {
      format(disk, claim);
    }
  }

  private void format(KurveDisk disk, Claim claim) {
    DiskAgent agent = survey.agents().get(DiskSites.site(disk));
    if (agent == null) {
      return;
    }
    if (disk.getStatus().state() == State.Claimed) {
      statuses.write(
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
      statuses.write(disk, State.Preparing, claim.done(), JOINING);
    } else if (List.of(ErrorCode.REFUSED, ErrorCode.NOT_FOUND, ErrorCode.IN_USE)
        .contains(failure.get().code())) {
      // It is not what it was when the order was given: neither order nor confirmation may stay.
      statuses.write(
          disk, State.Ineligible, null, Finding.not(Reason.Refused, failure.get().oneLine()));
    } else {
      statuses.write(
          disk,
          State.Preparing,
          claim,
          Finding.not(Reason.Formatting, "the disk is being formatted: " + failure.get().text()));
    }
  }

  private void watch(KurveDisk disk, Claim claim) {
    StoreId store = StoreId.parse(claim.storeId());
    List<FoundDisk> seen = inventory.of(disk);
    String replace =
        "put the original disk back; otherwise its data is rebuilt on other disks, and deleting"
            + " this KurveDisk allows the disk to be claimed again";
    if (inventory.answered(disk)
        && DiskLinks.isFile(claim.link())
        && seen.stream().allMatch(DiskFiles::isPlanned)) {
      statuses.write(
          disk,
          State.Failed,
          disk.getStatus().facts(),
          claim,
          Finding.not(
              Reason.DiskMissing,
              "the file %s is missing, and is not created again — mount its folder, and delete the pod of the node's disk agent; if the file is lost or was drained, delete this KurveDisk"
                  .formatted(claim.link())));
    } else if (inventory.answered(disk) && seen.isEmpty()) {
      statuses.write(
          disk,
          State.Failed,
          claim,
          Finding.not(
              Reason.DiskMissing, "the disk is no longer present on its node — " + replace));
    } else if (!seen.isEmpty() && seen.stream().noneMatch(one -> mayBe(one, claim))) {
      String holds =
          seen.getFirst()
              .store()
              .map(other -> "it holds store " + other)
              .or(() -> seen.getFirst().obstacle().map(Obstacle::text))
              .orElse("it is empty");
      statuses.write(
          disk,
          State.Failed,
          claim,
          Finding.not(
              Reason.WrongContent,
              "the disk should hold store %s, but %s; nothing is formatted — %s"
                  .formatted(store, holds, replace)));
    } else {
      Claim linked = followed(claim, seen);
      // A label that is missing for a while must not restart the chunkserver.
      Claim current =
          survey
              .zone(disk, claim.failureDomain(), claim.poolName())
              .map(linked::inZone)
              .orElse(linked);
      survey
          .registration(claim::covers)
          .ifPresentOrElse(
              info -> report(disk, current, info),
              () -> {
                if (!current.equals(claim)) {
                  statuses.write(disk, State.Preparing, current, JOINING);
                }
              });
    }
  }

  /** With a link that leads to the disk today. */
  private static Claim followed(Claim claim, List<FoundDisk> seen) {
    return seen.size() == 1
            && seen.getFirst().store().isPresent()
            && !DiskLinks.leadsTo(claim.link(), seen.getFirst().names())
        ? claim.movedTo(DiskLinks.best(seen.getFirst().names()))
        : claim;
  }

  /** A busy disk may keep its agent waiting while it serves its chunkserver. */
  private boolean mayBe(FoundDisk disk, Claim claim) {
    return disk.store().filter(claim::covers).isPresent()
        || (disk.obstacle().filter(one -> one.kind() == ObstacleKind.UNREADABLE).isPresent()
            && survey
                .registration(claim::covers)
                .filter(info -> info.state() == DiskState.ONLINE)
                .isPresent());
  }

  private void report(KurveDisk disk, Claim claim, DiskInfo info) {
    String see =
        " — see pod "
            + reconciliation.manifests().chunkserverName(disk)
            + "-0, and the cluster's status.problems";
    switch (info.state()) {
      case ONLINE ->
          statuses.write(
              disk,
              State.Active,
              claim,
              Finding.good(
                  "the disk is online as "
                      + info.replica().chunkserver()
                      + growth(statuses.facts(disk, null))
                      + otherPool(disk, claim)));
      case UNSTABLE, OFFLINE ->
          statuses.write(
              disk,
              State.Active,
              claim,
              Finding.not(Reason.DiskOffline, "the disk's chunkserver is unresponsive" + see));
      case FAILED, UNCONFIRMED ->
          statuses.write(
              disk,
              State.Failed,
              claim,
              Finding.not(Reason.DiskFailed, "the MDS reports the disk as " + info.state() + see));
    }
  }

  /** Empty unless the spec now selects the disk for another pool than its own. */
  private String otherPool(KurveDisk disk, Claim claim) {
    List<FoundDisk> seen = DiskSites.isOnClaim(disk) ? List.of() : inventory.of(disk);
    return !seen.isEmpty()
            && Selection.choose(
                    reconciliation.spec(), survey.onNode(disk.getSpec().node(), seen.getFirst()))
                instanceof Choice.Selected selected
            && !selected.pool().equals(claim.poolName())
        ? "; it stays in pool %s, although pool %s selects it — to move it, see docs/operate/pools.md"
            .formatted(claim.poolName(), selected.pool())
        : "";
  }

  private static String growth(KurveDisk.Facts facts) {
    return facts.unused() == null
        ? ""
        : "; %s of it is unused, because it was enlarged after it was formatted — to use that space, drain the disk and format it again (docs/start/choose-disks.md)"
            .formatted(facts.unused());
  }
}
