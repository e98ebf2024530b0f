package io.kurve.mds.volume;

import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.VolumeId;
import io.kurve.mds.state.Table;
import io.kurve.mds.state.Versioned;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** Which hosts have each volume open, and which hosts may open it. */
public final class AttachmentTable implements Table {
  private final Map<VolumeId, Versioned<AttachmentsRecord>> attachments = new TreeMap<>();
  private final Map<AttachmentId, VolumeId> volumeOfAttachment = new TreeMap<>();
  private final NavigableMap<VolumeId, ProvisionRecord> provisions = new TreeMap<>();

  @Override
  public List<Handler<?>> handlers() {
    return List.of(
        new Handler<>(AttachmentsRecord.KIND, this::putAttachments, this::removeAttachments),
        new Handler<>(
            ProvisionRecord.KIND,
            (record, _) -> provisions.put(record.volume(), record),
            record -> provisions.remove(record.volume())));
  }

  @Override
  public void clear() {
    attachments.clear();
    volumeOfAttachment.clear();
    provisions.clear();
  }

  private void removeAttachments(AttachmentsRecord record) {
    forgetEntries(record.volume());
    attachments.remove(record.volume());
  }

  private void forgetEntries(VolumeId volume) {
    attachments(volume).record().entries().forEach(held -> volumeOfAttachment.remove(held.id()));
  }

  private void putAttachments(AttachmentsRecord r, long atRevision) {
    Versioned<AttachmentsRecord> before = attachments.get(r.volume());
    boolean sameAdmitted = before != null && before.record().admitted().equals(r.admitted());
    long admissionRevision = sameAdmitted && before != null ? before.revision() : atRevision;
    forgetEntries(r.volume());
    attachments.put(r.volume(), new Versioned<>(r, admissionRevision));
    r.entries().forEach(entry -> volumeOfAttachment.put(entry.id(), r.volume()));
  }

  /** With the revision at which the admitted attachments last changed. */
  public Versioned<AttachmentsRecord> attachments(VolumeId volume) {
    Versioned<AttachmentsRecord> found = attachments.get(volume);
    return found == null ? new Versioned<>(new AttachmentsRecord(volume, List.of()), 0) : found;
  }

  public Optional<VolumeId> volumeOf(AttachmentId attachment) {
    return Optional.ofNullable(volumeOfAttachment.get(attachment));
  }

  /** An empty record for a volume that has none stored. */
  public ProvisionRecord provision(VolumeId volume) {
    ProvisionRecord found = provisions.get(volume);
    return found == null ? ProvisionRecord.first(volume, Optional.empty()) : found;
  }

  /** The stored records only. */
  public NavigableMap<VolumeId, ProvisionRecord> provisions() {
    return Collections.unmodifiableNavigableMap(provisions);
  }

  /** How many volumes are published to a host. */
  public long publicationsOf(String host) {
    return provisions.values().stream().filter(one -> one.publicationOf(host).isPresent()).count();
  }
}
