package io.kurve.protocol.control;

import io.kurve.core.metadata.ChunkserverRegistry;
import io.kurve.core.metadata.ClusterInspection;
import io.kurve.core.metadata.ClusterRecovery;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.FormatUpgrade;
import io.kurve.core.metadata.Maintenance;
import io.kurve.core.metadata.MetadataService;
import io.kurve.core.metadata.MetaserverRegistry;
import io.kurve.core.metadata.Pools;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.Scrubbing;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.SpaceUsage;
import io.kurve.core.metadata.VolumeAdmin;

/** What an MDS offers. */
public record MdsServices(
    MetadataService metadata,
    VolumeAdmin volumes,
    ChunkserverRegistry chunkservers,
    ClusterInspection inspection,
    ClusterRecovery recovery,
    Maintenance maintenance,
    Provisioning provisioning,
    FileSystems fileSystems,
    MetaserverRegistry metaservers,
    Snapshots snapshots,
    Scrubbing scrubbing,
    FormatUpgrade formatUpgrade,
    Pools pools,
    SpaceUsage spaceUsage)
    implements ControlServices {

  @Override
  public String name() {
    return "MDS";
  }

  public MdsServices with(ChunkserverRegistry otherRegistry, ClusterInspection otherInspection) {
    return new MdsServices(
        metadata,
        volumes,
        otherRegistry,
        otherInspection,
        recovery,
        maintenance,
        provisioning,
        fileSystems,
        metaservers,
        snapshots,
        scrubbing,
        formatUpgrade,
        pools,
        spaceUsage);
  }
}
