package io.kurve.backup;

import static io.kurve.core.failure.Stages.await;

import io.kurve.backup.spi.ClusterAccess;
import io.kurve.client.BlockVolume;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A volume's snapshot as the source of a backup.
 *
 * @param siblings the snapshots of the same volume that exist
 * @param isPart whether the volume belongs to a file system
 */
record SnapshotSource(
    Repository repository,
    ClusterAccess cluster,
    Snapshot snapshot,
    Supplier<List<Snapshot>> siblings,
    boolean isPart)
    implements BackupSource {

  /** The source for a volume of a file system, whose snapshots are listed separately. */
  static SnapshotSource ofPart(
      Repository repository,
      ClusterAccess cluster,
      FileSystemSnapshot snapshot,
      List<FileSystemSnapshot> siblings,
      Function<FileSystemSnapshot, Optional<Snapshot>> part) {
    Snapshot own = part.apply(snapshot).orElseThrow();
    List<Snapshot> ofSameVolume =
        siblings.stream()
            .flatMap(sibling -> part.apply(sibling).stream())
            .filter(other -> other.volume().equals(own.volume()))
            .toList();
    return new SnapshotSource(repository, cluster, own, () -> ofSameVolume, true);
  }

  @Override
  public Description.Source source() {
    return Description.Source.of(cluster.id(), snapshot);
  }

  @Override
  public Description.Shape shape() {
    boolean shared = volume().filter(Volume::shared).isPresent();
    return new Description.Shape(
        snapshot.sizeBytes(), snapshot.logicalBlockBytes(), shared, snapshot.formatted());
  }

  /** Unlike the volume's id, this time survives a rollback. */
  @Override
  public Instant volumeCreated() {
    return volume().map(Volume::created).orElse(Instant.EPOCH).truncatedTo(ChronoUnit.MILLIS);
  }

  private Optional<Volume> volume() {
    // The MDS hides the volumes of file systems, and refuses a metaserver's lookup by name.
    if (isPart) {
      return Optional.empty();
    }
    return own(VolumeLookup.active(cluster, snapshot.volumeName()).stream())
        .or(() -> own(await(cluster.volumes().list()).stream()));
  }

  private Optional<Volume> own(Stream<VolumeAdmin.VolumeUse> volumes) {
    return volumes
        .map(VolumeAdmin.VolumeUse::volume)
        .filter(volume -> volume.id().equals(snapshot.volume()))
        .findFirst();
  }

  /** The backups of this and earlier snapshots that still exist. */
  @Override
  public Predicate<Description> parentFilter() {
    Set<Description.Source> existing =
        siblings.get().stream()
            .filter(other ->
                other.id().compareTo(snapshot.id()) <= 0
                    && other.sizeBytes() <= snapshot.sizeBytes())
            .map(other -> Description.Source.of(cluster.id(), other))
            .collect(Collectors.toSet());
    return other -> existing.contains(other.source());
  }

  @Override
  public Changes all() {
    return Changes.all(cluster.snapshots(), repository.workers(), snapshot);
  }

  @Override
  public Optional<Changes> since(Manifest parent) {
    return Changes.since(cluster.snapshots(), repository.workers(), snapshot, parent);
  }

  @Override
  public boolean canResume(Description interrupted, Changes changes) {
    return true;
  }

  @Override
  public Manifest read(BackupId run, Changes changes, Function<PackReader, Manifest> upload) {
    return withReader(run, volume -> upload.apply(new SnapshotReader(volume)));
  }

  <T> T withReader(BackupId run, Function<BlockVolume, T> work) {
    Volume created = await(cluster.snapshots().createReader("backup-" + run, snapshot.id()));
    try (TemporaryVolume reader = TemporaryVolume.ofReader(cluster, created)) {
      return work.apply(reader.open());
    }
  }
}
