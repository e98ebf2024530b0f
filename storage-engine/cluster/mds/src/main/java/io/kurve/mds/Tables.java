package io.kurve.mds;

import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.filesystem.FileSystemTable;
import io.kurve.mds.record.RecordCodec;
import io.kurve.mds.repair.RepairTable;
import io.kurve.mds.scrub.ScrubTable;
import io.kurve.mds.state.Image;
import io.kurve.mds.topology.TopologyTable;
import io.kurve.mds.volume.AttachmentTable;
import io.kurve.mds.volume.ClaimTable;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.VolumeTable;
import java.util.List;

/** The tables of all features. A new feature adds its table here. */
public final class Tables {
  private Tables() {}

  static Image newImage() {
    return new Image(
        List.of(
            new ClusterTable(),
            new TopologyTable(),
            new VolumeTable(),
            new AttachmentTable(),
            new SnapshotTable(),
            new RepairTable(),
            new ScrubTable(),
            new ClaimTable(),
            new FileSystemTable()));
  }

  /** Decodes every kind of record. */
  public static RecordCodec codec() {
    return newImage().codec();
  }
}
