package io.kurve.admin;

import io.kurve.backup.spi.ClusterAccess;
import io.kurve.client.BlockVolume;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ClusterInspection;
import io.kurve.core.metadata.ClusterRecovery;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.FormatUpgrade;
import io.kurve.core.metadata.Maintenance;
import io.kurve.core.metadata.MountService;
import io.kurve.core.metadata.Pools;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.Scrubbing;
import io.kurve.core.metadata.ServerVersion;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.SpaceUsage;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.metadata.VolumeHostService;
import io.kurve.core.security.TlsStatus;
import io.kurve.fsprotocol.FileMetadata;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** How commands reach servers; closed when the command ends. */
public interface Connections extends AutoCloseable {
  Cluster cluster(ClusterFile file);

  /** Closes the connections made so far, and stops reading their files. May be called again. */
  @Override
  void close();

  /** One cluster's servers. */
  interface Cluster {
    VolumeAdmin volumes();

    Provisioning provisioning();

    Snapshots snapshots();

    FormatUpgrade formatUpgrade();

    Scrubbing scrubbing();

    SpaceUsage spaceUsage();

    Pools pools();

    FileSystems fileSystems();

    /** A file system's metaserver. Calls wait for one without limit. */
    FileMetadata metaserver(long fileSystem);

    ClusterInspection inspection();

    /** The versions of the servers that answer or report to an MDS, by role and name. */
    CompletionStage<List<ServerVersion>> versions();

    CompletionStage<TlsStatus> tlsStatus();

    ClusterRecovery recovery();

    Maintenance maintenance();

    /** A volume host of this machine. */
    VolumeHostService volumeHost(Path socket);

    /** The file systems of a volume host of this machine. */
    MountService mounts(Path socket);

    /** The embedded client, known to the cluster as this host; the caller closes it. */
    Client client(String host);

    /** The caller closes it. */
    BackupClient backupClient();
  }

  /** The cluster as a backup or a restore uses it. */
  interface BackupClient extends ClusterAccess, AutoCloseable {
    @Override
    void close();
  }

  /** Opens volumes in this process. */
  interface Client extends AutoCloseable {
    /** Exclusively. */
    CompletionStage<BlockVolume> open(String volume);

    @Override
    void close();
  }

  /** Waits for an answer; what the server said is thrown as it is. */
  static <T extends @org.jspecify.annotations.Nullable Object> T await(
      CompletionStage<T> stage, Duration limit, String whom) {
    try {
      return stage.toCompletableFuture().orTimeout(limit.toMillis(), TimeUnit.MILLISECONDS).join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof KurveException known) {
        throw known;
      }
      if (e.getCause() instanceof TimeoutException) {
        throw new KurveException(
            ErrorCode.DEADLINE_EXCEEDED,
            whom + " did not answer within " + limit.toSeconds() + " s",
            "see `kurve cluster status`",
            e);
      }
      throw e;
    }
  }
}
