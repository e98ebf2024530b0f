package io.kurve.mds.volume;

import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Lineage.Origin;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.StoredRecord;
import io.kurve.protocol.v1.StoredClone;

/**
 * A volume's dependence on a snapshot. The snapshot stays while this record exists (rule 47). The
 * record is removed when every copyset has purged the clone or forgotten its origin.
 *
 * @param unchanged no host has opened the clone for writing (ADR 202)
 */
public record CloneRecord(VolumeId volume, Origin origin, Phase phase, boolean unchanged)
    implements StoredRecord {
  static final RecordKind<CloneRecord> KIND =
      RecordKind.protobuf(
          21, CloneRecord.class, StoredClone.parser(), CloneRecord::write, CloneRecord::read);

  public enum Phase {
    /** The clone still lacks segments of its origin, so nobody may open it. */
    MAPPING,
    READY,
    FLATTENING
  }

  public CloneRecord(VolumeId volume, Origin origin, Phase phase) {
    this(volume, origin, phase, false);
  }

  public CloneRecord withUnchanged(boolean now) {
    return new CloneRecord(volume, origin, phase, now);
  }

  public CloneRecord in(Phase next) {
    return new CloneRecord(volume, origin, next);
  }

  @Override
  public String key() {
    return Keys.of("clone", volume.value());
  }

  @Override
  public RecordKind<CloneRecord> kind() {
    return KIND;
  }

  private StoredClone write() {
    return StoredClone.newBuilder()
        .setVolume(volume.value())
        .setOriginVolume(origin.volume().value())
        .setOriginEpoch(origin.epoch())
        .setUnchanged(unchanged)
        .setPhase(
            switch (phase) {
              case MAPPING -> StoredClone.Phase.MAPPING;
              case READY -> StoredClone.Phase.READY;
              case FLATTENING -> StoredClone.Phase.FLATTENING;
            })
        .build();
  }

  private static CloneRecord read(StoredClone in) {
    return new CloneRecord(
        new VolumeId(in.getVolume()),
        new Origin(new VolumeId(in.getOriginVolume()), in.getOriginEpoch()),
        switch (in.getPhase()) {
          case MAPPING -> Phase.MAPPING;
          case READY -> Phase.READY;
          case FLATTENING -> Phase.FLATTENING;
          case PHASE_UNSPECIFIED, UNRECOGNIZED ->
              throw new IllegalArgumentException("its phase is unknown");
        },
        in.getUnchanged());
  }
}
