package io.kurve.mds.volume;

import io.kurve.core.id.AttachmentId;
import io.kurve.core.metadata.MetadataService.AccessMode;
import java.time.Instant;

/**
 * One attachment, as its volume's {@link AttachmentsRecord} stores it.
 *
 * @param requestId of the open request that created the attachment
 * @param fencing the attachment is being removed from the copysets; the MDS already refuses it
 */
public record AttachmentEntry(
    AttachmentId id,
    String host,
    String requestId,
    AccessMode mode,
    Instant since,
    boolean fencing) {
  public AttachmentEntry nowFencing() {
    return new AttachmentEntry(id, host, requestId, mode, since, true);
  }
}
