package io.kurve.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.backup.spi.Slices;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Ancestry;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.FileSystemSnapshots;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.object.Bucket;
import io.kurve.core.object.InspectableStore;
import io.kurve.core.security.DataKey;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.security.WrappedKey;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The file system "fs" in a cluster in memory, with its MDS's snapshots and its metaserver's pins.
 * Its metadata is the rig's volume, and its files are a set of slices.
 */
final class MemoryFileSystem implements FileSystemSnapshots {
  static final Bucket BUCKET = Bucket.parse("http://localhost/bucket/p");

  final Rig rig;
  final FileSystemPrefix prefix;
  final Set<Slices.Slice> slices = new LinkedHashSet<>();
  final SortedMap<SnapshotId, FileSystemSnapshot> snapshots = new TreeMap<>();

  /** The pins whose snapshots are deleted. */
  final SortedSet<Long> releaseOrders = new TreeSet<>();

  Optional<MemoryVolume> data = Optional.empty();
  Ancestry ancestry = Ancestry.NONE;
  Optional<WrappedKey> wrappedKey = Optional.empty();
  Optional<DataKey> volumeKey = Optional.empty();
  private final long id;

  MemoryFileSystem(Rig rig, long id) {
    this.rig = rig;
    this.id = id;
    this.prefix = new FileSystemPrefix(rig.cluster.id(), new UUID(7, id));
  }

  SharedFileSystem record() {
    return record(
        id,
        prefix.uuid(),
        "fs",
        data.isEmpty() ? Optional.of(BUCKET) : Optional.empty(),
        ancestry,
        wrappedKey);
  }

  static SharedFileSystem record(
      long id,
      UUID uuid,
      String name,
      Optional<Bucket> bucket,
      Ancestry ancestry,
      Optional<WrappedKey> wrappedKey) {
    SharedFileSystem.BackingVolume volume =
        new SharedFileSystem.BackingVolume(new VolumeId(1), "hidden", Rig.GIB);
    return new SharedFileSystem(
        id,
        uuid,
        name,
        Rig.GIB,
        bucket,
        SharedFileSystem.CacheMode.BACK,
        volume,
        bucket.isEmpty() ? Optional.of(volume) : Optional.empty(),
        SharedFileSystem.State.READY,
        Instant.EPOCH,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Pool.DEFAULT,
        SharedFileSystem.NEWEST_FORMAT,
        ancestry,
        wrappedKey);
  }

  /** Returns the wrapped key, as this version of the master key "default" has wrapped it. */
  WrappedKey encrypt(int version) {
    volumeKey = Optional.of(new DataKey(new byte[DataKey.BYTES]));
    wrappedKey =
        Optional.of(
            new WrappedKey(
                new MasterKeyName("default"),
                version,
                new UUID(1, 2),
                Bytes.copyOf(new byte[] {1})));
    return wrappedKey.get();
  }

  /** Every third slice is all zeros. */
  static byte[] content(Slices.Slice slice) {
    byte[] content = new byte[slice.length()];
    if (slice.id() % 3 != 0) {
      new Random(slice.id()).nextBytes(content);
    }
    return content;
  }

  RecoveryPoints points(InspectableStore view) {
    return new RecoveryPoints(rig.repository(view), prefix, volumeKey);
  }

  /** Changes the metadata, and makes a point. */
  long addPoint(InspectableStore view, int keep) {
    rig.now = rig.now.plusSeconds(1);
    rig.volume.set(4096L * (snapshots.size() % 3), rig.now.getEpochSecond());
    return points(view)
        .add(
            rig.cluster,
            this,
            record(),
            ancestry.ancestors(),
            Map.of(),
            rig.key,
            keep,
            rig.progress);
  }

  /** Does what a metaserver does with the orders. */
  void releasePins(InspectableStore view) {
    releaseOrders.removeIf(pin -> points(view).retire(pin).isEmpty());
    assertThat(points(view).collectGarbage()).isEmpty();
  }

  FileSystemSnapshot snapshot(String name, FileSystemSnapshot.Kind kind) {
    Snapshot metadata = cut(rig.volume, name);
    FileSystemSnapshot snapshot =
        new FileSystemSnapshot(
            metadata.id(),
            id,
            "fs",
            name,
            kind,
            Rig.GIB,
            metadata.created(),
            Optional.empty(),
            Optional.of(metadata),
            data.map(volume -> cut(volume, name + "-data")),
            record());
    snapshots.put(snapshot.id(), snapshot);
    return snapshot;
  }

  private Snapshot cut(MemoryVolume volume, String name) {
    rig.cluster.snapshot(volume, name);
    return rig.cluster.newestSnapshot(name);
  }

  @Override
  public CompletionStage<Taken> createFileSystemSnapshots(String requestId, NewSnapshots wanted) {
    return CompletableFuture.completedStage(
        new Taken(List.of(snapshot(wanted.name(), wanted.kind())), List.of()));
  }

  @Override
  public CompletionStage<List<FileSystemSnapshot>> listFileSystemSnapshots(Optional<Long> any) {
    return CompletableFuture.completedStage(List.copyOf(snapshots.values()));
  }

  @Override
  public CompletionStage<Void> deleteFileSystemSnapshot(SnapshotId snapshot) {
    snapshots.remove(snapshot);
    releaseOrders.add(snapshot.value());
    return CompletableFuture.allOf();
  }

  @Override
  public CompletionStage<Void> dropBlockSnapshots(SnapshotId point) {
    snapshots.computeIfPresent(
        point,
        (_, old) -> {
          rig.cluster.drop(old.name());
          return new FileSystemSnapshot(
              point,
              id,
              "fs",
              old.name(),
              old.kind(),
              old.quotaBytes(),
              old.created(),
              old.group(),
              Optional.empty(),
              Optional.empty(),
              old.source());
        });
    return CompletableFuture.allOf();
  }

  @Override
  public CompletionStage<FileSystemSnapshot> fileSystemSnapshotById(SnapshotId snapshot) {
    throw new UnsupportedOperationException();
  }

  @Override
  public CompletionStage<FileSystemSnapshot> fileSystemSnapshotByName(
      String fileSystem, String name) {
    throw new UnsupportedOperationException();
  }

  @Override
  public CompletionStage<SharedFileSystem> cloneFileSystem(String requestId, NewClone clone) {
    throw new UnsupportedOperationException();
  }

  @Override
  public CompletionStage<SharedFileSystem> adoptFileSystem(String requestId, Adoption adoption) {
    throw new UnsupportedOperationException();
  }

  @Override
  public CompletionStage<SharedFileSystem> rollbackFileSystem(
      String requestId, SnapshotId snapshot) {
    throw new UnsupportedOperationException();
  }

  @Override
  public CompletionStage<SharedFileSystem> currentFileSystem(long anyId) {
    throw new UnsupportedOperationException();
  }

  @Override
  public CompletionStage<Void> flattenFileSystem(long anyId) {
    throw new UnsupportedOperationException();
  }

  @Override
  public CompletionStage<SharedFileSystem> upgradeFileSystem(long anyId, int maxFormat) {
    throw new UnsupportedOperationException();
  }

  @Override
  public CompletionStage<Void> releasePin(long fileSystem, long pin) {
    throw new UnsupportedOperationException();
  }
}
