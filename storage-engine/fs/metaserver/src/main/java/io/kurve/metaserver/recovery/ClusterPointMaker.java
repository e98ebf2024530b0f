package io.kurve.metaserver.recovery;

import static io.kurve.core.failure.Stages.await;

import io.kurve.backup.EncryptionKey;
import io.kurve.backup.RecoveryPoints;
import io.kurve.backup.spi.ClusterAccess;
import io.kurve.backup.spi.Progress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.Ancestry;
import io.kurve.core.metadata.Claim;
import io.kurve.core.metadata.FileSystemSnapshots;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.SharedFileSystem;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the recovery points of a metaserver's file systems, one at a time, which bounds the heap.
 */
public final class ClusterPointMaker implements PointMaker {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterPointMaker.class);

  private final ClusterAccess cluster;
  private final FileSystemSnapshots snapshots;
  private final Provisioning provisioning;
  private final int keep;
  private final Optional<Path> keyFile;
  private final ReentrantLock turn = new ReentrantLock(true);

  /**
   * @param keep the points of each file system; 0: none is made or retired unless on request
   */
  public ClusterPointMaker(
      ClusterAccess cluster,
      FileSystemSnapshots snapshots,
      Provisioning provisioning,
      int keep,
      Optional<Path> keyFile) {
    this.cluster = cluster;
    this.snapshots = snapshots;
    this.provisioning = provisioning;
    this.keep = keep;
    this.keyFile = keyFile;
    var _ = key();
  }

  @Override
  public boolean isHourly() {
    return keep > 0;
  }

  @Override
  public <T> T inTurn(Supplier<T> work) {
    turn.lock();
    try {
      return work.get();
    } finally {
      turn.unlock();
    }
  }

  @Override
  public long make(
      RecoveryPoints points, SharedFileSystem fileSystem, List<Ancestry.Ancestor> ancestors) {
    Progress warnings =
        new Progress() {
          @Override
          public void advanced(long doneBytes, long totalBytes) {}

          @Override
          public void warn(String warning) {
            LOG.warn("a recovery point of file system {}: {}", fileSystem.name(), warning);
          }
        };
    return points.add(
        cluster,
        snapshots,
        fileSystem,
        ancestors,
        claimLabels(
            await(provisioning.claims()).claims(),
            fileSystem.id(),
            fileSystem.ancestry().formerIds()),
        key(),
        keep,
        warnings);
  }

  /** Just after a rollback, the operator still announces the claim under a former id. */
  static Map<String, String> claimLabels(List<Claim> claims, long id, List<Long> formerIds) {
    return claims.stream()
        .filter(claim -> claim.volume().value() == id || formerIds.contains(claim.volume().value()))
        .findFirst()
        .map(claim ->
            Map.of("kurve.io/namespace", claim.namespace(), "kurve.io/claim", claim.name()))
        .orElse(Map.of());
  }

  /** Read for each point, so that a new key needs no restart. */
  private Optional<EncryptionKey> key() {
    return keyFile.map(file -> {
      try (InputStream in = Files.newInputStream(file)) {
        return EncryptionKey.of(file.toString(), in.readNBytes(EncryptionKey.MAX_FILE_BYTES + 1));
      } catch (IOException unreadable) {
        throw new KurveException(
            ErrorCode.INVALID_ARGUMENT,
            "the key for recovery points cannot be read: " + unreadable,
            "check the metaserver's --recovery-point-key-file",
            unreadable);
      }
    });
  }
}
