package io.kurve.backup;

import io.kurve.backup.spi.ClusterAccess;
import io.kurve.client.BlockVolume;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.ByteRange;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.core.unit.Geometry;
import io.kurve.testkit.volume.VolumeFixture;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** A cluster in memory, with the calls that backups and restores make. */
final class MemoryCluster implements ClusterAccess {
  private record Taken(
      Snapshot snapshot, NavigableMap<Long, Long> blocks, Set<SnapshotId> ancestors) {}

  final AtomicLong readBytes = new AtomicLong();
  long freeBytes = Long.MAX_VALUE;
  String refusedSnapshots = "";

  /** The time of new snapshots, to form a group. */
  Optional<Instant> time = Optional.empty();

  /** Gets the name of each call to the MDS, and "write" for each write. */
  Consumer<String> beforeCall = _ -> {};

  private final ClusterId id;
  private final Map<VolumeId, MemoryVolume> volumes = new TreeMap<>();
  private final Map<SnapshotId, Taken> snapshots = new TreeMap<>();
  private final Map<VolumeId, Set<SnapshotId>> ancestors = new HashMap<>();
  private final Map<VolumeId, VolumeAdmin.InBin> bin = new HashMap<>();
  private final Set<SnapshotId> deleted = ConcurrentHashMap.newKeySet();
  private final SnapshotCalls snapshotCalls = new SnapshotCalls();
  private final VolumeCalls volumeCalls = new VolumeCalls();
  private long lastId;

  MemoryCluster(long number) {
    this.id = new ClusterId(new UUID(0, number));
  }

  MemoryVolume add(VolumeFixture fixture) {
    return add(fixture, Map.of());
  }

  private MemoryVolume add(VolumeFixture fixture, Map<Long, Long> blocks) {
    MemoryVolume volume = new MemoryVolume(fixture.id(new VolumeId(++lastId)).build(), blocks);
    volume.beforeWrite = () -> beforeCall.accept("write");
    volumes.put(volume.record.id(), volume);
    return volume;
  }

  Optional<MemoryVolume> active(String name) {
    return volumes.values().stream()
        .filter(volume ->
            volume.record.name().equals(name) && volume.record.state() == Volume.State.ACTIVE)
        .findFirst();
  }

  List<String> volumeNames() {
    return volumes.values().stream().map(volume -> volume.record.name()).toList();
  }

  void snapshot(MemoryVolume volume, String name) {
    Volume of = volume.record;
    SnapshotId snapshot = new SnapshotId(++lastId);
    Set<SnapshotId> earlier = ancestors.computeIfAbsent(of.id(), _ -> new HashSet<>());
    snapshots.put(
        snapshot,
        new Taken(
            new Snapshot(
                snapshot,
                of.id(),
                of.name(),
                name,
                of.sizeBytes(),
                of.logicalBlockBytes(),
                of.formatted(),
                time.orElse(Instant.ofEpochSecond(lastId)),
                Optional.empty(),
                Optional.empty(),
                of.masterKey()),
            new TreeMap<>(volume.blocks),
            Set.copyOf(earlier)));
    earlier.add(snapshot);
  }

  Snapshot newestSnapshot(String name) {
    return named(name).snapshot();
  }

  /** What the newest snapshot of this name showed, even if it is deleted. */
  Map<Long, Long> content(String name) {
    return named(name).blocks();
  }

  void drop(String name) {
    deleted.add(named(name).snapshot().id());
  }

  void rollBack(MemoryVolume volume, String name) {
    Taken taken = named(name);
    volume.blocks.clear();
    volume.blocks.putAll(taken.blocks());
    Set<SnapshotId> earlier = new HashSet<>(taken.ancestors());
    earlier.add(taken.snapshot().id());
    ancestors.put(volume.record.id(), earlier);
  }

  private Taken named(String name) {
    return snapshots.values().stream()
        .filter(taken -> taken.snapshot().name().equals(name))
        .toList()
        .getLast();
  }

  private <T> CompletionStage<T> call(String name, Supplier<T> answer) {
    beforeCall.accept(name);
    try {
      return CompletableFuture.completedStage(answer.get());
    } catch (KurveException refusal) {
      return CompletableFuture.failedStage(refusal);
    }
  }

  private CompletionStage<Void> run(String name, Runnable change) {
    return call(
            name,
            () -> {
              change.run();
              return true;
            })
        .thenAccept(_ -> {});
  }

  private static void refuseIf(boolean condition, ErrorCode code) {
    if (condition) {
      throw new KurveException(code, "the cluster answers " + code, "");
    }
  }

