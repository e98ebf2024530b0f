package io.kurve.core.metadata;

import io.kurve.core.id.AttachmentId;
import java.util.List;
import java.util.Map;

/** A host's request to extend the leases of its attachments. */
public record Renewal(
    String host, List<AttachmentId> attachments, Map<AttachmentId, IoLoad> loads) {
  /**
   * @param limits omits the attachments that have none
   */
  public record Reply(List<AttachmentId> fenced, Map<AttachmentId, RateLimits> limits) {}
}
