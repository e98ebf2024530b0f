package io.kurve.protocol.convert;

import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.SpaceUsage;
import io.kurve.core.metadata.VolumeUsage;
import io.kurve.protocol.v1.CopysetUsageReply;
import io.kurve.protocol.v1.SpaceUsageReply;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The space that volumes and snapshots take, in one copyset and in the cluster. */
public final class UsageMessages {
  private UsageMessages() {}

  public static CopysetUsageReply copyset(List<VolumeUsage> volumes) {
    CopysetUsageReply.Builder reply = CopysetUsageReply.newBuilder();
    for (VolumeUsage usage : volumes) {
      CopysetUsageReply.OfVolume.Builder volume =
          CopysetUsageReply.OfVolume.newBuilder()
              .setVolumeId(usage.volume().value())
              .setHeldBytes(usage.heldBytes())
              .setAllocatedBytes(usage.allocatedBytes());
      new TreeMap<>(usage.snapshotBytes())
          .forEach((epoch, bytes) ->
              volume.addSnapshots(
                  CopysetUsageReply.OfSnapshot.newBuilder().setEpoch(epoch).setBytes(bytes)));
      reply.addVolumes(volume);
    }
    return reply.build();
  }

  public static List<VolumeUsage> copyset(CopysetUsageReply reply) {
    return reply.getVolumesList().stream().map(UsageMessages::volume).toList();
  }

  private static VolumeUsage volume(CopysetUsageReply.OfVolume volume) {
    Map<Long, Long> snapshots = new TreeMap<>();
    volume.getSnapshotsList().forEach(one -> snapshots.put(one.getEpoch(), one.getBytes()));
    return new VolumeUsage(
        Ids.volume(volume.getVolumeId()),
        volume.getHeldBytes(),
        volume.getAllocatedBytes(),
        snapshots);
  }

  public static SpaceUsageReply report(SpaceUsage.Report report) {
    SpaceUsageReply.Builder reply = SpaceUsageReply.newBuilder();
    new TreeMap<>(report.volumes())
        .forEach((id, volume) ->
            reply.addVolumes(
                SpaceUsageReply.OfVolume.newBuilder()
                    .setVolumeId(id.value())
                    .setHeldBytes(volume.heldBytes())
                    .setAllocatedBytes(volume.allocatedBytes())));
    new TreeMap<>(report.snapshotBytes())
        .forEach((id, bytes) ->
            reply.addSnapshots(
                SpaceUsageReply.OfSnapshot.newBuilder().setSnapshotId(id.value()).setBytes(bytes)));
    return reply.build();
  }

  public static SpaceUsage.Report report(SpaceUsageReply reply) {
    Map<VolumeId, SpaceUsage.OfVolume> volumes = new TreeMap<>();
    for (SpaceUsageReply.OfVolume volume : reply.getVolumesList()) {
      volumes.put(
          Ids.volume(volume.getVolumeId()),
          new SpaceUsage.OfVolume(volume.getHeldBytes(), volume.getAllocatedBytes()));
    }
    Map<SnapshotId, Long> snapshots = new TreeMap<>();
    for (SpaceUsageReply.OfSnapshot snapshot : reply.getSnapshotsList()) {
      snapshots.put(Ids.snapshot(snapshot.getSnapshotId()), snapshot.getBytes());
    }
    return new SpaceUsage.Report(volumes, snapshots);
  }
}