  private MemoryVolume byId(VolumeId volume) {
    return Objects.requireNonNull(volumes.get(volume));
  }

  @Override
  public ClusterId id() {
    return id;
  }

  @Override
  public Snapshots snapshots() {
    return snapshotCalls;
  }

  @Override
  public VolumeAdmin volumes() {
    return volumeCalls;
  }

  @Override
  public CompletionStage<BlockVolume> open(String volumeName) {
    return call(
        "open",
        () -> {
          MemoryVolume volume = active(volumeName).orElseThrow();
          volume.attached = true;
          return volume;
        });
  }

  @Override
  public CompletionStage<Void> recordFileSystem(BlockVolume opened, Volume.Formatted fileSystem) {
    return run(
        "recordFileSystem",
        () -> {
          MemoryVolume volume = byId(opened.volume().id());
          refuseIf(!volume.attached, ErrorCode.FENCED);
          volume.record =
              VolumeFixture.from(volume.record).formatted(Optional.of(fileSystem)).build();
        });
  }

  private final class SnapshotCalls implements Snapshots {
    private Stream<Snapshot> existing() {
      return snapshots.values().stream()
          .map(Taken::snapshot)
          .filter(one -> !deleted.contains(one.id()));
    }

    private Taken taken(SnapshotId snapshot) {
      return Objects.requireNonNull(snapshots.get(snapshot));
    }

    @Override
    public CompletionStage<List<Snapshot>> listSnapshots(Optional<VolumeId> volume) {
      return call(
          "listSnapshots",
          () ->
              existing().filter(one -> one.volume().equals(volume.orElse(one.volume()))).toList());
    }

    @Override
    public CompletionStage<Snapshot> snapshotById(SnapshotId snapshot) {
      return call(
          "snapshotById",
          () -> {
            refuseIf(deleted.contains(snapshot), ErrorCode.NOT_FOUND);
            return taken(snapshot).snapshot();
          });
    }

    @Override
    public CompletionStage<Snapshot> snapshotByName(String volumeName, String name) {
      return call(
          "snapshotByName",
          () -> {
            List<Snapshot> found =
                existing().filter(one -> one.fullName().equals(volumeName + "@" + name)).toList();
            refuseIf(found.isEmpty(), ErrorCode.NOT_FOUND);
            return found.getLast();
          });
    }

    /** Reports no change since a deleted snapshot, as a call that races with the folding may. */
    @Override
    public CompletionStage<List<ByteRange>> changedBlocks(
        SnapshotId snapshot, Optional<SnapshotId> since, long segmentIndex) {
      return call(
          "changedBlocks",
          () -> {
            refuseIf(
                since.isPresent() && !taken(snapshot).ancestors().contains(since.get()),
                ErrorCode.INVALID_ARGUMENT);
            if (since.filter(deleted::contains).isPresent()) {
              return List.of();
            }
            long start = segmentIndex * Geometry.SEGMENT_BYTES;
            long end = start + Geometry.SEGMENT_BYTES;
            Map<Long, Long> after = taken(snapshot).blocks().subMap(start, end);
            Map<Long, Long> before =
                since.isEmpty() ? Map.of() : taken(since.get()).blocks().subMap(start, end);
            return Stream.concat(before.keySet().stream(), after.keySet().stream())
                .filter(offset -> !Objects.equals(before.get(offset), after.get(offset)))
                .distinct()
                .sorted()
                .map(offset -> new ByteRange(offset, Geometry.BLOCK_BYTES))
                .toList();
          });
    }

    @Override
    public CompletionStage<Volume> createReader(String requestId, SnapshotId snapshot) {
      return call(
          "createReader",
          () -> {
            Taken taken = taken(snapshot);
            return add(
                    VolumeFixture.builder()
                        .name(requestId + lastId)
                        .sizeBytes(taken.snapshot().sizeBytes()),
                    taken.blocks())
                .record;
          });
    }

    @Override
    public CompletionStage<List<Snapshot>> createSnapshots(
        String requestId, List<VolumeId> volumes, String name, boolean group) {
      return call(
          "createSnapshots",
          () -> {
            refuseIf(name.matches(refusedSnapshots), ErrorCode.NO_SPACE);
            snapshot(byId(volumes.getFirst()), name);
            return List.of(named(name).snapshot());
          });
    }

    @Override
    public CompletionStage<Void> deleteSnapshot(SnapshotId snapshot) {
      return run("deleteSnapshot", () -> deleted.add(snapshot));
    }

