package io.kurve.cli.command;

import static io.kurve.core.failure.Stages.await;

import io.kurve.admin.Connections;
import io.kurve.backup.FileSystemBackups;
import io.kurve.backup.FileSystemPrefix;
import io.kurve.backup.Repository;
import io.kurve.backup.spi.ClusterAccess;
import io.kurve.backup.spi.FileSystemTarget;
import io.kurve.backup.spi.Slices;
import io.kurve.core.metadata.FileSystemSnapshots;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.object.Bucket;
import io.kurve.core.security.DataKey;
import io.kurve.core.security.WrappedKey;
import io.kurve.fsprotocol.BucketSlices;
import io.kurve.metaserver.recovery.PrefixSlices;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The cluster, and the buckets of its file systems, for one backup, restore or import. */
final class FileSystemConnection
    implements FileSystemTarget, FileSystemBackups.Buckets, AutoCloseable {
  private final Session session;
  private final ClusterOptions options;
  private final Connections.BackupClient cluster;
  private final Map<Bucket, BackupBucket> buckets = new HashMap<>();

  FileSystemConnection(Session session, ClusterOptions options) {
    this.session = session;
    this.options = options;
    this.cluster = session.servers(options).backupClient();
  }

  FileSystems mds() {
    return session.servers(options).fileSystems();
  }

  @Override
  public ClusterAccess cluster() {
    return cluster;
  }

  @Override
  public int clusterFormat() {
    return await(session.servers(options).formatUpgrade().format()).version();
  }

  @Override
  public List<SharedFileSystem> fileSystems() {
    return await(mds().listFileSystems());
  }

  @Override
  public DataKey unwrap(WrappedKey key) {
    return await(mds().unwrapKey(key));
  }

  @Override
  public SharedFileSystem adopt(FileSystemSnapshots.Adoption adoption) {
    return new FileSystemCreation(mds(), session.console())
        .await(adoption.fileSystem().name(), request -> mds().adoptFileSystem(request, adoption));
  }

  @Override
  public Slices slicesOf(SharedFileSystem fileSystem) {
    return slicesIn(
        fileSystem.bucket().orElseThrow(), new FileSystemPrefix(cluster.id(), fileSystem.uuid()));
  }

  @Override
  public Slices slicesIn(Bucket bucket, FileSystemPrefix prefix) {
    return new PrefixSlices(
        open(bucket).objects(), BucketSlices.prefix(bucket, prefix.cluster(), prefix.uuid()));
  }

  @Override
  public Repository repository(Bucket bucket) {
    return open(bucket).repository();
  }

  private BackupBucket open(Bucket bucket) {
    return buckets.computeIfAbsent(
        bucket,
        _ -> {
          try {
            return BackupBucket.open(bucket.url(), options);
          } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
          }
        });
  }

  @Override
  public void close() {
    buckets.values().forEach(BackupBucket::close);
    cluster.close();
  }
}
