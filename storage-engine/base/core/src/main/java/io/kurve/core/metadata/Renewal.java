package io.kurve.core.metadata;

import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ChunkserverId;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A host's request to extend the leases of its attachments.
 *
 * @param embedded whether the caller serves no devices, and so has no page cache. It is not sent:
 *     the server derives it from the connection's role, which older clients have too.
 */
public record Renewal(
    String host,
    List<AttachmentId> attachments,
    Map<AttachmentId, IoLoad> loads,
    boolean embedded) {
  public Renewal(String host, List<AttachmentId> attachments, Map<AttachmentId, IoLoad> loads) {
    this(host, attachments, loads, false);
  }

  /**
   * @param limits omits the attachments that have none
   * @param localDisks the disks on the host's machine, from which exclusive attachments may read
   */
  public record Reply(
      List<AttachmentId> fenced,
      Map<AttachmentId, RateLimits> limits,
      Set<ChunkserverId> localDisks) {
    public Reply(List<AttachmentId> fenced, Map<AttachmentId, RateLimits> limits) {
      this(fenced, limits, Set.of());
    }
  }
}