    @Override
    public CompletionStage<Volume> cloneVolume(String requestId, NewClone clone) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletionStage<Volume> rollback(String requestId, SnapshotId snapshot) {
      return call(
          "rollback",
          () -> {
            Snapshot origin = taken(snapshot).snapshot();
            MemoryVolume volume = byId(origin.volume());
            refuseIf(volume.attached, ErrorCode.IN_USE);
            refuseIf(freeBytes == 0, ErrorCode.NO_SPACE);
            rollBack(volume, origin.name());
            volume.record = VolumeFixture.from(volume.record).formatted(origin.formatted()).build();
            return volume.record;
          });
    }

    @Override
    public CompletionStage<Void> flatten(VolumeId volume) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletionStage<Optional<CloneOrigin>> originOf(VolumeId volume) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletionStage<Map<VolumeId, CloneOrigin>> origins() {
      throw new UnsupportedOperationException();
    }
  }

  private final class VolumeCalls implements VolumeAdmin {
    @Override
    public CompletionStage<Volume> create(String requestId, NewVolume volume) {
      return call(
          "create",
          () -> {
            refuseIf(active(volume.name()).isPresent(), ErrorCode.ALREADY_EXISTS);
            refuseIf(volume.sizeBytes() > freeBytes, ErrorCode.NO_SPACE);
            return add(VolumeFixture.from(volume)).record;
          });
    }

    @Override
    public CompletionStage<List<VolumeUse>> list() {
      return call(
          "list",
          () ->
              volumes.values().stream()
                  .map(volume ->
                      new VolumeUse(
                          volume.record,
                          attachments(volume),
                          Optional.empty(),
                          Optional.ofNullable(bin.get(volume.record.id()))))
                  .toList());
    }

    private static List<Attachment> attachments(MemoryVolume volume) {
      return volume.attached
          ? List.of(
              new Attachment(
                  volume.attachment(),
                  volume.record.id(),
                  volume.record.name(),
                  "backup",
                  Instant.EPOCH,
                  Attachment.State.OPEN))
          : List.of();
    }

    @Override
    public CompletionStage<Void> delete(VolumeId id, Optional<Duration> retention) {
      return run(
          "delete",
          () -> {
            MemoryVolume volume = byId(id);
            refuseIf(volume.attached, ErrorCode.IN_USE);
            readBytes.addAndGet(volume.readBytes.get());
            volume.record = VolumeFixture.from(volume.record).state(Volume.State.DELETED).build();
            bin.put(
                id, new InBin(Instant.EPOCH, retention.orElse(VolumePolicy.STANDARD.retention())));
            if (retention.filter(Duration::isZero).isPresent()) {
              volumes.remove(id);
            }
          });
    }

    @Override
    public CompletionStage<Volume> undelete(VolumeId id, String name) {
      return call(
          "undelete",
          () -> {
            refuseIf(active(name).isPresent(), ErrorCode.ALREADY_EXISTS);
            MemoryVolume volume = byId(id);
            bin.remove(id);
            volume.record =
                VolumeFixture.from(volume.record).name(name).state(Volume.State.ACTIVE).build();
            return volume.record;
          });
    }

    @Override
    public CompletionStage<Void> fence(AttachmentId attachment) {
      return run("fence", () -> byId(new VolumeId(attachment.value())).attached = false);
    }

    @Override
    public CompletionStage<VolumeUse> info(String name) {
      return call(
          "info",
          () -> {
            refuseIf(active(name).isEmpty(), ErrorCode.NOT_FOUND);
            MemoryVolume volume = active(name).orElseThrow();
            return new VolumeUse(
                volume.record, attachments(volume), Optional.empty(), Optional.empty());
          });
    }

    @Override
    public CompletionStage<Volume> resize(String name, long sizeBytes) {
      return call(
          "resize",
          () -> {
            MemoryVolume volume = active(name).orElseThrow();
            volume.record = VolumeFixture.from(volume.record).sizeBytes(sizeBytes).build();
            return volume.record;
          });
    }

    @Override
    public CompletionStage<Void> purge(VolumeId volume) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletionStage<VolumePolicy> policy() {
      return call("policy", () -> VolumePolicy.STANDARD);
    }

    @Override
    public CompletionStage<VolumePolicy> changePolicy(PolicyChange change) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletionStage<Void> confirmClock() {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletionStage<Void> drain(ChunkserverId disk, boolean drains) {
      throw new UnsupportedOperationException();
    }
  }
}
