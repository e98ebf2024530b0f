package io.kurve.backup.spi;

import io.kurve.client.BlockVolume;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import java.util.concurrent.CompletionStage;

/** What backups and restores need of a cluster. */
public interface ClusterAccess {
  ClusterId id();

  Snapshots snapshots();

  VolumeAdmin volumes();

  /** Opens the volume in the embedded client, shared or exclusive as the volume is. */
  CompletionStage<BlockVolume> open(String volumeName);

  /** See {@link Provisioning#recordFileSystem}; the file system is complete. */
  CompletionStage<Void> recordFileSystem(BlockVolume volume, Volume.Formatted fileSystem);
}
