package io.kurve.protocol.convert;

import static io.kurve.protocol.convert.Ids.checked;

import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.SnapshotStep;
import io.kurve.protocol.v1.LineageInfo;
import io.kurve.protocol.v1.Nothing;
import io.kurve.protocol.v1.SnapshotStepRequest;
import io.kurve.protocol.v1.VolumeEpoch;
import java.util.Optional;

/** What the MDS tells a copyset about a volume's snapshots and origin. */
public final class LineageMessages {
  private LineageMessages() {}

  public static LineageInfo lineage(Lineage lineage) {
    LineageInfo.Builder message =
        LineageInfo.newBuilder()
            .setVolumeId(lineage.volume().value())
            .setEpoch(lineage.epoch())
            .addAllSnapshots(lineage.snapshots());
    lineage.origin().ifPresent(origin -> message.setOrigin(origin(origin)));
    return message.build();
  }

  public static Lineage lineage(LineageInfo message) {
    return checked(() ->
        new Lineage(
            Ids.volume(message.getVolumeId()),
            message.getEpoch(),
            message.getSnapshotsList(),
            message.hasOrigin() ? Optional.of(origin(message.getOrigin())) : Optional.empty()));
  }

  public static VolumeEpoch origin(Lineage.Origin origin) {
    return VolumeEpoch.newBuilder()
        .setVolumeId(origin.volume().value())
        .setEpoch(origin.epoch())
        .build();
  }

  public static Lineage.Origin origin(VolumeEpoch message) {
    return new Lineage.Origin(Ids.volume(message.getVolumeId()), message.getEpoch());
  }

  public static SnapshotStepRequest.Builder step(Lineage lineage, SnapshotStep step) {
    SnapshotStepRequest.Builder request =
        SnapshotStepRequest.newBuilder().setLineage(lineage(lineage));
    return switch (step) {
      case SnapshotStep.Cut cut -> request.setCut(cut.snapshot());
      case SnapshotStep.Release release -> request.setRelease(release.snapshot());
      case SnapshotStep.Drop drop -> request.setDrop(drop.snapshot());
      case SnapshotStep.Flatten flatten ->
          request.setFlatten(ChunkserverMessages.chunk(flatten.chunk()));
      case SnapshotStep.DropOrigin _ -> request.setDropOrigin(Nothing.getDefaultInstance());
    };
  }

  public static SnapshotStep step(SnapshotStepRequest request) {
    return checked(() ->
        switch (request.getStepCase()) {
          case CUT -> new SnapshotStep.Cut(request.getCut());
          case RELEASE -> new SnapshotStep.Release(request.getRelease());
          case DROP -> new SnapshotStep.Drop(request.getDrop());
          case FLATTEN -> new SnapshotStep.Flatten(ChunkserverMessages.chunk(request.getFlatten()));
          case DROP_ORIGIN -> new SnapshotStep.DropOrigin();
          case STEP_NOT_SET -> throw new BadMessage("unknown snapshot step");
        });
  }
}
