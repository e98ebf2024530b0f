package io.kurve.metaserver.server;

import io.kurve.backup.spi.ClusterAccess;
import io.kurve.client.BlockVolume;
import io.kurve.client.cluster.KurveClient;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.TakeOver;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.protocol.control.MdsClient;
import java.util.UUID;
import java.util.concurrent.CompletionStage;

/** The cluster as recovery points use it, through the metaserver's clients. */
record ClientAccess(ClusterId id, MdsClient mds, KurveClient client) implements ClusterAccess {
  @Override
  public Snapshots snapshots() {
    return mds.snapshots();
  }

  @Override
  public VolumeAdmin volumes() {
    return mds.volumes();
  }

  @Override
  public CompletionStage<BlockVolume> open(String volumeName) {
    return client.open(volumeName, UUID.randomUUID().toString(), TakeOver.FROM_NOBODY);
  }

  @Override
  public CompletionStage<Void> recordFileSystem(BlockVolume volume, Volume.Formatted fileSystem) {
    return mds.provisioning()
        .recordFileSystem(volume.volume().id(), volume.attachment(), fileSystem, true);
  }
}
