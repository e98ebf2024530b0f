package io.kurve.cli;

import static io.kurve.cli.FakeConnections.failed;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ByteRange;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.FormatUpgrade;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.SpaceUsage;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.core.metadata.VolumeSync;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** The snapshots, the used space and the format of {@link FakeConnections}. */
final class FakeSnapshots implements Snapshots, SpaceUsage, FormatUpgrade {
  final List<Snapshot> all = new ArrayList<>();
  final List<NewClone> clones = new ArrayList<>();
  final Map<VolumeId, CloneOrigin> origins = new HashMap<>();

  /** By segment. */
  final Map<Long, List<ByteRange>> changed = new HashMap<>();

  /** The percentages that a flattening reports, one for each question. */
  final Deque<Integer> flattenProgress = new ArrayDeque<>();

  Report usage = new Report(Map.of(), Map.of());
  ClusterFormat format = new ClusterFormat(2, 2);

  /** How all queries fail. */
  @Nullable ErrorCode failure;

  private final FakeConnections mds;
  private boolean flattening;
  private long lastSnapshot = 100;

  FakeSnapshots(FakeConnections mds) {
    this.mds = mds;
  }

  @Override
  public CompletionStage<List<Snapshot>> createSnapshots(
      String requestId, List<VolumeId> volumes, String name, boolean group) {
    Snapshot.Group together = new Snapshot.Group(new SnapshotId(lastSnapshot + 1), name);
    List<Snapshot> taken = new ArrayList<>();
    for (VolumeId id : volumes) {
      Volume volume = volume(id);
      taken.add(
          new Snapshot(
              new SnapshotId(++lastSnapshot),
              id,
              volume.name(),
              name,
              volume.sizeBytes(),
              volume.logicalBlockBytes(),
              Optional.empty(),
              mds.now,
              group ? Optional.of(together) : Optional.empty()));
    }
    all.addAll(taken);
    return answer(taken);
  }

  @Override
  public CompletionStage<VolumeSync.Progress> syncVolumes(
      String requestId, List<VolumeId> volumes) {
    return CompletableFuture.completedStage(VolumeSync.Progress.COMPLETE);
  }

  @Override
  public CompletionStage<List<Snapshot>> listSnapshots(Optional<VolumeId> volume) {
    return answer(
        all.stream().filter(one -> volume.map(one.volume()::equals).orElse(true)).toList());
  }

  @Override
  public CompletionStage<Snapshot> snapshotById(SnapshotId snapshot) {
    return answer(snapshot(snapshot));
  }

  @Override
  public CompletionStage<Snapshot> snapshotByName(String volumeName, String name) {
    return all.reversed().stream()
        .filter(one -> one.fullName().equals(volumeName + "@" + name))
        .findFirst()
        .map(this::answer)
        .orElseGet(() -> failed(ErrorCode.NOT_FOUND, "no such snapshot", "list them"));
  }

  @Override
  public CompletionStage<Void> deleteSnapshot(SnapshotId snapshot) {
    all.removeIf(one -> one.id().equals(snapshot));
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public CompletionStage<Volume> cloneVolume(String requestId, NewClone clone) {
    clones.add(clone);
    String origin =
        switch (clone.source()) {
          case Source.OfSnapshot source -> snapshot(source.snapshot()).fullName();
          case Source.OfVolume source -> volume(source.volume()).name();
        };
    return mds.volumes()
        .create(
            requestId, new NewVolume(clone.name(), clone.sizeBytes().orElse(1L << 30), 512, false))
        .thenApply(made -> {
          origins.put(made.id(), new CloneOrigin(origin, Optional.empty()));
          return made;
        });
  }

  @Override
  public CompletionStage<Volume> rollback(String requestId, SnapshotId snapshot) {
    if (!mds.attachments.isEmpty()) {
      return failed(ErrorCode.IN_USE, "the volume is attached", "detach it");
    }
    mds.changes.add("roll back to " + snapshot);
    return answer(volume(snapshot(snapshot).volume()));
  }

  @Override
  public CompletionStage<Void> flatten(VolumeId volume) {
    flattening = true;
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public CompletionStage<Optional<CloneOrigin>> originOf(VolumeId volume) {
    if (flattening) {
      Optional<Integer> percent = Optional.ofNullable(flattenProgress.poll());
      origins.computeIfPresent(
          volume, (_, old) -> percent.isEmpty() ? null : new CloneOrigin(old.name(), percent));
    }
    return answer(Optional.ofNullable(origins.get(volume)));
  }

  @Override
  public CompletionStage<Map<VolumeId, CloneOrigin>> origins() {
    return answer(Map.copyOf(origins));
  }

  @Override
  public CompletionStage<List<ByteRange>> changedBlocks(
      SnapshotId snapshot, Optional<SnapshotId> since, long segmentIndex) {
    mds.changes.add(
        "segment %d of %s since %s"
            .formatted(segmentIndex, snapshot, since.map(String::valueOf).orElse("zeros")));
    return answer(changed.getOrDefault(segmentIndex, List.of()));
  }

  @Override
  public CompletionStage<Volume> createReader(String requestId, SnapshotId snapshot) {
    throw new UnsupportedOperationException("readers are tested on a real MDS");
  }

  @Override
  public CompletionStage<Report> usage() {
    return answer(usage);
  }

  @Override
  public CompletionStage<ClusterFormat> format() {
    return answer(format);
  }

  @Override
  public CompletionStage<ClusterFormat> upgradeFormat(int version) {
    if (version > format.supported()) {
      return failed(ErrorCode.REFUSED, "cs-1 does not support the format", "upgrade it");
    }
    format = new ClusterFormat(version, format.supported());
    return answer(format);
  }

  private <T> CompletableFuture<T> answer(T value) {
    return failure == null
        ? CompletableFuture.completedFuture(value)
        : failed(failure, "the call failed", "try again");
  }

  private Volume volume(VolumeId id) {
    return mds.volumes.values().stream().filter(one -> one.id().equals(id)).findAny().orElseThrow();
  }

  private Snapshot snapshot(SnapshotId id) {
    return all.stream().filter(one -> one.id().equals(id)).findAny().orElseThrow();
  }
}
