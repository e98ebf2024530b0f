package io.kurve.mds.snapshot;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.SnapshotStep;
import io.kurve.core.metadata.Snapshots;
import io.kurve.mds.cluster.ClusterLimits;
import io.kurve.mds.cluster.IdKind;
import io.kurve.mds.cluster.Ids;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.space.SnapshotAdmission;
import io.kurve.mds.state.Change;
import io.kurve.mds.volume.AttachmentTable;
import io.kurve.mds.volume.LostData;
import io.kurve.mds.volume.SnapshotRecord;
import io.kurve.mds.volume.SnapshotRecord.State;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.mds.volume.VolumeRules;
import io.kurve.mds.volume.VolumeTable;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes snapshots of several volumes at one instant (rules 40, 41 and 43).
 *
 * <pre>
 *   (1) one transaction: the snapshots are TAKING and the epochs rise; no segment is mapped now
 *   (2) Cut in every copyset of the volumes: writes are held
 *   (3) when all have cut, Release in every copyset: did the hold last?
 *   (4) all did, and the space is confirmed: one transaction makes the snapshots READY
 *       otherwise they are dropped, and taken again in the next epoch
 * </pre>
 */
final class Cuts {
  private static final Logger LOG = LoggerFactory.getLogger(Cuts.class);

  /** Each attempt can pause the volumes' writes for {@link SnapshotStep#LONGEST_HOLD}. */
  private static final int ATTEMPTS = 3;

  private final LeaderContext context;
  private final AttachmentTable attachmentTable;
  private final SnapshotTable snapshotTable;
  private final VolumeTable volumeTable;
  private final LostData lostData;
  private final Catalog catalog;
  private final CopysetCalls calls;
  private final Turns turns;
  private final Drops drops;
  private final SnapshotAdmission admission;

  Cuts(
      LeaderContext context,
      Catalog catalog,
      CopysetCalls calls,
      Turns turns,
      Drops drops,
      SnapshotAdmission admission) {
    this.context = context;
    this.attachmentTable = context.table(AttachmentTable.class);
    this.snapshotTable = context.table(SnapshotTable.class);
    this.volumeTable = context.table(VolumeTable.class);
    this.lostData = new LostData(context.image());
    this.catalog = catalog;
    this.calls = calls;
    this.turns = turns;
    this.drops = drops;
    this.admission = admission;
  }

  /**
   * @param name empty for a hidden snapshot
   * @param fileSystems present if volumes of file systems take part; returns the changes that
   *     complete the snapshots of those file systems
   */
  record Order(
      String requestId,
      List<VolumeId> volumes,
      String name,
      boolean group,
      Optional<Function<List<SnapshotRecord>, List<Change>>> fileSystems) {
    Order(String requestId, List<VolumeId> volumes, String name, boolean group) {
      this(requestId, volumes, name, group, Optional.empty());
    }

    static Order hidden(VolumeId volume) {
      return new Order("", List.of(volume), "", false);
    }

    boolean isHidden() {
      return name.isEmpty();
    }
  }

  /** The caller must have the turn of the volumes. */
  CompletionStage<List<SnapshotRecord>> take(Order order) {
    return context
        .gate()
        .read(() -> takenBefore(order))
        .thenCompose(
            taken -> taken.isEmpty() ? attempt(order, 1) : CompletableFuture.completedStage(taken));
  }

