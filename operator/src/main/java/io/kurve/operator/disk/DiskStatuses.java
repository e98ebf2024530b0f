package io.kurve.operator.disk;

import io.kurve.core.unit.Geometry;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.api.KurveDisk.Claim;
import io.kurve.operator.api.KurveDisk.State;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Quantities;
import io.kurve.operator.reconcile.Reconciliation;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Writes to KurveDisks: their status, and the end of a confirmation to wipe. */
final class DiskStatuses {
  private final Reconciliation reconciliation;
  private final DiskInventory inventory;
  private final DiskVolumes volumes;

  DiskStatuses(DiskSurvey survey) {
    this.reconciliation = survey.reconciliation();
    this.inventory = survey.inventory();
    this.volumes = survey.volumes();
  }

  /** Left there, it would count for whatever the disk holds next. */
  void useUpConfirmation(KurveDisk disk) {
    if (disk.getSpec().confirmWipe() != null) {
      disk.setSpec(disk.getSpec().unconfirmed());
      disk.setMetadata(reconciliation.client().resource(disk).update().getMetadata());
    }
  }

  KurveDisk.Facts facts(KurveDisk disk, @Nullable String sharedWith) {
    return inventory.of(disk).stream()
        .findFirst()
        .map(now ->
            new KurveDisk.Facts(
                Quantities.of(now.sizeBytes()),
                now.model(),
                now.names().path(),
                now.unusedBytes() == 0 ? null : Quantities.of(now.unusedBytes()),
                sharedWith))
        .orElseGet(() -> lastFacts(disk));
  }

  /** No agent watches a claim that is in use, so the claim says whether it has grown. */
  private KurveDisk.Facts lastFacts(KurveDisk disk) {
    KurveDisk.Facts last = disk.getStatus().facts();
    String volumeClaim = disk.getSpec().volumeClaim();
    if (volumeClaim == null) {
      return last;
    }
    long unused = volumes.sizeBytes(volumeClaim) - Quantities.bytes(last.size());
    return new KurveDisk.Facts(
        last.size(),
        last.model(),
        last.path(),
        unused >= Geometry.CHUNK_BYTES ? Quantities.of(unused) : last.unused(),
        null);
  }

  void write(KurveDisk disk, State state, @Nullable Claim claim, Finding ready) {
    String sharedWith =
        claim != null || disk.getStatus() == null ? null : disk.getStatus().facts().sharedWith();
    write(disk, state, facts(disk, sharedWith), claim, ready);
  }

  void write(
      KurveDisk disk, State state, KurveDisk.Facts facts, @Nullable Claim claim, Finding ready) {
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
