package io.kurve.mds.health;

import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.mds.filesystem.FileSystemTable;
import io.kurve.mds.state.Image;
import io.kurve.mds.topology.Names;
import io.kurve.mds.volume.LostData;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.VolumeRecord;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Names the volumes and file systems that have lost data with dead copysets, pool by pool. */
final class DamagedVolumes {
  private static final int MAX_NAMES = 100;

  private final Image image;

  DamagedVolumes(Image image) {
    this.image = image;
  }

  List<Reason> find() {
    Map<String, Set<String>> byPool = new TreeMap<>();
    for (VolumeRecord volume : new LostData(image).damagedVolumes()) {
      name(volume)
          .ifPresent(name -> byPool.computeIfAbsent(volume.pool(), _ -> new TreeSet<>()).add(name));
    }
    return byPool.entrySet().stream().map(pool -> reason(pool.getKey(), pool.getValue())).toList();
  }

  /** Empty for a volume that goes without the user's help. */
  private Optional<String> name(VolumeRecord volume) {
    if (image.table(SnapshotTable.class).isPurgeable(volume)) {
      return Optional.empty();
    }
    if (volume.isInternal()) {
      return image.table(FileSystemTable.class).all().stream()
          .filter(fileSystem -> fileSystem.volumes().contains(volume.id()))
          .map(fileSystem -> "file system " + fileSystem.name())
          .findFirst();
    }
    return Optional.of(
        switch (volume.state()) {
          case ACTIVE -> volume.name();
          case DELETED -> volume.name() + " (in the recycle bin)";
          case DELETING -> volume.name() + " (kept for its snapshots or clones)";
        });
  }

  private static Reason reason(String pool, Set<String> names) {
    return new Reason(
        ReasonCode.VOLUMES_DAMAGED.name(),
        Names.ofPools(List.of(pool)),
        "copysets have lost every replica, so I/O to parts of these volumes fails: "
            + String.join(", ", names.stream().limit(MAX_NAMES).toList())
            + (names.size() > MAX_NAMES ? ", and " + (names.size() - MAX_NAMES) + " more" : ""),
        "restore the volumes from backups, or copy what is readable; then delete the volumes and"
            + " their snapshots, and purge them from the recycle bin; delete a file system with"
            + " --force");
  }
}
