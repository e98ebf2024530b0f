package io.kurve.cli;

import io.kurve.admin.Connections;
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

/** The MDS and an embedded client, for one backup or restore. */
record BackupConnection(ClusterId id, MdsClient mds, KurveClient client)
    implements Connections.BackupClient {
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

  @Override
  public void close() {
    client.close();
  }
}
