package io.kurve.mds.volume;

import io.kurve.core.id.CopysetId;
import io.kurve.core.id.VolumeId;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.StoredRecord;
import io.kurve.protocol.v1.StoredFormerCopysets;
import java.util.List;
import java.util.TreeSet;

/**
 * The copysets of the segments that a volume has given back, or that a recovery could not find
 * again. Each still remembers the volume's grants and lineage, so fences, snapshots and the purge
 * must reach it.
 */
public record FormerCopysetsRecord(VolumeId volume, List<CopysetId> copysets)
    implements StoredRecord {
  static final RecordKind<FormerCopysetsRecord> KIND =
      RecordKind.protobuf(
          25,
          FormerCopysetsRecord.class,
          StoredFormerCopysets.parser(),
          FormerCopysetsRecord::write,
          FormerCopysetsRecord::read);

  public FormerCopysetsRecord {
    copysets = List.copyOf(new TreeSet<>(copysets));
  }

  @Override
  public String key() {
    return Keys.of("former-copysets", volume.value());
  }

  @Override
  public RecordKind<FormerCopysetsRecord> kind() {
    return KIND;
  }

  private StoredFormerCopysets write() {
    return StoredFormerCopysets.newBuilder()
        .setVolume(volume.value())
        .addAllCopysets(copysets.stream().map(CopysetId::value).toList())
        .build();
  }

  private static FormerCopysetsRecord read(StoredFormerCopysets in) {
    return new FormerCopysetsRecord(
        new VolumeId(in.getVolume()), in.getCopysetsList().stream().map(CopysetId::new).toList());
  }
}
