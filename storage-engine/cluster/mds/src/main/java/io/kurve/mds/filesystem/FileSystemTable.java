package io.kurve.mds.filesystem;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.metadata.Ancestry.Ancestor;
import io.kurve.mds.filesystem.FileSystemSnapshotRecord.Purpose;
import io.kurve.mds.state.Table;
import io.kurve.mds.volume.Binned;
import io.kurve.mds.volume.RecycleBin;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The shared file systems and their snapshots. */
public final class FileSystemTable implements Table {
  private final Map<Long, FileSystemRecord> fileSystems = new TreeMap<>();
  private final Map<SnapshotId, FileSystemSnapshotRecord> snapshots = new TreeMap<>();
  private final Map<Long, Set<SnapshotId>> snapshotIds = new TreeMap<>();

  @Override
  public List<Handler<?>> handlers() {
    return List.of(
        new Handler<>(
            FileSystemRecord.KIND,
            (record, _) -> fileSystems.put(record.id(), record),
            record -> fileSystems.remove(record.id())),
        new Handler<>(
            FileSystemSnapshotRecord.KIND,
            (record, _) -> putSnapshot(record),
            this::removeSnapshot));
  }

  private void putSnapshot(FileSystemSnapshotRecord record) {
    snapshots.put(record.id(), record);
    snapshotIds.computeIfAbsent(record.fileSystem(), _ -> new TreeSet<>()).add(record.id());
  }

  private void removeSnapshot(FileSystemSnapshotRecord record) {
    snapshots.remove(record.id());
    snapshotIds.computeIfPresent(
        record.fileSystem(),
        (_, ids) -> {
          ids.remove(record.id());
          return ids.isEmpty() ? null : ids;
        });
  }

  @Override
  public void clear() {
    fileSystems.clear();
    snapshots.clear();
    snapshotIds.clear();
  }

  /** By id. */
  public List<FileSystemRecord> all() {
    return List.copyOf(fileSystems.values());
  }

  /** Those in the recycle bin. */
  public Stream<RecycleBin.Item> binned() {
    return fileSystems.values().stream()
        .flatMap(record ->
            record.phase() instanceof Phase.Deleted(Binned stay)
                ? Stream.of(new RecycleBin.Item(stay, purging(record, false)))
                : Stream.empty());
  }

  Optional<FileSystemRecord> byId(long id) {
    return Optional.ofNullable(fileSystems.get(id));
  }

  Optional<FileSystemRecord> byName(String name) {
    return fileSystems.values().stream()
        .filter(record -> record.phase().hasName() && record.name().equals(name))
        .findFirst();
  }

  /** The file system that the request created, or the one that has replaced it. */
  Optional<FileSystemRecord> byRequest(String requestId) {
    return newest(record ->
        record.origin().requestId().equals(requestId)
            || record.descent().replaced().stream()
                .anyMatch(one -> one.requestId().equals(requestId)));
  }

  boolean hasUuid(UUID uuid) {
    return fileSystems.values().stream().anyMatch(record -> record.origin().uuid().equals(uuid));
  }

  /** The newest file system that has or had this id. */
  Optional<FileSystemRecord> current(long id) {
    return byId(id)
        .filter(record -> record.phase().hasName() || record.phase() instanceof Phase.Deleted)
        .or(() -> newest(record -> record.ids().contains(id)));
  }

  private Optional<FileSystemRecord> newest(Predicate<FileSystemRecord> wanted) {
    return fileSystems.values().stream().filter(wanted).reduce((_, later) -> later);
  }

  /**
   * @throws KurveException NOT_FOUND unless it is CREATING or READY
   */
  FileSystemRecord named(long id) {
    return byId(id).filter(one -> one.phase().hasName()).orElseThrow(() -> notFound(id));
  }

  /** As {@link #named}, but follows rollbacks. */
  FileSystemRecord currentNamed(long id) {
    return named(current(id).map(FileSystemRecord::id).orElse(id));
  }

  static KurveException notFound(Object nameOrId) {
    return new KurveException(
        ErrorCode.NOT_FOUND,
        "file system " + nameOrId + " does not exist",
        "list them with `kurve fs list`");
  }

  /** In every state, by id. */
  Stream<FileSystemSnapshotRecord> snapshots() {
    return snapshots.values().stream();
  }

  int snapshotCount() {
    return snapshots.size();
  }

  Optional<FileSystemSnapshotRecord> snapshot(SnapshotId id) {
    return Optional.ofNullable(snapshots.get(id));
  }

  /** In every state, by id; only those that were taken under this very id. */
  Stream<FileSystemSnapshotRecord> snapshotsOf(long fileSystem) {
    return snapshotIds.getOrDefault(fileSystem, Set.of()).stream()
        .flatMap(id -> snapshot(id).stream());
  }

  boolean hasUserSnapshots(long fileSystem) {
    return snapshotsOf(fileSystem)
        .anyMatch(one -> one.isListed() && one.request().purpose() == Purpose.USER);
  }

  /** The entries in which other file systems name this one as an ancestor. */
  Stream<Ancestor> heirs(FileSystemRecord record) {
    return fileSystems.values().stream()
        .flatMap(other -> other.descent().ancestors().stream())
        .filter(ancestor -> ancestor.uuid().equals(record.origin().uuid()));
  }

  /** Whether its purge has to wait (rule F26). */
  boolean isNeeded(FileSystemRecord record) {
    return hasUserSnapshots(record.id()) || heirs(record).findAny().isPresent();
  }

  /**
   * Whether a file system that a rollback has replaced may have the newest complete recovery point
   * of its successor (rule F28). The MDS does not see the bucket, but a point loses its block
   * snapshots only once a newer one is complete.
   */
  boolean hasNewestPoint(FileSystemRecord replaced) {
    return current(replaced.id())
        .filter(
            successor -> successor.phase().hasName() || successor.phase() instanceof Phase.Deleted)
        .filter(successor ->
            pointsOf(replaced)
                .anyMatch(point ->
                    !point.content().blocks().isEmpty() || pointsOf(successor).findAny().isEmpty()))
        .isPresent();
  }

  private Stream<FileSystemSnapshotRecord> pointsOf(FileSystemRecord record) {
    return snapshotsOf(record.id())
        .filter(one -> one.isListed() && one.request().purpose() == Purpose.RECOVERY_POINT);
  }

  FileSystemRecord purging(FileSystemRecord record, boolean keepObjects) {
    return !(record.phase() instanceof Phase.Emptying) && isNeeded(record)
        ? record.retained(keepObjects)
        : record.purging(keepObjects);
  }
}
