package io.kurve.core.metadata;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.security.WrappedKey;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * What a copyset knows of volumes: enough to tell what a metadata store has forgotten.
 *
 * @param admissions of each volume that was ever granted there and is not deleted
 * @param deleted volumes that are gone for ever
 * @param forgotDeleted whether more are, that it does not remember one by one
 * @param lineages of the volumes that have been told one, as the copyset knows them now
 * @param format the cluster has had at least this {@link ClusterFormat}
 */
public record CopysetContents(
    List<Admission> admissions,
    List<ChunkAddress> chunks,
    Set<VolumeId> deleted,
    boolean forgotDeleted,
    List<Lineage> lineages,
    int format) {
  public CopysetContents {
    admissions = List.copyOf(admissions);
    chunks = List.copyOf(chunks);
    deleted = Set.copyOf(deleted);
    lineages = List.copyOf(lineages);
  }

  public CopysetContents(
      List<Admission> admissions,
      List<ChunkAddress> chunks,
      Set<VolumeId> deleted,
      boolean forgotDeleted) {
    this(admissions, chunks, deleted, forgotDeleted, List.of());
  }

  public CopysetContents(
      List<Admission> admissions,
      List<ChunkAddress> chunks,
      Set<VolumeId> deleted,
      boolean forgotDeleted,
      List<Lineage> lineages) {
    this(admissions, chunks, deleted, forgotDeleted, lineages, ClusterFormat.FIRST);
  }

  /**
   * Who may use a volume there; maybe nobody.
   *
   * @param key the newest that a grant has had
   */
  public record Admission(
      VolumeId volume, boolean shared, Set<AttachmentId> admitted, Optional<WrappedKey> key) {
    public Admission(VolumeId volume, boolean shared, Set<AttachmentId> admitted) {
      this(volume, shared, admitted, Optional.empty());
    }

    public Admission {
      admitted = Set.copyOf(admitted);
    }
  }
}
