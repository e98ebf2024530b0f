package io.kurve.mds.metrics;

import io.kurve.core.metadata.ClusterInspection.Activity;
import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.metrics.ClusterFigures.Details;
import io.kurve.mds.metrics.ClusterFigures.PoolUse;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.topology.PoolLayout;
import io.kurve.mds.volume.PoolSpace;
import io.kurve.mds.volume.PoolSpaces;
import io.kurve.mds.volume.VolumeSpace;
import io.kurve.protocol.control.MdsServices;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Gathers the cluster's figures from memory. Scrapes that arrive meanwhile share the result. */
public final class Census {
  private final LeaderContext context;
  private final FailureDetector detector;
  private final PoolSpaces spaces;
  private final MdsServices services;
  private final BooleanSupplier metadataIsCurrent;
  private CompletableFuture<Optional<ClusterFigures>> running =
      CompletableFuture.completedFuture(Optional.empty());

  public Census(
      LeaderContext context,
      FailureDetector detector,
      PoolSpaces spaces,
      MdsServices services,
      BooleanSupplier metadataIsCurrent) {
    this.context = context;
    this.detector = detector;
    this.spaces = spaces;
    this.services = services;
    this.metadataIsCurrent = metadataIsCurrent;
  }

  /** Empty in a leader's first seconds, when it still takes dead disks for online. */
  public CompletionStage<Optional<ClusterFigures>> take() {
    if (running.isDone()) {
      running =
          context
              .gate()
              .read(detector::heardOfAll)
              .thenCompose(heard ->
                  heard
                      ? services
                          .inspection()
                          .status()
                          .thenCompose(this::complete)
                          .thenApply(Optional::of)
                      : CompletableFuture.completedStage(Optional.<ClusterFigures>empty()))
              .toCompletableFuture();
    }
    return running;
  }

  private CompletionStage<ClusterFigures> complete(ClusterStatus status) {
    return metadataIsCurrent.getAsBoolean()
        ? details().thenApply(details -> new ClusterFigures(status, Optional.of(details)))
        : CompletableFuture.completedStage(new ClusterFigures(status, Optional.empty()));
  }

  private CompletionStage<Details> details() {
    var pools = after(CompletableFuture.completedFuture(true), services.pools()::listPools);
    var uses = after(pools, () -> context.gate().read(this::poolUses));
    var disks = after(uses, services.inspection()::disks);
    var rebuild = after(disks, () -> services.inspection().activity().thenApply(Activity::rebuild));
    var scrub = after(rebuild, services.scrubbing()::scrubStatus);
    var volumes = after(scrub, services.volumes()::list);
    var snapshots = after(volumes, () -> services.snapshots().listSnapshots(Optional.empty()));
    return after(snapshots, services.fileSystems()::listFileSystems)
        .thenApply(fileSystems ->
            new Details(
                pools.resultNow(),
                uses.resultNow(),
                disks.resultNow(),
                rebuild.resultNow(),
                scrub.resultNow(),
                volumes.resultNow(),
                snapshots.resultNow(),
                fileSystems));
  }

  /** Each read has its own turn of the loop, so that heartbeats wait for one at most (ADR 110). */
  private <T> CompletableFuture<T> after(
      CompletableFuture<?> previous, Supplier<CompletionStage<T>> read) {
    return previous.thenComposeAsync(_ -> read.get(), context.loop());
  }

  private List<PoolUse> poolUses() {
    return spaces.all().stream().map(this::use).toList();
  }

  private PoolUse use(VolumeSpace volumes) {
    PoolSpace space = volumes.pool();
    PoolLayout pool = space.layout();
    List<Integer> byMissing = new ArrayList<>(Collections.nCopies(pool.replicas() + 1, 0));
    for (CopysetRecord copyset : pool.copysets()) {
      int missing = Math.max(0, pool.replicas() - detector.votersServingLately(copyset));
      byMissing.set(missing, byMissing.get(missing) + 1);
    }
    return new PoolUse(
        pool.name(),
        space.stored() * Geometry.CHUNK_BYTES,
        space.extents() * Geometry.CHUNK_BYTES,
        volumes.reserveBytes(List.of()),
        byMissing);
  }
}