  private List<SnapshotRecord> takenBefore(Order order) {
    if (order.isHidden()) {
      return List.of();
    }
    List<SnapshotRecord> taken =
        catalog
            .listed()
            .filter(snapshot -> snapshot.request().id().equals(order.requestId()))
            .toList();
    if (taken.isEmpty()) {
      return taken;
    }
    List<SnapshotRecord> matching =
        order.volumes().stream()
            .flatMap(volume -> catalog.listed(volume).filter(taken::contains))
            .filter(snapshot -> snapshot.name().equals(order.name()))
            .filter(snapshot -> snapshot.request().group().isPresent() == order.group())
            .toList();
    if (matching.size() != taken.size() || matching.size() != order.volumes().size()) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS,
          "the same request id already created snapshot "
              + catalog.fullName(taken.getFirst())
              + " with different parameters",
          "use a new request id for another snapshot");
    }
    return matching;
  }

  private CompletionStage<List<SnapshotRecord>> attempt(Order order, int number) {
    return context
        .gate()
        .write(() -> decideBegin(order))
        .thenCompose(taking ->
            holdAndRelease(taking)
                .thenCompose(failure ->
                    failure.isEmpty()
                        ? admission
                            .confirm(taking)
                            .thenCompose(
                                _ -> context.gate().write(() -> decideFinish(order, taking)))
                        : retake(order, number, failure.get())));
  }

  private CompletionStage<List<SnapshotRecord>> retake(Order order, int failedAttempt, String why) {
    return turns
        .discardUnfinished(order.volumes())
        .thenCompose(_ -> {
          // A Drop also ends the holds that are left.
          drops.resume();
          if (failedAttempt == ATTEMPTS) {
            throw new KurveException(
                ErrorCode.UNAVAILABLE,
                "no snapshot of "
                    + names(order)
                    + " was taken in "
                    + ATTEMPTS
                    + " attempts: "
                    + why,
                "see `kurve cluster status`, then try again");
          }
          LOG.warn("taking the snapshot of {} again: {}", names(order), why);
          return attempt(order, failedAttempt + 1);
        });
  }

  private String names(Order order) {
    return order.volumes().stream()
        .map(id ->
            volumeTable
                .volume(snapshotTable.currentId(id))
                .map(VolumeRecord::name)
                .orElse(id.toString()))
        .collect(Collectors.joining(", "));
  }

  private Decision<List<SnapshotRecord>> decideBegin(Order order) {
    // Within a turn, only this decision can have written them, with an unknown outcome.
    List<SnapshotRecord> begun =
        order.volumes().stream()
            .flatMap(volume -> snapshotTable.snapshotsOf(snapshotTable.currentId(volume)).stream())
            .filter(snapshot -> snapshot.state() == State.TAKING)
            .toList();
    if (!begun.isEmpty()) {
      return Decision.reply(begun);
    }
    catalog.requireFormat();
    List<VolumeRecord> volumes =
        order.volumes().stream()
            .map(
                order.fileSystems().isPresent()
                    ? catalog::backingOrUserVolume
                    : catalog::userVolume)
            .toList();
    if (Set.copyOf(volumes).size() < volumes.size()) {
      throw VolumeRules.invalid(
          "a volume is named twice in the group " + names(order), "name each volume once");
    }
    volumes.forEach(volume -> check(volume, order));
    admission.require(volumes, order.name());

    Ids.Taken ids = context.ids().take(IdKind.GENERAL, volumes.size());
    SnapshotRecord.Request request =
        new SnapshotRecord.Request(
            order.requestId(),
            order.name(),
            order.group() ? Optional.of(new SnapshotId(ids.first())) : Optional.empty(),
            context.now().truncatedTo(ChronoUnit.MILLIS));
    ClusterLimits.checkSnapshots(order.name(), snapshotTable.snapshots().size() + volumes.size());
    List<SnapshotRecord> taking = new ArrayList<>();
    List<Change> changes = new ArrayList<>(ids.changes());
    for (VolumeRecord volume : volumes) {
      taking.add(
          new SnapshotRecord(
              new SnapshotId(ids.first() + taking.size()),
              volume.id(),
              volume.sequence(),
              request,
              SnapshotRecord.Content.of(volume, attachmentTable.provision(volume.id())),
              State.TAKING,
              Optional.empty()));
      changes.add(new Change.Put(taking.getLast()));
      changes.add(new Change.Put(volume.withSequence(volume.sequence() + 1)));
    }
    return new Decision<>(changes, () -> taking);
  }

  private void check(VolumeRecord volume, Order order) {
    if (catalog.listed(volume.id()).anyMatch(snapshot -> snapshot.name().equals(order.name()))) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS,
          "snapshot " + volume.name() + "@" + order.name() + " exists already",
          "choose another name, or delete that snapshot first");
    }
    long hidden =
        snapshotTable.snapshotsOf(volume.id()).stream()
            .filter(snapshot -> snapshot.state() == State.HIDDEN)
            .count();
    if (catalog.listed(volume.id()).count() + hidden >= Snapshots.MOST_PER_VOLUME) {
      throw new KurveException(
          ErrorCode.NO_SPACE,
          "volume "
              + volume.name()
              + " has reached the limit of "
              + Snapshots.MOST_PER_VOLUME
              + " snapshots"
              + (hidden == 0 ? "" : ", of which " + hidden + " are hidden and kept for clones"),
          hidden == 0
              ? "delete a snapshot first"
              : "delete a snapshot, or flatten or delete a clone");
    }
    lostData.requireIntact(volume);
    calls.requireQuorums(
        "volume " + volume.name() + " can't be snapshotted", volumeTable.everGranted(volume.id()));
  }

  /** One snapshot in one copyset. */
  private record Hold(CopysetId copyset, long epoch, Lineage lineage) {}

  /** Ends with the reason why the copysets were not all held at once; empty if they were. */
  private CompletionStage<Optional<String>> holdAndRelease(List<SnapshotRecord> taking) {
    List<Hold> holds = new ArrayList<>();
    for (SnapshotRecord snapshot : taking) {
      Lineage lineage = lineageAfter(snapshot);
      lostData
          .liveCopysets(snapshot.volume())
          .forEach(copyset -> holds.add(new Hold(copyset, snapshot.epoch(), lineage)));
    }
    return CopysetCalls.all(
            holds.stream().map(hold -> send(hold, new SnapshotStep.Cut(hold.epoch()))))
        .thenCompose(_ ->
            CopysetCalls.all(
                holds.stream().map(hold -> send(hold, new SnapshotStep.Release(hold.epoch())))))
        .thenApply(releases ->
            releases.stream()
                .filter(release -> !release.value())
                .findFirst()
                .map(release ->
                    release.copyset().id() + " resumed writes before all copysets were held"))
        .exceptionally(failure -> {
          if (LeaderContext.cause(failure) instanceof KurveException unanswered) {
            return Optional.of(unanswered.text());
          }
          throw new CompletionException(failure);
        });
  }

  private CompletionStage<CopysetCalls.Answer<Boolean>> send(Hold hold, SnapshotStep step) {
    return calls.step(hold.copyset(), hold.lineage(), step, SnapshotStep.LONGEST_HOLD);
  }

  private Lineage lineageAfter(SnapshotRecord snapshot) {
    Lineage before = snapshotTable.lineage(volumeTable.volume(snapshot.volume()).orElseThrow());
    List<Long> epochs = new ArrayList<>(before.snapshots());
    epochs.add(snapshot.epoch());
    return new Lineage(snapshot.volume(), snapshot.epoch() + 1, epochs, before.origin());
  }

  private Decision<List<SnapshotRecord>> decideFinish(Order order, List<SnapshotRecord> taking) {
    List<SnapshotRecord> finished = new ArrayList<>();
    List<Change> changes = new ArrayList<>();
    for (SnapshotRecord begun : taking) {
      // After an unknown outcome, the snapshot may be finished and even deleted already.
      Optional<SnapshotRecord> stored =
          snapshotTable.snapshot(begun.id()).filter(snapshot -> snapshot.state() == State.TAKING);
      // Before the cut, the volume may have grown, or its mkfs may have ended and data followed.
      SnapshotRecord.Content content =
          SnapshotRecord.Content.of(
              volumeTable.volume(begun.volume()).orElseThrow(),
              attachmentTable.provision(begun.volume()));
      finished.add(
          stored
              .orElse(begun)
              .withContent(content)
              .in(order.isHidden() ? State.HIDDEN : State.READY));
      if (stored.isPresent()) {
        changes.add(new Change.Put(finished.getLast()));
      }
    }
    if (!changes.isEmpty()) {
      order.fileSystems().ifPresent(finish -> changes.addAll(finish.apply(finished)));
    }
    return new Decision<>(changes, () -> finished);
  }
}
