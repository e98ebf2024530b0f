package io.kurve.backup;

import io.kurve.backup.spi.ClusterAccess;
import io.kurve.backup.spi.FileSystemTarget;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.Ancestry;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.FileSystemSnapshots;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.security.DataKey;
import io.kurve.core.security.WrappedKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A second cluster in memory, which has only the bucket. */
final class MemoryTarget implements FileSystemTarget {
  final MemoryCluster cluster = new MemoryCluster(2);
  final List<FileSystemSnapshots.Adoption> adoptions = new ArrayList<>();
  final Map<WrappedKey, DataKey> knownKeys = new HashMap<>();
  int clusterFormat = ClusterFormat.NEWEST;
  Optional<ErrorCode> refusal = Optional.empty();

  @Override
  public ClusterAccess cluster() {
    return cluster;
  }

  @Override
  public int clusterFormat() {
    return clusterFormat;
  }

  @Override
  public List<SharedFileSystem> fileSystems() {
    return adoptions.stream()
        .map(one ->
            MemoryFileSystem.record(
                1,
                one.uuid(),
                one.fileSystem().name(),
                one.fileSystem().bucket(),
                Ancestry.NONE,
                Optional.empty()))
        .toList();
  }

  @Override
  public DataKey unwrap(WrappedKey key) {
    if (!knownKeys.containsKey(key)) {
      throw new KurveException(ErrorCode.KEY_UNAVAILABLE, "the master key is missing", "");
    }
    return knownKeys.get(key);
  }

  @Override
  public SharedFileSystem adopt(FileSystemSnapshots.Adoption adoption) {
    if (refusal.isPresent()) {
      throw new KurveException(refusal.get(), "the adoption is refused", "");
    }
    adoptions.add(adoption);
    return fileSystems().getLast();
  }

  /** Of the volume whose name ends so. */
  Map<Long, Long> content(String part) {
    return cluster
        .active(
            cluster.volumeNames().stream().filter(name -> name.endsWith(part)).toList().getLast())
        .orElseThrow()
        .blocks;
  }
}
